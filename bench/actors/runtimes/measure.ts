// Measures one workload of one JavaScript runtime in a process of its own:
// `measure RUNTIME WORKLOAD`. Prints the CPU microseconds or the bytes per operation.

import assert from "node:assert/strict";
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { median } from "../../../test/support/statistics.ts";
import { type Contestant, type WorkloadName, WORKLOADS } from "./workloads.ts";

const RUNS = 3;

const RUNTIMES: Readonly<Record<string, () => Promise<{ contestant: Contestant }>>> = {
  troupe: () => import("./troupe.ts"),
  nact: () => import("./nact.ts"),
  XState: () => import("./xstate.ts"),
};

const [runtime, name] = process.argv.slice(2) as [string, WorkloadName];
const { size, operations = size, warmUps = 2, result } = WORKLOADS[name];
const run = await (await RUNTIMES[runtime]!()).contestant[name]!();
console.log(String((name === "idle" ? await measureBytes() : await measureCpuTime()) / operations));
process.exit(0);

async function measureCpuTime(): Promise<number> {
  const times: number[] = [];
  for (let i = 0; i < warmUps + RUNS; i++) {
    await setImmediate();
    const before = process.cpuUsage();
    assert.equal(await run(size), result(size));
    const { user, system } = process.cpuUsage(before);
    times.push(user + system);
  }
  return median(times.slice(warmUps));
}

async function measureBytes(): Promise<number> {
  await run(size / 10);
  const before = await liveHeapBytes();
  assert.equal(await run(size), result(size));
  return await liveHeapBytes() - before;
}

async function liveHeapBytes(): Promise<number> {
  for (let i = 0; i < 2; i++) {
    (globalThis as unknown as { gc(): void }).gc();
    await setImmediate();
  }
  return process.memoryUsage().heapUsed;
}
