// Actors and pools that get more calls than they can serve.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, createPool, keyed, supervisor } from "../../src/mod.ts";
import { constant, simulate } from "../../src/testing.ts";
import { budget } from "../support/budget.ts";
import { costly } from "../support/costly.ts";
import fc from "../support/fast_check.ts";
import { archive, module } from "./pool/support.ts";
import { CONNECTIONS } from "./runtime/fixtures/archivist.ts";

/** Makes `count` calls, one every `gapMs`. Returns "ok" or the error of each call. */
async function load(world, count, gapMs, call) {
  const calls = [];
  for (let n = 0; n < count; n++) {
    calls.push(call(n).then(() => "ok", (error) => error));
    await world.advance(gapMs);
  }
  return await Promise.all(calls);
}

/** Makes `count` calls, at most `limit` at once. Returns the numbers of the failed calls. */
async function runBatch(count, limit, call) {
  const failed = [];
  let next = 0;
  await Promise.all(Array.from({ length: limit }, async () => {
    while (next < count) {
      const n = next++;
      await call(n).catch(() => failed.push(n));
    }
  }));
  return failed;
}

const countOk = (outcomes) => outcomes.filter((outcome) => outcome === "ok").length;

/** Starts an actor whose methods take the given time, and record the given label as they start. */
async function openActor(t) {
  const world = await simulate({ seed: 1 });
  t.after(() => world.close());
  const started = [];
  const definition = actor((ctx) => {
    const work = (ms, label) => (started.push(label), ctx.sleep(ms));
    return { work, other: work };
  });
  const ref = await world.spawn(definition, undefined, { placement: "local" });
  return { world, started, ref, ask: ref.with({ timeout: 1_000 }).ask };
}

