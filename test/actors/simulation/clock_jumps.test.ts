// Which threads random jumps of the wall clock reach.

import { everySeed } from "../../../src/testing.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, keyed, sqliteStorage, supervisor } from "../../../src/actor.ts";

type Watch = { measureSkew(): number };

test("random clock jumps reach other actors, but postpone no alarm of a durable key", async () => {
  const reminder = actor(async (ctx) => {
    const count = await ctx.state(0);
    ctx.onAlarm(() => count.value++);
    return { remind: () => void (count.alarm = Date.now() + 10), count: () => count.value };
  });
  const storage = sqliteStorage(":memory:");
  const reminders = keyed({ name: "reminder", start: reminder, storage, placement: "thread" });
  const start = actor(() => ({ measureSkew: () => Date.now() - performance.now() }));
  const watch = child({ id: "watch", name: "watch", start, placement: "thread" });
  let hasJumped = false;
  await everySeed(20, async (world) => {
    const key = world.registry.via(reminders, "ada");
    const skews: number[] = [];
    for (let round = 1; round <= 3; round++) {
      await key.ask.remind();
      skews.push(await world.registry.via<Watch>("watch").ask.measureSkew());
      await world.advance(90);
      assert.equal(await key.ask.count(), round);
    }
    hasJumped ||= Math.max(...skews) - Math.min(...skews) > 50;
  }, { root: supervisor({}, [reminders, watch]), faults: ["clock"] });
  assert.ok(hasJumped);
});
