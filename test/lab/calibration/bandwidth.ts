// Calibrates the fault `bandwidth`. Its probe is a download, whose time shows the rate of the line.

import assert from "node:assert/strict";
import { scenario } from "../../../src/lab.ts";
import { openCluster } from "../../../src/lab/run/cluster/cluster_subject.ts";
import { Dice, drawFaults, SLOT_MS, SLOTS } from "./draw.ts";
import { isActive, listFirings } from "./model.ts";
import { CLUSTER, toSchedule } from "./observe.ts";

const FILE_BYTES = 32_000;
/** In bytes per second. */
const RATES = [80_000, 160_000, 320_000];
/** The time for the other steps of a download, such as the search. */
const OVERHEAD_MS = 40;

function assertRate(ms: number, rate: number, context: string): void {
  const stated = 1_000 * FILE_BYTES / rate;
  assert.ok(
    ms >= stated && ms <= stated + OVERHEAD_MS,
    `a download took ${ms} ms instead of ${stated} ms ${context}`,
  );
}

export async function calibrateBandwidth(seed: number): Promise<void> {
  const dice = new Dice(seed);
  const faults = drawFaults(
    dice,
    () => ({
      do: "bandwidth",
      who: dice.members(),
      [dice.pick("up", "down")]: dice.pick(...RATES),
    }),
  );
  const files = { "per-peer": SLOTS, size: FILE_BYTES };
  const schedule = await toSchedule({ cluster: { ...CLUSTER, files }, faults });
  await using run = await openCluster({ seed: String(seed), mode: "sim", plan: schedule.cluster });
  const downloadInEachSlot = async (): Promise<void> => {
    for (let slot = 0; slot < SLOTS; slot++) {
      const start = slot * SLOT_MS + 200;
      const [holder, receiver] = [dice.pick("peer-1", "peer-2"), dice.pick("peer-3", "peer-4")];
      const rates = listFirings(faults).filter((firing) => isActive(firing, start))
        .map(({ who, up, down }) => who.includes(up ? holder : receiver) ? up ?? down : Infinity);
      await run.until(start);
      await run.subject.cluster.peer(receiver).download(`${holder}-${slot + 1}.bin`);
      assertRate(
        run.now() - start,
        Math.min(...rates),
        `at ${start} ms from ${holder} to ${receiver}: ${JSON.stringify(faults)}`,
      );
    }
  };
  await Promise.all([run.play(schedule), run.subject.time.wait("downloads", downloadInEachSlot())]);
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
  assertRate(ms, up, "as the last step of a program");
  assertRate(result.stats.samples!["download.time"].values[0], up, "according to the result");
}
