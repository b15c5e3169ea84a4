// A queue's rate if each save takes a round trip.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, jobQueue, keyed, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { simulatedStorage } from "../replicas/simulated.ts";

const PERIODS = 12;

const CASES = [
  { delay: 20, rate: { max: 3, per: 400 }, longest: 400 / 0.9 },
  // An acquisition often waits for an earlier save, and sometimes for two.
  { delay: 80, rate: { max: 3, per: 100 }, longest: 100 + 2.5 * 80 },
  // A save outlasts several periods.
  { delay: 150, rate: { max: 3, per: 200 }, longest: 200 + 3 * 150 },
];

for (const { delay, rate, longest } of CASES) {
  test(`a queue keeps its period of ${rate.per} ms if a save takes ${delay} ms`, async () => {
    const storage = simulatedStorage();
    const queue = jobQueue({ name: "mail", storage, rate, concurrency: 100 });
    const count = rate.max * (PERIODS + 1);
    const starts: number[] = [];
    const start = actor((ctx) => {
      const run = () => void starts.push(ctx.clock.now());
      const job = ctx.job("send", { queue, concurrency: Infinity, run });
      return { launch: () => Array.from({ length: count }).forEach((_, n) => job.start(n)) };
    });
    const root = supervisor({}, [queue, keyed({ name: "c", start, storage })]);
    await using world = await simulate({ seed: 1, root });
    for (const name of ["mail", "c"]) {
      world.faults.link([1, 2, 3].map((n) => `${name}.${n}`), [`${name}.database`], { delay });
    }
    await world.registry.via("c/k").ask.launch();
    await world.advance(2_000 + PERIODS * longest);
    assert.equal(starts.length, count);
    const periods = starts.slice(rate.max).map((time, index) => time - starts[index]!);
    assert.ok(Math.min(...periods) >= rate.per, `${periods}`);
    const mean = (starts.at(-1)! - starts[0]!) / PERIODS;
    assert.ok(mean <= longest, `${mean} ms`);
  });
}

test("a queue that restarts within a period resumes without a warning", async () => {
  const storage = simulatedStorage();
  const queue = jobQueue({ name: "mail", storage, rate: { max: 1, per: 400 } });
  let runs = 0;
  const start = actor((ctx) => {
    const job = ctx.job("send", { queue, concurrency: Infinity, run: () => void runs++ });
    return { launch: () => Array.from({ length: 8 }).forEach((_, n) => job.start(n)) };
  });
  const children = [queue, keyed({ name: "c", start, storage })];
  const root = supervisor({}, [child({ id: "app", name: "app", start: supervisor({}, children) })]);
  await using world = await simulate({ seed: 1, root });
  const warnings: string[] = [];
  world.system.on("storage.warning", ({ data }) => warnings.push(data.message));
  const app = world.registry.via("app").with({ timeout: 30_000 }).ask;
  await world.registry.via("c/k").ask.launch();
  await world.advance(1_000);
  await app.terminateChild("mail");
  await world.advance(2_000);
  assert.ok(runs < 8);
  await app.restartChild("mail");
  await world.advance(20_000);
  assert.deepEqual([runs, warnings], [8, []]);
});
