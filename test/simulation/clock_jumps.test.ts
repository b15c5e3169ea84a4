// Which systems random jumps of the wall clock reach.

import { everySeed } from "../../src/testing.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, keyed, sqliteStorage, supervisor } from "../../src/actor.ts";
import { postgresLeases, singleton } from "../../src/mod.ts";
import { costly } from "../support/costly.ts";

const start = actor(() => ({ now: () => Date.now() }));
const watch = child({ id: "watch", name: "watch", start, placement: "thread" });
const faults = ["clock", "pause"] as const;

costly.test("a random jump of another thread's clock postpones no alarm of a durable key", async () => {
  const reminder = actor(async (ctx) => {
    const count = await ctx.state(0);
    ctx.onAlarm(() => count.value++);
    return { remindAt: (time) => void (count.alarm = time), count: () => count.value };
  });
  const storage = sqliteStorage(":memory:");
  const reminders = keyed({ name: "reminder", start: reminder, storage });
  await everySeed(costly.rounds(20), async (world) => {
    const key = world.registry.via(reminders, "ada");
    for (let round = 1; round <= 3; round++) {
      await key.ask.remindAt(await world.registry.via("watch").ask.now() + 10);
      await world.advance(90);
      assert.equal(await key.ask.count(), round);
    }
  }, { root: supervisor({}, [reminders, watch]), faults });
});

test("a wall clock jumps in a system without durable keys", async () => {
  const search = everySeed(20, async (world) => {
    for (let round = 1; round <= 3; round++) {
      const before = Date.now();
      const time = await world.registry.via("watch").ask.now();
      assert.ok(before <= time && time <= Date.now(), "the clock has jumped");
      await world.advance(90);
    }
  }, { root: supervisor({}, [watch]), faults });
  await assert.rejects(search, /the clock has jumped/);
});

costly.test("no random jump reaches the store of a singleton, whose clock decides the epochs", async () => {
  const lease = postgresLeases({ query: () => Promise.reject(new Error("never called")) });
  const root = supervisor({}, [singleton({ name: "cron", start, lease, ttl: 300 })]);
  const jumped = new Set<string>();
  await everySeed(10, async (world) => {
    for (let round = 1; round <= 10; round++) {
      await world.advance(50);
      for (const { verb, actors } of world.faults.active()) jumped.add(`${verb} ${actors}`);
    }
  }, { root, faults: ["clock"] });
  assert.deepEqual([...jumped].sort(), ["clock cron/a", "clock cron/b", "clock cron/c"]);
});
