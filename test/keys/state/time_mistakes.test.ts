import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, jobQueue, keyed, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

/** Calls the method `use` of three keys, lets ten minutes pass, and returns the warnings. */
async function collectWarnings(init, options = {}) {
  const storage = sqliteStorage(":memory:");
  const queue = jobQueue({ name: "queue", storage, concurrency: 5 });
  const orders = keyed({
    name: "order",
    start: actor((ctx) => init(ctx, queue)),
    storage,
    ...options,
  });
  await using world = await simulate({
    root: supervisor({}, [queue, orders]),
    onCrash: false,
    seed: 1,
  });
  const warnings = [];
  world.system.on("storage.warning", ({ data }) => warnings.push(data.message));
  for (const key of ["a", "b", "c"]) await world.registry.via(orders, key).ask.use();
  await world.advance(600_000);
  return warnings;
}

describe("an alarm", () => {
  async function setAlarms(set) {
    let alarms = 0;
    const warnings = await collectWarnings(async (ctx) => {
      const state = await ctx.state(0);
      ctx.onAlarm(() => alarms++);
      return { use: () => set(state, ctx.clock) };
    });
    assert.equal(alarms, 3);
    return warnings;
  }

  const mistakes = {
    "a delay": (state) => state.alarm = 60_000,
    "a monotonic time": (state, clock) => state.alarm = clock.now() + 60_000,
    "in seconds": (state, clock) => state.alarm = clock.wall() / 1_000 + 60,
    "a delay in set()": (state) => state.set(1, { alarm: 60_000 }),
  };
  for (const [title, set] of Object.entries(mistakes)) {
    it(`causes one warning for all keys if it is ${title}`, async () => {
      const warnings = await setAlarms(set);
      assert.equal(warnings.length, 1);
      assert.match(warnings[0], /order\/a sets its alarm .* not a delay\. Use ctx\.clock\.wall/);
    });
  }

  it("causes no warning if it is 0, 1 or a real time", async () => {
    for (const time of [() => 0, () => 1, (clock) => clock.wall() + 1_000]) {
      assert.deepEqual(await setAlarms((state, clock) => state.alarm = time(clock)), []);
    }
  });
});

for (const kind of ["job", "queued job"]) {
  describe(`a ${kind} that init replaces`, () => {
    const poll = (delay) => (ctx, queue) => {
      const job = ctx.job("poll", {
        run() {},
        ...(kind === "queued job" && { queue, concurrency: 1 }),
      });
      job.start(null, { id: "next", delay });
      return { use: () => job.start(null, { id: "next", delay: 200_000 }) };
    };

    it("causes one warning for all keys if it was due", async () => {
      const warnings = await collectWarnings(poll(200_000), { idleTimeout: 1_000 });
      assert.equal(warnings.length, 1);
      assert.match(warnings[0], /replaces the due job "poll" in init/);
    });

    it("causes no warning if it still runs", async () => {
      assert.deepEqual(await collectWarnings(poll(200_000), { idleTimeout: Infinity }), []);
      assert.deepEqual(await collectWarnings(poll(0), { idleTimeout: 1_000 }), []);
    });
  });
}

describe("a pending timer of a key that stops as idle", () => {
  const expire = (ms) => (ctx) => ({ use: () => void ctx.after(ms, () => {}) });
  const limits = {
    idleTimeout: { idleTimeout: 1_000 },
    "idleTimeout and brutal_kill": { idleTimeout: 1_000, shutdown: "brutal_kill" },
    maxActive: { maxActive: 1 },
  };
  for (const [title, options] of Object.entries(limits)) {
    it(`causes one warning for all keys with ${title}`, async () => {
      const warnings = await collectWarnings(expire(300_000), options);
      assert.equal(warnings.length, 1);
      assert.match(warnings[0], /order\/a .* ctx\.after\(300000\).* state\.alarm or a job/);
    });
  }

  it("causes no warning if it is short or repeats", async () => {
    assert.deepEqual(await collectWarnings(expire(500), { idleTimeout: 1_000, maxActive: 1 }), []);
    const tick = (ctx) => void ctx.after(70_000, () => tick(ctx));
    const ticking = (ctx) => ({ use: () => tick(ctx) });
    assert.deepEqual(await collectWarnings(ticking, { idleTimeout: 100_000 }), []);
  });

  it("causes no warning if onTerminate disposes of it", async () => {
    const warnings = await collectWarnings((ctx) => {
      const timer = ctx.after(300_000, () => {});
      ctx.onTerminate(() => timer[Symbol.dispose]());
      return { use() {} };
    }, { idleTimeout: 1_000 });
    assert.deepEqual(warnings, []);
  });
});
