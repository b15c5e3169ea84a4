import assert from "node:assert/strict";
import { test } from "node:test";
import { actor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";

/** Calls `method` once for each user, and returns the `meta` with which each `record()` arrived. */
async function trace(users, method) {
  const seen = {};
  const start = actor((ctx) => ({
    run: (user) => method(ctx, user),
    async recordLater(label) {
      await ctx.sleep(1);
      ctx.self.tell.record(label);
    },
    record: (label) => void (seen[label] = ctx.request.meta.user),
  }), { interleaving: ["run", "recordLater"] });
  await using world = await simulate({ seed: 1 });
  const ref = await world.spawn(start);
  for (const user of users) ref.with({ meta: { user } }).tell.run(user);
  await world.advance(1_000);
  return seen;
}

test("interleaving methods pass on their own meta after an await", async () => {
  const seen = await trace(["ada", "bob"], async (ctx, user) => {
    await ctx.sleep(10);
    await ctx.self.ask.recordLater(user);
  });
  assert.deepEqual(seen, { ada: "ada", bob: "bob" });
});

test("a platform timer that outlives an interleaving method does not keep its meta", async () => {
  const seen = await trace(["ada", "bob"], (ctx, user) => {
    setTimeout(() => ctx.self.tell.record(user), 100);
    if (user === "ada") return ctx.sleep(10);
  });
  assert.deepEqual(seen, { ada: undefined, bob: undefined });
});

test("callbacks and background calls do not inherit an interleaving method's meta", async () => {
  const seen = await trace(["ada"], async (ctx) => {
    ctx.after(1, () => ctx.self.tell.record("callback"));
    ctx.self.with({ background: true }).tell.recordLater("background");
    await ctx.sleep(100);
  });
  assert.deepEqual(seen, { callback: undefined, background: undefined });
});
