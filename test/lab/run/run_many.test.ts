import assert from "node:assert/strict";
import { test } from "node:test";
import type { RunResult } from "../../../src/lab.ts";
import { countUsefulWorkers, RunWorkers } from "../../../src/lab/run/run_workers.ts";
import { SeedQueue } from "../../../src/lab/run/seed_queue.ts";

/** Starts the seeds a, b and c at once, and ends them in reverse order with `outcomes`. */
async function finishInReverse(outcomes: Record<string, string>, options = {}) {
  const reported: string[] = [];
  const onResult = ({ seed }: RunResult) => void reported.push(seed);
  const queue = new SeedQueue(["a", "b", "c"], { ...options, onResult });
  const endings: (() => void)[] = [];
  const run = async (seed: string) => {
    await new Promise<void>((resolve) => endings.push(resolve));
    if (outcomes[seed] === "throw") throw new Error(seed);
    return { seed, verdict: outcomes[seed] ?? "pass" } as RunResult;
  };
  await using workers = new RunWorkers(3);
  workers.expect(3);
  await queue.start(workers, run);
  for (const end of endings.reverse()) end();
  assert.deepEqual((await queue.finish()).map(({ seed }) => seed), reported);
  return reported;
}

test("results are reported in seed order, whichever run finishes first", async () => {
  assert.deepEqual(await finishInReverse({ b: "fail" }), ["a", "b", "c"]);
});

test("bail ends at the first failing seed, and ignores what later seeds did", async () => {
  assert.deepEqual(await finishInReverse({ b: "fail" }, { bail: true }), ["a", "b"]);
  assert.deepEqual(await finishInReverse({ a: "fail", c: "throw" }, { bail: true }), ["a"]);
});

test("the error of the first seed that throws is reported", async () => {
  await assert.rejects(finishInReverse({ b: "throw", c: "throw" }), { message: "b" });
});

test("workers start only for many or long runs, within the cores and the memory", () => {
  const long = { elapsedMs: 1_000, startedRuns: 5, totalRuns: 200, cores: 4, memoryShare: 0.01 };
  assert.equal(countUsefulWorkers(long), 3);
  const early = { ...long, elapsedMs: 500, startedRuns: 1 };
  assert.equal(countUsefulWorkers({ ...early, totalRuns: 99 }), 0);
  assert.equal(countUsefulWorkers({ ...early, totalRuns: 100 }), 1);
  assert.equal(countUsefulWorkers({ ...early, cores: 1 }), 0);
  assert.equal(countUsefulWorkers({ ...long, totalRuns: 20 }), 0);
  assert.equal(countUsefulWorkers({ ...long, cores: 1 }), 0);
  assert.equal(countUsefulWorkers({ ...long, memoryShare: 0.2 }), 1);
  assert.equal(countUsefulWorkers({ ...long, elapsedMs: 60_000, totalRuns: 7 }), 2);
});

test("a run that waits for a thread starts on a worker that joins later", async () => {
  await using workers = new RunWorkers(2);
  using first = await workers.acquire();
  const waiting = workers.acquire();
  workers.expect(10);
  using second = await waiting;
  assert.equal(first.worker, undefined);
  assert.notEqual(second.worker, undefined);
});
