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
      assert.match(warnings.join(), /interrupted its job "bonus"/);
    });
  }
});

describe("work that awaits a change to its own key through the system's registry", () => {
  /** Lets a key with the value 1 call `change` from `caller`, and lets two minutes pass. */
  async function interruptItself(storage, caller, change) {
    let finished = 0;
    const start = actor(async (ctx, key) => {
      const state = await ctx.state(0);
      const run = async () => {
        await change(keys, ctx);
        // This rejects in a run that outlives its actor.
        await ctx.sleep(1);
        finished++;
      };
      const job = ctx.job("job", { run });
      const jobWithDone = ctx.job("done", { run() {}, done: run });
      ctx.onAlarm(run);
      return {
        create: () => state.value = 1,
        run,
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
    return { value: (await keys.get("a")).value, finished };
  }

  const raiseTo = (keys, least) => keys.update("a", (value) => Math.max(value, least));

  for (const [where, storage] of Object.entries(STORAGES)) {
    for (const caller of ["job", "job's done", "alarm", "sent message"]) {
      const test = costly.testIf(where !== "SQLite" || caller !== "job");

      test(`applies the update of its ${caller} once, on ${where}`, async () => {
        assert.equal((await interruptItself(storage, caller, increment)).value, 2);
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
    "a limited increment": (keys) => keys.update("a", (value) => Math.min(value + 1, 4)),
  };

  for (const caller of ["job", "alarm"]) {
    for (const [how, save] of Object.entries(STEPS)) {
      costly.test(`finishes its ${caller} that saves each step with ${how}`, async () => {
        const outcome = await interruptItself(storage, caller, async (keys, ctx) => {
          const { value: done } = await keys.get("a");
          for (let step = done + 1; step <= 4; step++) {
            await save(keys, step);
            await ctx.sleep(1);
          }
        });
        assert.deepEqual(outcome, { value: 4, finished: 1 });
      });
    }
  }

  costly.test("stops a set() that stores another value in each run", async () => {
    const change = async (keys) => await keys.set("a", (await keys.get("a")).value + 1);
    assert.equal((await interruptItself(storage, "alarm", change)).value, 11);
  });
});
