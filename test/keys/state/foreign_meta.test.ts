// A limiter or an emitter that keys share runs one key's code in another key's async context.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, keyed, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

const CALLS = {
  "an ask": (ctx, key) => ctx.registry.via("audit").ask.record(key),
  "a tell": (ctx, key) => ctx.registry.via("audit").tell.record(key),
  "a published message": (ctx, key) => ctx.registry.publish("auditors", "record", key),
  "a call in ctx.transaction()": (ctx, key) =>
    ctx.transaction(() => ctx.registry.via("audit").tell.record(key)),
};

for (const scope of ["job", "transaction", "interleaving"]) {
  for (const [title, call] of Object.entries(CALLS)) {
    test(`${title} inherits meta only from its own key's ${scope} code`, async () => {
      const seen = {};
      const audit = actor(async (ctx) => {
        await ctx.registry.join("auditors", ctx.self);
        return { record: (key) => void (seen[key] = ctx.request.meta.user) };
      });
      const listeners = [];
      // A key's tells and publications throw in another key's async context.
      const emit = async () =>
        void await Promise.allSettled(listeners.map(async (listener) => await listener()));
      const start = actor(async (ctx, key) => {
        const state = await ctx.state(0);
        const job = ctx.job("emit", { run: emit });
        return {
          listen: () => void listeners.push(() => call(ctx, key)),
          job: () => job.start(null),
          interleaving: emit,
          async transaction() {
            await emit();
            state.value++;
          },
        };
      }, { interleaving: ["interleaving"] });
      const users = keyed({ name: "user", start, storage: sqliteStorage(":memory:") });
      const root = supervisor({}, [child({ id: "audit", name: "audit", start: audit }), users]);
      await using world = await simulate({ seed: 1, root, onCrash: false });
      for (const key of ["a", "b"]) await world.registry.via(users, key).ask.listen();
      await world.registry.via(users, "a").with({ meta: { user: "a" } }).ask[scope]();
      await world.advance(1_000);
      assert.deepEqual([seen.a, seen.b], ["a", undefined]);
    });
  }
}
