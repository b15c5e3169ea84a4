// The keeper's pending work for a deleted key must not start that key again.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, keyed, sqliteStorage, storedKeys, supervisor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";

const WORK = {
  running: (ctx) => ctx.sleep(60_000),
  failing: () => Promise.reject(new Error("planted")),
};

for (const kind of ["job", "alarm", "message", "delayedMessage"]) {
  for (const [phase, work] of Object.entries(WORK)) {
    test(`a key that is deleted with a ${phase} ${kind} stays deleted`, async () => {
      const start = actor(async (ctx, key) => {
        const starts = await ctx.state(0);
        starts.value++;
        const run = () => work(ctx);
        const job = ctx.job("job", { run });
        const self = ctx.registry.via(users, key);
        ctx.onAlarm(run);
        return {
          run,
          job: () => job.start(null),
          alarm: () => starts.alarm = ctx.clock.wall() + 100,
          message: () => self.send.run(),
          delayedMessage: () => self.with({ delay: 100 }).send.run(),
        };
      });
      const users = keyed({ name: "user", start, storage: sqliteStorage(":memory:") });
      await using world = await simulate({
        seed: 1,
        root: supervisor({}, [users]),
        onCrash: false,
      });
      const stored = storedKeys(world.registry, users);
      await world.registry.via(users, "ada").ask[kind]();
      await world.advance(2_000);
      await stored.delete("ada");
      await world.advance(120_000);
      assert.deepEqual(await stored.list(), []);
    });
  }
}
