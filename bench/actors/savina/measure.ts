// Runs one workload several times as one contestant, and prints the CPU milliseconds of each run.

import assert from "node:assert/strict";
import process from "node:process";
import type { SystemOptions } from "../../../src/actor.ts";
import { type Job, type Runner, type Size, WORKLOADS } from "./workloads.ts";

const RUNS = 5;

export type Contestant = "nact" | "troupe" | "observer" | "threads" | "simulation";

/** Each contestant loads only its own modules, because `troupe/testing` patches the platform. */
const CONTESTANTS: Readonly<Record<Contestant, () => Promise<Runner>>> = {
  nact: async () => (await import("./nact.ts")).runOnNact(job),
  troupe: () => startSystem({ observe: false }),
  observer: () => startSystem({ observe: { name: `savina-${process.pid}` } }),
  threads: async () => (await import("./two_threads.ts")).runOnTwoThreads(job),
  async simulation() {
    const { simulate } = await import("../../../src/testing.ts");
    const { runOnOneThread } = await import("./one_thread.ts");
    return runOnOneThread(await simulate({ seed: 1 }), job);
  },
};

async function startSystem(options: SystemOptions): Promise<Runner> {
  const { createSystem } = await import("../../../src/actor.ts");
  const { runOnOneThread } = await import("./one_thread.ts");
  return runOnOneThread(await createSystem(options), job);
}

const [contestant, name, size] = process.argv.slice(2) as [Contestant, string, Size?];
const job: Job = { name, size: WORKLOADS[name]!.sizes[size ?? "full"] };
const run = await CONTESTANTS[contestant]();
const times: number[] = [];
while (times.length < RUNS) {
  const before = process.cpuUsage();
  assert.equal(await run(), job.size);
  const { user, system } = process.cpuUsage(before);
  times.push((user + system) / 1_000);
}
console.log(JSON.stringify(times));
process.exit(0);
