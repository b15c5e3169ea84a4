import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { mkdir, open, rm } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { createSystem, fromModule, moduleUrl } from "../../../src/actor.ts";
import type { Cluster } from "../../../src/p2p/cluster/mod.ts";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";
import type echoActor from "../../fixtures/echo.ts";
import { compare, runRounds, timed } from "../../harness/rounds.ts";
import type { Row } from "../../harness/section.ts";
import { cpuPerFile, measureCost } from "./tools.ts";
import { MIB, waitForHolders, writeSmallFiles } from "./test_files.ts";

/** The workload sizes, as multiples of the smallest size. */
const SCALE_FACTORS = [1, 10, 100] as const;

const BASE_FILE_COUNT = 1_000;
const BASE_FILE_BYTES = 100 * MIB;

/** The time between two responsiveness probes of a voter. */
const PROBE_INTERVAL_MS = 5;

/** The measurements for one workload size. */
interface ScalingSample {
  /** The duration of each phase in milliseconds, by phase name. */
  readonly times: Readonly<Record<string, number>>;
  /** The peak memory growth in bytes. */
  readonly memory: number;
  /** The slowest reply from a voter, and from an idle actor as a baseline, in milliseconds. */
  readonly longest?: SlowestReplies;
}

interface SlowestReplies {
  readonly voter: number;
  readonly idle: number;
}

/**
 * Measures time and memory for increasing file counts and file sizes. Neither should grow faster
 * than linearly. `share` (0 to 1) limits the largest size.
 */
export async function measureScaling(folder: string, share: number): Promise<Row[]> {
  const times = SCALE_FACTORS.filter((times) => times === 1 || times <= 100 * share);
  const rows: Row[] = [];
  const count: ScalingSample[] = [];
  for (const each of times) {
    count.push(await measureManyFiles(join(folder, `${each}`), BASE_FILE_COUNT * each));
  }
  rows.push(...compareWithLinear(count, times, (each) => `${BASE_FILE_COUNT * each} files`));
  const size: ScalingSample[] = [];
  for (const each of times) {
    size.push(await measureSparseFile(join(folder, `${each}`), BASE_FILE_BYTES * each));
  }
  rows.push(...compareWithLinear(size, times, (each) => `${BASE_FILE_BYTES * each / MIB} MiB`));
  return rows;
}

/** Returns rows that compare each size with the linear extrapolation from the previous size. */
function compareWithLinear(
  measured: readonly ScalingSample[],
  times: readonly number[],
  nameOf: (times: number) => string,
): Row[] {
  return measured.flatMap(({ times: each, memory, longest }, i) => {
    const name = nameOf(times[i]!);
    const before = measured[i - 1];
    const work = times[i]! / times[i - 1]!;
    const row = (what: string, unit: Row["unit"], value: number, expected: number): Row => ({
      name: `${name}, ${what}`,
      unit,
      value,
      ...(before !== undefined && {
        reference: { name: "linear extrapolation", value: expected },
        ratios: [value / expected],
        aim: "<= 1",
      }),
    });
    return [
      ...Object.entries(each).map(([what, value]) =>
        row(what, "ms", value, before?.times[what]! * work)
      ),
      row("memory", "B", memory, before?.memory! * work),
      ...(longest === undefined ? [] : [{
        name: `${name}, longest wait for a voter's reply`,
        unit: "ms" as const,
        value: longest.voter,
        reference: { name: "idle actor", value: longest.idle },
        ratios: [longest.voter / longest.idle],
      }]),
    ];
  });
}

async function measureManyFiles(folder: string, count: number): Promise<ScalingSample> {
  const shared = join(folder, "shared");
  await writeSmallFiles(join(shared, "peer-1", "many"), count, 16);
  const times: Record<string, number> = {};
  let longest = { voter: NaN, idle: NaN };
  const { memory } = await measureCost(async () => {
    const startedAt = performance.now();
    await using cluster = await createCluster({ peers: 3, shared, folder: join(folder, "run") });
    await cluster.tracker();
    await using waits = await probeReplyTimes(cluster);
    const last = `many/${Math.floor((count - 1) / 100)}/${count - 1}.bin`;
    while ((await countIndexedFiles(cluster)) < count) await setTimeout(20);
    times["known to the others"] = performance.now() - startedAt;
    await waitForHolders(cluster, last, 1);
    longest = waits.longest;
  });
  await rm(folder, { recursive: true });
  return { times, memory, longest };
}

