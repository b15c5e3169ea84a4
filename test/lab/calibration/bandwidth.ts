// Calibrates the fault `bandwidth`. Its probe is a download, whose time shows the rate of the line.

import assert from "node:assert/strict";
import { scenario } from "../../../src/lab.ts";
import { openCluster } from "../../../src/lab/cluster/cluster_subject.ts";
import { Dice, type Fault, SLOT_MS, SLOTS } from "./draw.ts";
import { type Expectation, listDifferences } from "./expectations.ts";
import { isActive, listFirings } from "./model.ts";
import { CLUSTER, toSchedule } from "./observe.ts";
import { compareEveryFault } from "./rounds.ts";

const FILE_BYTES = 32_000;
/** In bytes per second. */
const RATES = [80_000, 160_000, 320_000];
/** The time for the other steps of a download, such as the search. */
const OVERHEAD_MS = 40;

interface Download {
  readonly holder: string;
  readonly receiver: string;
  readonly start: number;
  readonly ms: number;
}

function expectRate(what: string, ms: number, rate: number): Expectation {
  const least = 1_000 * FILE_BYTES / rate;
  return { what, seen: ms, least, most: least + OVERHEAD_MS };
}

/** Returns the faults that were compared. */
export function calibrateBandwidth(seed: number): Promise<Fault[]> {
  const dice = new Dice(seed);
  const drawEffect = (): Fault => ({
    do: "bandwidth",
    who: dice.members(),
    [dice.pick("up", "down")]: dice.pick(...RATES),
  });
  return compareEveryFault(dice, drawEffect, async (faults) => {
    const downloads = await observeDownloads(faults, dice, seed);
    return (stated) => downloads.map((download) => compareDownload(download, stated));
  });
}

function compareDownload(
  { holder, receiver, start, ms }: Download,
  faults: readonly Fault[],
): Expectation {
  const rates = listFirings(faults).filter((firing) => isActive(firing, start))
    .map(({ who, up, down }) => who.includes(up ? holder : receiver) ? up ?? down : Infinity);
  const what = `download time from ${holder} to ${receiver} at ${start} ms`;
  return expectRate(what, ms, Math.min(...rates));
}

async function observeDownloads(
  faults: readonly Fault[],
  dice: Dice,
  seed: number,
): Promise<Download[]> {
  const downloads: Download[] = [];
  const files = { "per-peer": SLOTS, size: FILE_BYTES };
  const schedule = await toSchedule({ cluster: { ...CLUSTER, files }, faults });
  await using run = await openCluster({ seed: String(seed), mode: "sim", plan: schedule.cluster });
  const downloadInEachSlot = async (): Promise<void> => {
    for (let slot = 0; slot < SLOTS; slot++) {
      const start = slot * SLOT_MS + 200;
      const [holder, receiver] = [dice.pick("peer-1", "peer-2"), dice.pick("peer-3", "peer-4")];
      await run.until(start);
      await run.subject.cluster.peer(receiver).download(`${holder}-${slot + 1}.bin`);
      downloads.push({ holder, receiver, start, ms: run.now() - start });
    }
  };
  await Promise.all([run.play(schedule), run.subject.time.wait("downloads", downloadInEachSlot())]);
  return downloads;
}

/** The end of a program ends its faults, but only after the program's last step. */
export async function calibrateProgram(seed: number): Promise<void> {
  const up = new Dice(seed).pick(...RATES);
  let ms = NaN;
  const { result } = await scenario("calibration", async (c) => {
    await c.start({ peers: 2, files: { perPeer: 1, size: FILE_BYTES } });
    await c.fault("bandwidth", { who: "peer-1", with: { up } });
    await c.sleep(200);
    const start = c.cluster.time.now();
    await c.cluster.peer("peer-2").download("peer-1-1.bin");
    ms = c.cluster.time.now() - start;
  }).run({ seed, mode: "sim" });
  const expectations = [
    expectRate("the last step of a program", ms, up),
    expectRate("the result", result.stats.samples!["download.time"].values[0], up),
  ];
  assert.deepEqual(listDifferences(expectations), []);
}
