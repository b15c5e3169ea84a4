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
  async function countAlarms(set) {
    let alarms = 0;
    await collectWarnings(async (ctx) => {
      const state = await ctx.state(0);
      ctx.onAlarm(() => alarms++);
      return { use: () => set(state, ctx.clock) };
    });
    return alarms;
  }

  const mistakes = {
    "a delay": (state) => state.alarm = 60_000,
    "a monotonic time": (state, clock) => state.alarm = clock.now() + 60_000,
    "in seconds": (state, clock) => state.alarm = clock.wall() / 1_000 + 60,
    "a delay in set()": (state) => state.set(1, { alarm: 60_000 }),
  };
  for (const [title, set] of Object.entries(mistakes)) {
    it(`throws if it is ${title}`, async () => {
      await assert.rejects(countAlarms(set), { code: "invalid_option", message: /clock\.wall/ });
    });
  }

  it("runs if it is 0, 1 or a real time", async () => {
    for (const time of [() => 0, () => 1, (clock) => clock.wall() + 1_000]) {
      assert.equal(await countAlarms((state, clock) => state.alarm = time(clock)), 3);
    }
  });

  it("runs although init sets it at every start", async () => {
    let alarms = 0;
    await collectWarnings(async (ctx) => {
      const state = await ctx.state(0);
      const schedule = () => state.alarm = ctx.clock.wall() + 250_000;
      schedule();
      ctx.onAlarm(() => {
        alarms++;
        schedule();
      });
      return { use() {} };
    }, { idleTimeout: 1_000 });
    assert.equal(alarms, 6);
  });
});

for (const kind of ["job", "queued job"]) {
  describe(`a ${kind} that init starts under a fixed ID`, () => {
    async function countRuns(options) {
      let runs = 0;
      await collectWarnings((ctx, queue) => {
        const schedule = () => job.start(null, { id: "next", delay: 250_000 });
        const job = ctx.job("poll", {
          run: () => void runs++,
          done: schedule,
          ...(kind === "queued job" && { queue, concurrency: 1 }),
        });
        schedule();
        return { use() {} };
      }, options);
      return runs;
    }

    it("runs on time, whether or not its key stops in between", async () => {
      assert.equal(await countRuns({ idleTimeout: 1_000 }), 6);
      assert.equal(await countRuns({ idleTimeout: Infinity }), 6);
    });
  });
}

describe("a pending timer of a key that stops as idle", () => {
  const expire = (ms) => (ctx) => ({ use: () => void ctx.after(ms, () => {}) });

  it("causes a warning if init has set it", async () => {
    const warnings = await collectWarnings((ctx) => {
      ctx.after(300_000, () => {});
      return { use() {} };
    }, { idleTimeout: 1_000 });
    assert.match(warnings.join(), /ctx\.after\(300000\).* state\.alarm or a job/);
  });

  it("fires while keepAlive() holds its key", async () => {
    let fired = 0;
    await collectWarnings((ctx) => ({
      use() {
        const hold = ctx.keepAlive();
        ctx.after(300_000, () => {
          fired++;
          hold[Symbol.dispose]();
        });
      },
    }), { idleTimeout: 1_000 });
    assert.equal(fired, 3);
  });

  it("causes one warning for all keys with maxActive", async () => {
    const warnings = await collectWarnings(expire(300_000), { maxActive: 1 });
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], /order\/a .* ctx\.after\(300000\).* state\.alarm or a job/);
  });

  it("causes a warning even if it is short, or if another timer has set it", async () => {
    const evicted = await collectWarnings(expire(500), { idleTimeout: 1_000, maxActive: 1 });
    assert.match(evicted.join(), /ctx\.after\(500\)/);
    const twoSteps = (ctx) => ({ use: () => void ctx.after(700, () => ctx.after(600, () => {})) });
    const expired = await collectWarnings(twoSteps, { idleTimeout: 1_000 });
    assert.match(expired.join(), /ctx\.after\(600\)/);
  });

  it("causes no warning if onTerminate disposes of it", async () => {
    const warnings = await collectWarnings((ctx) => {
      const timer = ctx.after(300_000, () => {});
      ctx.onTerminate(() => timer[Symbol.dispose]());
      return { use() {} };
    }, { maxActive: 1 });
    assert.deepEqual(warnings, []);
  });
});
