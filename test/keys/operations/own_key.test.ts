// A key whose own work changes that key through storedKeys(), directly or through another actor.

import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { describe, it } from "node:test";
import {
  actor,
  child,
  createSystem,
  keyed,
  sqliteStorage,
  storedKeys,
  supervisor,
} from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { STORAGES } from "../keeper/inbox.ts";

const increment = (registry) => storedKeys(registry, "user").update("a", (value) => value + 1);

/** Lets a key with the value 1 call `work` from `caller`, and lets two minutes pass. */
async function runWork(storage, caller, work) {
  const errors = [];
  let runs = 0;
  const start = actor(async (ctx) => {
    const state = await ctx.state(0);
    const run = () => {
      runs++;
      return work(ctx, world.registry);
    };
    const job = ctx.job("job", { run, maxAttempts: 3 });
    const finishing = ctx.job("finishing", { run() {}, done: run, maxAttempts: 3 });
    ctx.onAlarm(run);
    return {
      create: () => state.value = 1,
      method: run,
      job: () => job.start(null),
      done: () => finishing.start(null),
      alarm: () => state.alarm = ctx.clock.wall() + 100,
      message: () => ctx.registry.via("user/a").send.method(),
    };
  });
  const admin = actor((ctx) => ({ increment: () => increment(ctx.registry) }));
  const root = supervisor({ intensity: 100 }, [
    child({ id: "admin", name: "admin", start: admin }),
    keyed({ name: "user", start, storage: storage(), maxAttempts: 3 }),
  ]);
  await using world = await simulate({ seed: 1, root, onCrash: false });
  for (const kind of ["job.failed", "message.failed", "alarm.failed"]) {
    world.system.on(kind, ({ data }) => errors.push(data.error));
  }
  const { ask } = world.registry.via("user/a").with({ timeout: 60_000 });
  await ask.create();
  await ask[caller]().catch((error) => errors.push(error));
  await world.advance(120_000);
  const { value } = await storedKeys(world.registry, "user").get("a") ?? {};
  return { value, runs, errors: errors.join() };
}

for (const [where, storage] of Object.entries(STORAGES)) {
  describe(`a key on ${where}`, () => {
    for (const caller of ["method", "job", "alarm", "message"]) {
      costly.test(`cannot update itself from its ${caller}, even without awaiting that`, async () => {
        const { value, errors } = await runWork(storage, caller, (ctx) => {
          void increment(ctx.registry);
        });
        assert.equal(value, 1);
        assert.match(errors, /cannot call storedKeys\(\)\.update\(\) on itself.*state\.value/);
      });

      costly.test(`can delete itself from its ${caller}`, async () => {
        const remove = (ctx) => void storedKeys(ctx.registry, "user").delete("a");
        const outcome = await runWork(storage, caller, remove);
        assert.deepEqual(outcome, { value: undefined, runs: 1, errors: "" });
      });
    }
  });
}

describe("a key's update of itself", () => {
  const limit = AsyncResource.bind((task) => task());
  const routes = {
    "through the system's registry": (_ctx, registry) => increment(registry),
    "in a limiter's context": (ctx) => limit(() => increment(ctx.registry)),
  };
  for (const [title, work] of Object.entries(routes)) {
    it(`throws ${title}`, async () => {
      const { value, errors } = await runWork(() => sqliteStorage(":memory:"), "job", work);
      assert.equal(value, 1);
      assert.match(errors, /on itself/);
    });
  }
});

describe("work that updates its key through another actor", () => {
  const askAdmin = (ctx) => ctx.registry.via("admin").with({ timeout: 30_000 }).ask.increment();
  const run = (caller, work) => runWork(() => sqliteStorage(":memory:"), caller, work);

  it("fails after maxAttempts if it is a job", async () => {
    const { runs, errors } = await run("job", askAdmin);
    assert.equal(runs, 3);
    assert.match(errors, /storedKeys\(\) keep interrupting/);
  });

  it("fails after maxAttempts if it is a job's done", async () => {
    const { value, errors } = await run("done", askAdmin);
    assert.equal(value, 4);
    assert.match(errors, /deadlock/i);
  });

  for (const caller of ["alarm", "message"]) {
    it(`updates it only once, and reports a deadlock, if it is the key's ${caller}`, async () => {
      const { value, errors } = await run(caller, askAdmin);
      assert.equal(value, 2);
      assert.match(errors, /deadlock/i);
    });
  }

  it("fails if it is a message whose cycle is invisible", async () => {
    const { runs, errors } = await run("message", (_ctx, registry) => {
      return registry.via("admin").with({ timeout: 30_000 }).ask.increment();
    });
    assert.equal(runs, 4);
    assert.match(errors, /storedKeys\(\) keep interrupting/);
  });
});

costly.test("a key can write the key of the same name in another system", async () => {
  const start = actor(async (ctx) => {
    const email = await ctx.state("");
    return {
      register: () => email.value = "ada@example.org",
      copy: () => storedKeys(staging.registry, "user").set("ada", "hidden"),
    };
  });
  const open = () => {
    const users = keyed({ name: "user", start, storage: sqliteStorage(":memory:") });
    return createSystem({ root: supervisor({}, [users]) });
  };
  await using production = await open();
  await using staging = await open();
  const { ask } = production.registry.via("user/ada");
  await ask.register();
  await ask.copy();
  const read = async ({ registry }) => (await storedKeys(registry, "user").get("ada")).value;
  assert.deepEqual([await read(production), await read(staging)], ["ada@example.org", "hidden"]);
});