/** Measures the time until many small files are indexed, against only reading and hashing them. */
export async function measureTimeUntilIndexed(folder: string, count: number): Promise<Row[]> {
  const shared = join(folder, "shared");
  const many = join(shared, "peer-1", "many");
  await writeSmallFiles(many, count, 400);
  const cpu: number[] = [];
  const results = await runRounds(2, {
    peer: async () => {
      const startedAt = performance.now();
      const before = process.cpuUsage();
      await using cluster = await createCluster({
        peers: 3,
        shared,
        folder: join(folder, `run-${cpu.length}`),
      });
      while ((await countIndexedFiles(cluster)) < count) await setTimeout(20);
      const { user, system } = process.cpuUsage(before);
      cpu.push((user + system) / 1e6);
      return performance.now() - startedAt;
    },
    loop: () =>
      timed(() => {
        for (const below of readdirSync(many)) {
          for (const name of readdirSync(join(many, below))) {
            createHash("sha256").update(readFileSync(join(many, below, name))).digest();
          }
        }
        return Promise.resolve();
      }),
  }, 0);
  return [{
    name: `${count} files, visible to all peers`,
    unit: "ms",
    ...compare(results, "peer", "loop", "reading and hashing"),
    aim: "<= 3",
  }, cpuPerFile(cpu, count)];
}

/** Returns the number of files in the tracker's index. */
async function countIndexedFiles(cluster: Cluster): Promise<number> {
  const { tracker } = await cluster.tracker();
  const status = await cluster.peer(tracker).status();
  return status.catalogue?.files ?? 0;
}

/** Probes all peers and an idle actor until it is disposed, and records the slowest replies. */
async function probeReplyTimes(
  cluster: Cluster,
): Promise<AsyncDisposable & { readonly longest: SlowestReplies }> {
  const system = await createSystem();
  const echo = fromModule<typeof echoActor>(moduleUrl("../../fixtures/echo.ts", import.meta.url));
  const idle = await system.spawn(echo, undefined, { placement: "thread" });
  const longest = { voter: 0, idle: 0 };
  let stopped = false;
  const ask = async (
    who: keyof SlowestReplies,
    question: () => Promise<unknown>,
  ): Promise<void> => {
    while (!stopped) {
      const startedAt = performance.now();
      await question();
      longest[who] = Math.max(longest[who], performance.now() - startedAt);
      await setTimeout(PROBE_INTERVAL_MS);
    }
  };
  const asking = [
    ...cluster.peers.map((id) => ask("voter", () => cluster.peer(id).status())),
    ask("idle", () => idle.ask.say(1)),
  ];
  return {
    longest,
    async [Symbol.asyncDispose]() {
      stopped = true;
      await Promise.all(asking);
      await system[Symbol.asyncDispose]();
    },
  };
}

async function measureSparseFile(folder: string, size: number): Promise<ScalingSample> {
  const shared = join(folder, "shared");
  await mkdir(join(shared, "peer-1"), { recursive: true });
  {
    await using file = await open(join(shared, "peer-1", "disk.img"), "w");
    await file.truncate(size);
  }
  const times: Record<string, number> = {};
  const { memory } = await measureCost(async () => {
    let startedAt = performance.now();
    await using cluster = await createCluster({ peers: 2, shared, folder: join(folder, "run") });
    await waitForHolders(cluster, "disk.img", 1);
    times["known to the others"] = performance.now() - startedAt;
    startedAt = performance.now();
    await cluster.peer(2).download("disk.img");
    times["downloaded"] = performance.now() - startedAt;
  });
  await rm(folder, { recursive: true });
  return { times, memory };
}
