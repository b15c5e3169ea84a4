import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { createPool, createSystem, fromModule, moduleUrl, transfer } from "../../src/actor.ts";
import { compare, runRounds } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { median } from "../../test/support/statistics.ts";
import type workActor from "./tasks/actor.ts";

const ROUNDS = 9;
const THREADS = 2;
/** How long each pool is measured in one round. */
const ROUND_MS = 200;
const IDLE_THREADS = 8;
/**
 * The number and the length of the idle CPU samples. Taking their median excludes the samples that
 * include garbage collection after startup.
 */
const [IDLE_SAMPLES, IDLE_SAMPLE_MS] = [9, 1_500];
const OBJECTS = 100_000;
const MIB = 2 ** 20;

/** The common interface of the worker pools that are compared. */
interface Contestant extends AsyncDisposable {
  small(n: number): Promise<unknown>;
  objects(count: number): Promise<unknown>;
  /** Transfers `bytes` to a worker, and resolves with the buffer that is transferred back. */
  large(bytes: ArrayBuffer): Promise<ArrayBuffer>;
}

/** The workloads, each with its target throughput ratio against piscina. */
const LOADS:
  readonly (readonly [name: string, load: (pool: Contestant) => Promise<number>, aim: number])[] = [
    ["small tasks, 100 at a time", (pool) => measureSmallTasks(pool, 100), 2.5],
    ["one small task at a time", (pool) => measureSmallTasks(pool, 1), 0.8],
    ["1 MiB transferred both ways, 8 at a time", (pool) => measureLargeTasks(pool, 8), 0.85],
    ["1 MiB transferred both ways, one at a time", (pool) => measureLargeTasks(pool, 1), 0.85],
    [
      "objects, 100,000 in each result",
      async (pool) => OBJECTS * await measureTasksPerSecond(1, () => pool.objects(OBJECTS)),
      1,
    ],
  ];

/** Benchmarks tasks in a pool of two threads, against piscina. */
export const tasks: Section = {
  name: "tasks",
  title: `tasks in a pool of ${THREADS} threads`,
  async run() {
    await using troupe = await openTroupe(THREADS);
    await using piscina = await openPiscina(THREADS);
    for (const pool of [troupe, piscina]) {
      await warmUp(pool, Number(process.env["BENCH_WARM"] ?? 0));
    }
    const rows: Row[] = [];
    for (const [name, load, aim] of LOADS) {
      const results = await runRounds(ROUNDS, {
        troupe: () => load(troupe),
        piscina: () => load(piscina),
      }, 3);
      rows.push(
        { name, unit: "/s", ...compare(results, "troupe", "piscina", "piscina"), aim: `>= ${aim}` },
      );
    }
    return { rows, notes: ["A task that receives 1 MiB writes to every page of the buffer."] };
  },
};

/** The CPU time that a pool uses without tasks. */
export const idlePool: Section = {
  name: "idle-pool",
  title: `a pool of ${IDLE_THREADS} idle threads`,
  async run() {
    const [value, other] = [await measureIdleCpu(openTroupe), await measureIdleCpu(openPiscina)];
    const reference = { name: "piscina", value: other };
    return {
      rows: [{
        name: `CPU time per second, ${IDLE_THREADS} idle threads`,
        unit: "ms",
        value,
        reference,
      }],
    };
  },
};

/** Returns the CPU time that a pool uses without tasks, in milliseconds per second. */
async function measureIdleCpu(open: (size: number) => Promise<Contestant>): Promise<number> {
  await using pool = await open(IDLE_THREADS);
  await pool.small(1);
  const spans = [];
  while (spans.length < IDLE_SAMPLES) {
    const [before, startedAt] = [process.cpuUsage(), performance.now()];
    await setTimeout(IDLE_SAMPLE_MS);
    const { user, system } = process.cpuUsage(before);
    spans.push((user + system) / (performance.now() - startedAt));
  }
  return median(spans);
}

/** Runs `count` small tasks and `count` large tasks, so that the JIT optimizes both. */
async function warmUp(pool: Contestant, count: number): Promise<void> {
  await Promise.all(Array.from({ length: 2 * THREADS }, async () => {
    let bytes = new ArrayBuffer(MIB);
    for (let done = 0; done < count; done += 2 * THREADS) {
      await pool.small(1);
      bytes = await pool.large(bytes);
    }
  }));
}

/** Keeps `atOnce` tasks in flight for one round, and returns the completed tasks per second. */
async function measureTasksPerSecond(
  atOnce: number,
  next: () => Promise<unknown>,
): Promise<number> {
  const startedAt = performance.now();
  let done = 0;
  const lane = async (): Promise<void> => {
    for (; performance.now() - startedAt < ROUND_MS; done++) await next();
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
  return done / (performance.now() - startedAt) * 1e3;
}

function measureSmallTasks(pool: Contestant, atOnce: number): Promise<number> {
  return measureTasksPerSecond(atOnce, () => pool.small(1));
}

function measureLargeTasks(pool: Contestant, atOnce: number): Promise<number> {
  const free = Array.from({ length: atOnce }, () => new ArrayBuffer(MIB));
  return measureTasksPerSecond(
    atOnce,
    async () => free.push(await pool.large(free.pop() as ArrayBuffer)),
  );
}

async function openTroupe(size: number): Promise<Contestant> {
  const system = await createSystem();
  const module = fromModule<typeof workActor>(moduleUrl("./tasks/actor.ts", import.meta.url));
  const pool = await createPool(system, module, undefined, { size });
  return {
    small: (n) => pool.ask.small(n),
    large: async (bytes) => (await pool.ask.large(transfer(bytes))).bytes,
    objects: (count) => pool.ask.objects(count),
    [Symbol.asyncDispose]: () => system.shutdown(),
  };
}

async function openPiscina(size: number): Promise<Contestant> {
  const { Piscina } = await import("piscina");
  const filename = fileURLToPath(moduleUrl("./tasks/piscina.ts", import.meta.url));
  const pool = new Piscina({ filename, minThreads: size, maxThreads: size });
  return {
    small: (n) => pool.run(n, { name: "small" }),
    large: (bytes) =>
      // With the types of Node 26, piscina declares the wrong type for `transferList`.
      pool.run(bytes, { name: "large", transferList: [bytes] as never }) as Promise<ArrayBuffer>,
    objects: (count) => pool.run(count, { name: "objects" }),
    [Symbol.asyncDispose]: () => pool.destroy(),
  };
}
