// A key that changes itself through `storedKeys()`, which stops the calling actor.

import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { describe, it } from "node:test";
import { actor, keyed, sqliteStorage, storedKeys, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { simulatedStorage } from "../replicas/simulated.ts";

const STORAGES = { SQLite: () => sqliteStorage(":memory:"), replicas: () => simulatedStorage(2) };
const remove = (keys) => keys.delete("a");
const increment = (keys) => keys.update("a", (value) => value + 1);

/** Lets a key with the value 1 call `change` from `caller`, and lets 30 seconds pass. */
async function changeItself(storage, caller, change) {
  let runs = 0;
  const start = actor(async (ctx) => {
    const state = await ctx.state(0);
    const run = () => {
      runs++;
      return change(storedKeys(ctx.registry, "user"), ctx);
    };
    const job = ctx.job("job", { run });
    const briefJob = ctx.job("brief", { run, timeout: 1_000 });
    ctx.onAlarm(run);
    return {
      create: () => state.value = 1,
      method: run,
      job: () => job.start(null),
      "job with a timeout": () => briefJob.start(null),
      alarm: () => state.alarm = ctx.clock.wall() + 100,
      "method that stops"() {
        run();
        ctx.stop();
      },
      onTerminate() {
        ctx.onTerminate(run);
        ctx.stop();
      },
    };
  });
  const users = keyed({ name: "user", start, storage: storage() });
  await using world = await simulate({ seed: 1, root: supervisor({}, [users]), onCrash: false });
  const warnings = [];
  world.system.on("storage.warning", ({ data }) => warnings.push(data.message));
  const { ask } = world.registry.via(users, "a").with({ timeout: 30_000 });
  await ask.create();
  await ask[caller]().catch(({ code }) => assert.equal(code, "noproc"));
  await world.advance(30_000);
  return { value: (await storedKeys(world.registry, users).get("a"))?.value, runs, warnings };
}

for (const [where, storage] of Object.entries(STORAGES)) {
  describe(`a key on ${where}`, () => {
    for (const caller of ["method", "job", "alarm", "method that stops", "onTerminate"]) {
      costly.test(`deletes or updates itself once from its ${caller}`, async () => {
        for (const [change, value] of [[remove, undefined], [increment, 2]]) {
          const outcome = await changeItself(storage, caller, (keys) => void change(keys));
          assert.deepEqual(outcome, { value, runs: 1, warnings: [] });
        }
      });
    }

    for (const caller of ["method", "job", "alarm"]) {
      costly.test(`is deleted even if its ${caller} awaits the deletion`, async () => {
        const { value, runs } = await changeItself(storage, caller, remove);
        assert.deepEqual({ value, runs }, { value: undefined, runs: 1 });
      });

      costly.test(`gets an error and stays unchanged if its ${caller} awaits an update`, async () => {
        const codes = [];
        const change = (keys) => increment(keys).catch(({ code }) => void codes.push(code));
        const { value, warnings } = await changeItself(storage, caller, change);
        assert.deepEqual({ value, codes }, { value: 1, codes: ["deadlock"] });
        assert.match(warnings.join(), /user\/a failed to change itself .* do not await/);
      });

      costly.test(`stays unchanged if its ${caller} awaits an update in a limiter's context`, async () => {
        const limit = AsyncResource.bind((task) => task());
        const codes = [];
        const change = (keys) =>
          limit(() => increment(keys)).catch(({ code }) => void codes.push(code));
        const { value } = await changeItself(storage, caller, change);
        assert.deepEqual({ value, codes }, { value: 1, codes: ["deadlock"] });
      });
    }

    it("stays unchanged if its job times out while it awaits an update", async () => {
      const { value, warnings } = await changeItself(storage, "job with a timeout", increment);
      assert.equal(value, 1);
      assert.match(warnings.join(), /failed to change itself/);
    });

    it("warns and does not crash if a slow job outlasts an unawaited update", async () => {
      const { value, runs, warnings } = await changeItself(storage, "job", (keys, ctx) => {
        void increment(keys);
        return ctx.sleep(8_000);
      });
      assert.deepEqual({ value, runs }, { value: 1, runs: 1 });
      assert.match(warnings.join(), /failed to change itself/);
    });

    it("shows its change to the call after the method's reply", async () => {
      const start = actor(async (ctx, key) => {
        const state = await ctx.state(0);
        const reset = () => void storedKeys(ctx.registry, "user").set(key, 7);
        return { reset, read: () => state.value };
      });
      const users = keyed({ name: "user", start, storage: storage() });
      await using world = await simulate({ seed: 1, root: supervisor({}, [users]) });
      const { ask } = world.registry.via(users, "a");
      await ask.reset();
      assert.equal(await ask.read(), 7);
    });

    costly.test("keeps the order of its changes", async () => {
      const change = (keys) => void [keys.set("a", 7), keys.delete("a")];
      assert.equal((await changeItself(storage, "job", change)).value, undefined);
    });

    costly.test("warns of a change that fails after its exit", async () => {
      const change = (keys) => void keys.update("a", () => Promise.reject(new Error("planted")));
      const { warnings } = await changeItself(storage, "method that stops", change);
      assert.match(warnings.join(), /failed to change itself .* planted/);
    });
  });
}

describe("a job that updates a key through the system's registry", () => {
  for (const [name, storage] of Object.entries(STORAGES)) {
    costly.test(`causes a warning only for its own key, on ${name}`, async () => {
      const start = actor(async (ctx) => {
        const count = await ctx.state(0);
        const job = ctx.job("bonus", { run: () => increment(keys) });
        return { create: () => count.value = 1, start: () => job.start(null) };
      });
      const users = keyed({ name: "user", start, storage: storage() });
      const root = supervisor({}, [users]);
      await using world = await simulate({ seed: 1, root, onCrash: false });
      const keys = storedKeys(world.registry, users);
      const warnings = [];
      world.system.on("storage.warning", ({ data }) => warnings.push(data.message));
      await world.registry.via(users, "a").ask.create();
      await world.registry.via(users, "b").ask.start();
      await world.advance(20_000);
      assert.deepEqual([(await keys.get("a")).value, warnings], [2, []]);
      await world.registry.via(users, "a").ask.start();
      await world.advance(20_000);
      assert.match(warnings.join(), /user\/a changes its own value .* does not run again/);
    });
  }
});

describe("work that awaits a change to its own key through the system's registry", () => {
  /** Lets a key with the value 1 call `change` from `caller`, and lets two minutes pass. */
  async function interruptItself(storage, caller, change) {
    let finished = 0;
    const start = actor(async (ctx, key) => {
      const state = await ctx.state(0);
      const atInit = state.value;
      const run = async () => {
        await change(keys, ctx, { state, self: world.registry.via(users, key) });
        // This rejects in a run that outlives its actor.
        await ctx.sleep(1);
        finished++;
      };
      const job = ctx.job("job", { run });
      const jobWithDone = ctx.job("done", { run() {}, done: run });
      ctx.onAlarm(run);
      return {
        create: () => state.value = 1,
        add: (amount) => state.value += amount,
        readInit: () => atInit,
        run,
        "five sent messages"() {
          for (let n = 0; n < 5; n++) ctx.registry.via(users, key).send.run();
        },
        job: () => job.start(null),
        "job's done": () => jobWithDone.start(null),
        alarm: () => state.alarm = ctx.clock.wall() + 100,
        "sent message": () => ctx.registry.via(users, key).send.run(),
      };
    });
    const users = keyed({ name: "user", start, storage: storage() });
    await using world = await simulate({ seed: 1, root: supervisor({}, [users]), onCrash: false });
    const keys = storedKeys(world.registry, users);
    const { ask } = world.registry.via(users, "a");
    await ask.create();
    await ask[caller]();
    await world.advance(120_000);
    const { value } = await keys.get("a");
    // A new value has restarted the actor.
    if (value !== 1) assert.equal(await ask.readInit(), value);
    return { value, finished };
  }

  const raiseTo = (keys, least) => keys.update("a", (value) => Math.max(value, least));

  for (const [where, storage] of Object.entries(STORAGES)) {
    for (const caller of ["job", "job's done", "alarm", "sent message"]) {
      const test = costly.testIf(where !== "SQLite" || caller !== "job");

      test(`applies the update of its ${caller} once, on ${where}`, async () => {
        const outcome = await interruptItself(storage, caller, increment);
        assert.deepEqual(outcome, { value: 2, finished: 1 });
      });

      test(`finishes its ${caller} if repeated updates change nothing, on ${where}`, async () => {
        const outcome = await interruptItself(storage, caller, async (keys, ctx) => {
          await raiseTo(keys, 5);
          await ctx.sleep(1);
          await raiseTo(keys, 7);
        });
        assert.deepEqual(outcome, { value: 7, finished: 1 });
      });
    }
  }

  const storage = STORAGES.SQLite;
  const STEPS = {
    "set()": (keys, step) => keys.set("a", step),
    "update()": (keys, step) => keys.update("a", () => step),
    "an increment": increment,
  };

  for (const caller of ["job", "alarm"]) {
    for (const [how, save] of Object.entries(STEPS)) {
      costly.test(`finishes its ${caller} that saves each step with ${how}`, async () => {
        const outcome = await interruptItself(storage, caller, async (keys, ctx) => {
          const { value: done } = await keys.get("a");
          for (let step = done + 1; step <= 15; step++) {
            await save(keys, step);
            await ctx.sleep(1);
          }
        });
        assert.deepEqual(outcome, { value: 15, finished: 1 });
      });
    }
  }

  it("calls the function of an update once, with the stored value", async () => {
    const seen = [];
    const results = [];
    await interruptItself(storage, "job", async (keys) => {
      results.push(await keys.update("a", (value) => seen.push(value) + 10));
      results.push(await keys.set("a", 20), await keys.update("a", () => 20));
    });
    assert.deepEqual({ seen, results }, { seen: [1], results: [true, 11, false] });
  });

  const fail = () => Promise.reject(new Error("planted"));
  const CASES = [
    ["lets an update's function ask its key", "job", 6, (keys, _, { self }) => {
      return keys.update("a", async (value) => value + 4 + await self.ask.add(0));
    }],
    ["keeps a write that is concurrent with an update", "job", 12, (keys, _, { self }) => {
      return keys.update("a", async (value) => {
        if (value === 1) await self.ask.add(10);
        return value + 1;
      });
    }],
    ["applies each of several concurrent updates", "alarm", 11, (keys) => {
      return Promise.all(Array.from({ length: 10 }, () => increment(keys)));
    }],
    ["keeps an update that follows an assignment", "sent message", 12, (keys, _, { state }) => {
      state.value += 10;
      return increment(keys);
    }],
    ["keeps an update, but no failed assignment", "job", 2, (keys, ctx, { state }) => {
      const assignAndFail = () => {
        state.value += 10;
        return increment(keys).then(fail);
      };
      return ctx.transaction(assignAndFail).catch(() => {});
    }],
    ["can handle an error of an update's second call", "alarm", 12, async (keys, _, { state }) => {
      state.value += 10;
      await assert.rejects(keys.update("a", (value) => value === 1 ? 5 : fail()), /planted/);
      await increment(keys);
    }],
    ["saves an update that it does not await", "alarm", 2, (keys) => void increment(keys)],
  ];
  for (const [title, caller, value, change] of CASES) {
    costly.test(title, async () => {
      const outcome = await interruptItself(storage, caller, change);
      assert.deepEqual(outcome, { value, finished: 1 });
    });
  }

  costly.test("is not interrupted by the restart that follows earlier work", async () => {
    const change = (keys, ctx) => increment(keys).then(() => ctx.sleep(10_000));
    const outcome = await interruptItself(storage, "five sent messages", change);
    assert.deepEqual(outcome, { value: 6, finished: 5 });
  });

  it("is interrupted once by each change that needs a repair", async () => {
    let runs = 0;
    const { finished } = await interruptItself(storage, "job", async (keys, ctx) => {
      runs++;
      for (let n = 0; n < 2; n++) {
        await keys.discard("a").catch(({ code }) => assert.equal(code, "deadlock"));
        await ctx.sleep(1);
      }
    });
    assert.deepEqual({ runs, finished }, { runs: 3, finished: 1 });
  });
});

describe("a call that arrives after work has updated its own key through the system's registry", () => {
  /** Calls a method that writes back a copy from `init`, while `caller` is still running. */
  async function callDuring(caller, method) {
    const seen = { runs: 0, tells: 0 };
    const start = actor(async (ctx, key) => {
      const state = await ctx.state(1);
      let copy = state.value;
      const run = async () => {
        seen.runs++;
        await keys.update(key, (value) => value + 1_000);
        await ctx.sleep(1_000);
        await ctx.transaction(() => {
          // After a change, the tell waits for the save.
          state.alarm = null;
          ctx.self.tell.count();
        });
      };
      const job = ctx.job("job", { run });
      ctx.onAlarm(run);
      return {
        create: () => state.value = 1,
        add: () => state.value += 10,
        addToCopy: () => state.value = copy += 10,
        count: () => void seen.tells++,
        run,
        job: () => job.start(null),
        alarm: () => state.alarm = ctx.clock.wall(),
        "sent message": () => ctx.registry.via(users, key).send.run(),
      };
    });
    const users = keyed({ name: "user", start, storage: sqliteStorage(":memory:") });
    await using world = await simulate({ seed: 1, root: supervisor({}, [users]) });
    const keys = storedKeys(world.registry, users);
    const { ask } = world.registry.via(users, "a");
    await ask.create();
    await ask[caller]();
    await world.advance(100);
    const results = await Promise.all([ask[method](), ask[method]()]);
    await world.advance(10_000);
    return { results, ...seen };
  }

  const expected = { results: [1_011, 1_021], runs: 1, tells: 1 };

  for (const caller of ["alarm", "sent message"]) {
    it(`waits behind the ${caller} for an actor whose init has seen the value`, async () => {
      assert.deepEqual(await callDuring(caller, "addToCopy"), expected);
    });
  }

  it("does not interrupt a job", async () => {
    assert.deepEqual(await callDuring("job", "add"), expected);
  });
});