describe("an overloaded actor", () => {
  it("serves calls in time and in order, and lets the others time out", async (t) => {
    const { world, started, ask } = await openActor(t);
    const outcomes = await load(world, 150, 33, (n) => ask.work(100, n));
    assert.ok(countOk(outcomes) >= 45, `${countOk(outcomes)} calls succeeded`);
    assert.ok(outcomes.every((outcome) => outcome === "ok" || outcome.code === "timeout"));
    assert.deepEqual(started, started.toSorted((a, b) => a - b));
  });

  it("handles every tell, and every ask without a timeout", async (t) => {
    const { world, started, ref, ask } = await openActor(t);
    await load(world, 120, 33, (n) => {
      if (n % 20 === 0) ref.tell.work(100, "tell");
      return n % 20 === 10
        ? ref.with({ timeout: Infinity }).ask.work(100, "patient")
        : ask.work(100);
    });
    await world.advance(2_000);
    assert.deepEqual(started.filter(Boolean), new Array(6).fill(["tell", "patient"]).flat());
  });

  it("keeps running a method that always outlasts its timeout", async (t) => {
    const { world, started, ask } = await openActor(t);
    await load(world, 60, 200, () => ask.work(1_200));
    assert.equal(started.length, 11);
  });

  costly.test("does not let a quick method crowd out a slow one", async (t) => {
    const { world, started, ask } = await openActor(t);
    await load(world, 500, 25, (n) => n % 5 ? ask.work(30, "quick") : ask.other(200, "slow"));
    const slow = started.filter((label) => label === "slow").length;
    assert.ok(slow > 0.1 * started.length, `${slow} of ${started.length} starts`);
  });

  it("skips nothing in a single burst, in which no later call could finish", async (t) => {
    const { started, ref, ask } = await openActor(t);
    const calls = [ask.work(50), ref.with({ timeout: 10 }).ask.work(0)];
    for (let n = 0; n < 15; n++) calls.push(ask.work(100, n));
    await Promise.allSettled(calls);
    assert.deepEqual(started.slice(1), [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });

  it("serves the calls that have survived a stall", async (t) => {
    const { world, ask } = await openActor(t);
    const outcomes = await load(world, 60, 50, (n) => ask.work(n === 0 ? 1_520 : 20));
    assert.equal(countOk(outcomes.slice(11)), 49);
  });

  it("serves calls in time beside a long poll", async () => {
    await using world = await simulate({ seed: 1 });
    const methods = (ctx) => ({ work: () => ctx.sleep(100), poll: () => ctx.sleep(2_000) });
    const ref = await world.spawn(actor(methods, { interleaving: ["poll"] }));
    const outcomes = await load(world, 240, 33, (n) => {
      if (n % 5 === 0) ref.with({ timeout: 30_000 }).ask.poll().catch(() => {});
      return ref.with({ timeout: 1_000 }).ask.work();
    });
    assert.ok(countOk(outcomes) >= 75, `${countOk(outcomes)} calls succeeded`);
  });

  it("leaves time for replies that are slow to arrive", async () => {
    await using world = await simulate({ seed: 1, latency: constant(40) });
    const cues = new Int32Array(3).fill(1, CONNECTIONS, CONNECTIONS + 1);
    const ref = await world.spawn(module, cues, { placement: "thread" });
    const outcomes = await load(world, 240, 10, () => ref.with({ timeout: 500 }).ask.insist(20));
    assert.ok(countOk(outcomes) >= 110, `${countOk(outcomes)} calls succeeded`);
  });

  it("starts late calls again once its mailbox has been empty", async (t) => {
    const { world, started, ask } = await openActor(t);
    await load(world, 75, 33, () => ask.work(100));
    await world.advance(1_000);
    const calls = [ask.work(900), ask.work(50, "late")];
    await world.advance(800);
    await Promise.all([...calls, ask.work(100)]);
    assert.ok(started.includes("late"));
  });
});

describe("a queue that is always busy", () => {
  const LOADS = fc.record({
    limit: fc.integer({ min: 1, max: 12 }),
    // The usual duration of a call with its wait, in percent of its timeout.
    latencyPercent: fc.integer({ min: 20, max: 95 }),
    stallMs: fc.integer({ min: 1_000, max: 4_000 }),
  });
  const TARGETS = {
    async actor(t) {
      const { world, ask } = await openActor(t);
      return { world, work: ask.work };
    },
    async pool(t) {
      const { world, pool } = await archive(t, { size: 1, grace: 10_000 });
      return { world, work: pool.with({ timeout: 1_000 }).ask.insist };
    },
    async "named pool"(t) {
      const { world } = await archive(t, { size: 1, grace: 10_000, name: "pool" });
      return { world, work: world.registry.via("pool").with({ timeout: 1_000 }).ask.insist };
    },
  };

  for (const [name, open] of Object.entries(TARGETS)) {
    it(`fails no more calls soon after a stall of its ${name}`, async (t) => {
      const property = fc.property(LOADS, async ({ limit, latencyPercent, stallMs }) => {
        const { world, work } = await open(t);
        const ms = 10 * latencyPercent / limit;
        const sentAt = [];
        const failed = await runBatch(20 * limit, limit, (n) => {
          sentAt[n] = world.now;
          return work(n === limit ? stallMs : ms);
        });
        const recoveredAt = sentAt[limit] + stallMs + 5_000;
        assert.deepEqual(failed.filter((n) => sentAt[n] > recoveredAt), []);
      });
      const examples = [[{ limit: 8, latencyPercent: 85, stallMs: 1_200 }]];
      await fc.assert(property, { numRuns: 1 + costly.rounds(budget(10, 500)), examples });
    });
  }

  it("does not skip quick calls beside a slow method", async (t) => {
    const { world, ref } = await openActor(t);
    let isRunning = true;
    const slow = [0, 1].map(async () => {
      while (isRunning) await ref.with({ timeout: 60_000 }).ask.other(1_000);
    });
    const failed = await runBatch(150, 10, async (n) => {
      await world.advance(37 * (n % 10));
      await ref.ask.work(n === 10 ? 6_000 : 20);
    });
    isRunning = false;
    await Promise.all(slow);
    assert.deepEqual(failed.filter((n) => n >= 40), []);
  });
});

describe("an overload with a quick tell before each call", () => {
  const start = actor((ctx) => ({ insist: (ms) => ms > 0 ? ctx.sleep(ms) : undefined }));
  const TARGETS = {
    actor: (world) => world.spawn(start),
    async key(world) {
      await world.spawn(supervisor({}, [keyed({ name: "user", start })]));
      return world.registry.via("user/a");
    },
    async "named pool"(world) {
      const cues = new Int32Array(3).fill(1, CONNECTIONS, CONNECTIONS + 1);
      await createPool(world.system, module, cues, { size: 1, name: "pool" });
      return world.registry.via("pool");
    },
  };

  for (const [name, open] of Object.entries(TARGETS)) {
    it(`leaves its ${name} useful`, async () => {
      await using world = await simulate({ seed: 1 });
      const ref = await open(world);
      const outcomes = await load(world, 150, 50, () => {
        ref.tell.insist(0);
        return ref.with({ timeout: 1_000 }).ask.insist(100);
      });
      assert.ok(countOk(outcomes) >= 55, `${countOk(outcomes)} calls succeeded`);
    });
  }

  it("is not a backlog of tells, behind which only a health check times out", async () => {
    await using world = await simulate({ seed: 1 });
    const ref = await TARGETS.key(world);
    await ref.ask.insist(0);
    for (let n = 0; n < 100; n++) ref.tell.insist(50);
    await load(world, 6, 110, () => ref.with({ timeout: 100 }).ask.insist(0));
    await ref.ask.insist(0);
  });
});

describe("an overloaded pool", () => {
  for (const options of [{ size: 2, minSize: 2 }, { size: 1, tasksPerThread: 2 }]) {
    costly.test(`finishes tasks in time with ${JSON.stringify(options)}`, async (t) => {
      const { world, pool } = await archive(t, options);
      const { ask } = pool.with({ timeout: 1_000 });
      const outcomes = await load(world, 180, 33, () => ask.insist(200));
      assert.ok(countOk(outcomes) >= 45, `${countOk(outcomes)} tasks succeeded`);
      assert.ok(outcomes.every((outcome) => outcome === "ok" || outcome.code === "timeout"));
      assert.equal(pool.waiting, 0);
    });
  }

  it("finishes tasks in time if it is called by name", async (t) => {
    const { world } = await archive(t, { size: 1, name: "pool" });
    const { ask } = world.registry.via("pool").with({ timeout: 1_000 });
    const outcomes = await load(world, 150, 33, () => ask.insist(100));
    assert.ok(countOk(outcomes) >= 45, `${countOk(outcomes)} tasks succeeded`);
    assert.ok(outcomes.every((outcome) => outcome === "ok" || outcome.code === "timeout"));
  });

  it("skips nothing because of an impatient task behind older tasks", async (t) => {
    const { world, pool } = await archive(t, { size: 1 });
    const fetch = (timeout) => pool.with({ timeout }).ask.fetch(30);
    const patient = Array.from({ length: 5 }, () => fetch(5_000));
    const impatient = assert.rejects(fetch(10), { code: "timeout" });
    await world.advance(20);
    patient.push(...Array.from({ length: 20 }, () => fetch(5_000)));
    // This task is just in time after 25 others.
    await Promise.all([...patient, impatient, fetch(790), fetch(5_000)]);
  });

  it("rejects its skipped tasks when it stops", async (t) => {
    const { world, pool } = await archive(t, { size: 1 });
    let pending = 0;
    for (let n = 0; n < 90; n++) {
      pending++;
      pool.with({ timeout: 1_000 }).ask.fetch(100).catch(() => {}).then(() => pending--);
      await world.advance(33);
    }
    void pool.stop();
    await world.advance(10);
    assert.equal(pending, 0);
  });
});

describe("the message of a timeout", () => {
  async function findMessages(world, call) {
    const lone = await call(2_000).catch((error) => error);
    await world.advance(2_000);
    const outcomes = await load(world, 30, 50, () => call(400));
    return [lone.message, outcomes.find((outcome) => outcome !== "ok").message];
  }

  it("names an actor's backlog", async (t) => {
    const { world, ask } = await openActor(t);
    const [lone, queued] = await findMessages(world, (ms) => ask.work(ms));
    assert.match(lone, /running "work". Set a longer limit/);
    assert.match(queued, /mailbox held \d+ messages.* will not help.* mailbox\.capacity/);
  });

  it("names a pool's backlog", async (t) => {
    const { world, pool } = await archive(t, { size: 1, grace: 5_000 });
    const [lone, queued] = await findMessages(world, pool.with({ timeout: 1_000 }).ask.fetch);
    assert.match(lone, /the pool. Set a longer limit/);
    assert.match(queued, /queue held \d+ tasks.* will not help.* maxQueue/);
  });

  it("names a key's backlog, but not the quick calls to other keys", async () => {
    const start = actor((ctx) => ({ work: (ms) => ctx.sleep(ms) }));
    await using world = await simulate({
      seed: 1,
      root: supervisor({}, [keyed({ name: "user", start })]),
    });
    const work = (key, ms) =>
      world.registry.via(`user/${key}`).with({ timeout: 1_000 }).ask.work(ms);
    const [lone] = await load(world, 25, 50, (n) => work(n, n === 0 ? 2_000 : 300));
    assert.match(lone.message, /timed out after 1000 ms. Set a longer limit/);
    const [, queued] = await findMessages(world, (ms) => work("hot", ms));
    assert.match(queued, /\d+ other calls were waiting.* will not help.* mailbox\.capacity/);
  });
});
