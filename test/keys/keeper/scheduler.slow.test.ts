import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, type ActorContext, NoProcError } from "../../../src/actor.ts";
import { Limits } from "../../../src/keys/keeper/limits.ts";
import { type Next, WorkScheduler } from "../../../src/keys/keeper/scheduler.ts";
import { Timing } from "../../../src/keys/keeper/timing.ts";
import { simulate } from "../../../src/testing.ts";
import fc from "../../support/fast_check.ts";
import { runInVirtualTime } from "../../support/virtual_time.ts";

/** Schedules `count` overdue alarms, and the alarm of the key `healthy` after 100 seconds. */
async function open(
  count: number,
  handle: (ctx: ActorContext) => Promise<Next | void>,
  maxActive = Infinity,
) {
  const world = await simulate({ seed: 1 });
  const seen = { done: new Set<string>(), attempts: 0, running: 0, peak: 0, reports: 0, late: NaN };
  await world.spawn(
    actor((ctx) => {
      const due = Math.ceil(ctx.clock.wall()) + 100_000;
      const alarms = Array.from({ length: count }, (_, n) => ({ key: `${n}`, alarm: n }));
      alarms.push({ key: "healthy", alarm: due });
      const list = (since, last, limit) =>
        Promise.resolve(
          alarms.filter(({ key, alarm }) =>
            alarm >= (last ? last.position + 1 : since) && !seen.done.has(key)
          )
            .slice(0, limit).map(({ key, alarm }) => ({
              id: key,
              key,
              position: alarm,
              failures: 0,
            })),
        );
      const run = async ({ key }) => {
        if (key === "healthy") seen.late = ctx.clock.wall() - due;
        else {
          seen.attempts++;
          seen.peak = Math.max(seen.peak, ++seen.running);
          const next = await handle(ctx).finally(() => seen.running--);
          if (next) return next;
        }
        seen.done.add(key);
        return "done";
      };
      const timing = new Timing(ctx);
      const source = { list, run, report: () => seen.reports++ };
      new WorkScheduler(timing, new Limits(timing, maxActive), source).expect(0);
      return {};
    }),
    undefined,
    { placement: "local" },
  );
  return { world, seen, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() };
}

test("overdue alarms start in bounded batches that leave room for calls", async () => {
  for (const [maxActive, peak] of [[Infinity, 128], [20, 5]]) {
    await using run = await open(1_000, (ctx) => ctx.sleep(10), maxActive);
    await run.world.advance(10_000);
    assert.deepEqual([run.seen.done.size, run.seen.attempts, run.seen.peak], [1_000, 1_000, peak]);
  }
});

test("hanging handlers do not block other alarms, and are not started twice", async () => {
  await using run = await open(500, (ctx) => ctx.sleep(1e9));
  await run.world.advance(101_000);
  assert.ok(run.seen.late < 10, `${run.seen.late} ms late`);
  assert.equal(run.seen.attempts, 500);
});

test("12,000 failing keys delay no other alarm, and all recover", async () => {
  let error: Error | undefined = new Error("down");
  await using run = await open(
    12_000,
    (ctx) => ctx.sleep(900).then(() => error && Promise.reject(error)),
  );
  await run.world.advance(101_000);
  assert.ok(run.seen.late < 10, `${run.seen.late} ms late`);
  error = undefined;
  await run.world.advance(300_000);
  assert.equal(run.seen.done.size, 12_001);
});

test("work that does not fit in memory is retried as often as other work, and spread out", async () => {
  await using run = await open(10_200, () => Promise.resolve({ ms: 60_000 }));
  await run.world.advance(52_500);
  const retried = run.seen.attempts - 10_200;
  assert.ok(retried > 50 && retried < 150, `${retried} of 200 retries ran halfway through`);
  await run.world.advance(97_500);
  assert.equal(run.seen.attempts, 3 * 10_200);
});

test("a moving key is tried again without a report or a backoff", async () => {
  const moving = new NoProcError("job/0", "alarm", { kind: "shutdown" }, "no");
  await using run = await open(1, () => Promise.reject(moving));
  await run.world.advance(9_500);
  assert.deepEqual([run.seen.attempts, run.seen.reports], [10, 0]);
});

test("work runs when it is due, and again at each announced time until it succeeds", () => {
  const check = (plans) =>
    runInVirtualTime(async (ctx) => {
      const began = Math.ceil(ctx.clock.wall());
      const alarms = plans.map(([due, failures], n) => (
        { key: `${n}`, position: began + due * 1_000 + n, failures, runs: [], announced: [] }
      ));
      const list = (since, last, limit) =>
        alarms.filter(({ position, runs, failures }) =>
          position >= (last ? last.position + 1 : since) && runs.length <= failures
        ).sort((a, b) => a.position - b.position).slice(0, limit)
          .map(({ key, position }) => ({ id: key, key, position, failures: 0 }));
      function run({ key, position, retryAt }) {
        const { runs, announced, failures } = alarms[key];
        announced.push(retryAt ?? position);
        runs.push(ctx.clock.wall());
        return runs.length > failures ? Promise.resolve("done") : Promise.reject(new Error("no"));
      }
      const timing = new Timing(ctx);
      const scheduler = new WorkScheduler(timing, new Limits(timing, 8), {
        list,
        run,
        report() {},
      });
      for (const { position } of alarms) scheduler.expect(position);
      await ctx.sleep(60_000);
      for (const { position, failures, runs, announced } of alarms) {
        assert.deepEqual([runs.length, announced[0]], [failures + 1, position]);
        for (const [n, time] of runs.entries()) {
          assert.ok(Math.abs(time - announced[n]) < 10, `${runs} instead of ${announced}`);
          if (n === 0) continue;
          const fraction = (time - runs[n - 1]) / (1_000 * 2 ** (n - 1));
          assert.ok(fraction > 0.74 && fraction < 1.01, `${runs}`);
        }
      }
      assert.deepEqual([scheduler.isIdle, scheduler.waiting, scheduler.begun], [true, [], []]);
    });
  const plans = fc.array(fc.tuple(fc.integer({ min: 1, max: 30 }), fc.nat(4)), { size: "medium" });
  return fc.assert(fc.property(plans, check), { numRuns: 15 });
});

test("a scheduler needs few timers for a simulated hour, and none for removed work", (t) =>
  runInVirtualTime(async (ctx) => {
    const timing = new Timing(ctx);
    const after = timing.after.bind(timing);
    let fired = 0;
    t.mock.method(timing, "after", (ms, fn) => after(ms, () => (fired++, fn())));
    const work = { id: "a", key: "a", position: ctx.clock.wall() + 3_600_000, failures: 0 };
    const source = { list: () => [work], run: () => Promise.resolve({ ms: 60_000 }) };
    const scheduler = new WorkScheduler(timing, new Limits(timing, 8), source);
    scheduler.expect(work.position);
    await ctx.sleep(3_601_000);
    assert.deepEqual(scheduler.begun, [work]);
    assert.ok(fired < 60, `${fired} timers`);
    fired = 0;
    scheduler.replace("a", Infinity);
    await ctx.sleep(100_000);
    assert.deepEqual([fired, scheduler.isIdle], [0, true]);
  }));
