import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, keyed, sqliteStorage, supervisor } from "../../src/mod.ts";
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
  const ref = await world.spawn(start, undefined, { name: "recorder" });
  for (const user of users) ref.with({ meta: { user } }).tell.run(user);
  await world.advance(1_000);
  return seen;
}

test("an interleaving method passes its meta on only before its first await", async () => {
  const seen = await trace(["ada", "bob"], async (ctx, user) => {
    ctx.self.tell.record(`${user} before`);
    await ctx.sleep(10);
    ctx.self.tell.record(`${user} after`);
  });
  assert.deepEqual(seen, {
    "ada before": "ada",
    "bob before": "bob",
    "ada after": undefined,
    "bob after": undefined,
  });
});

test("with({ meta }) passes an interleaving method's meta on after an await", async () => {
  const seen = await trace(["ada", "bob"], async (ctx, user) => {
    const { meta } = ctx.request;
    await ctx.sleep(10);
    await ctx.self.with({ meta }).ask.record(user);
  });
  assert.deepEqual(seen, { ada: "ada", bob: "bob" });
});

test("an ask that waits for a name's lookup keeps the meta of its caller", async () => {
  const seen = await trace(["ada", "bob"], (ctx, user) => {
    return ctx.registry.via("recorder").ask.record(user);
  });
  assert.deepEqual(seen, { ada: "ada", bob: "bob" });
});

test("the calls of a batch timer do not carry the meta of the request that started it", async () => {
  const waiting = [];
  const seen = await trace(["ada", "bob"], (ctx, user) => {
    if (waiting.length === 0) setTimeout(() => waiting.forEach((flush) => flush()), 20);
    return new Promise((resolve) => waiting.push(() => resolve(ctx.self.ask.record(user))));
  });
  assert.deepEqual(seen, { ada: undefined, bob: undefined });
});

for (const isDurable of [false, true]) {
  for (const first of ["interleaving", "ordinary"]) {
    for (const second of ["interleaving", "generator"]) {
      const owner = isDurable ? "a durable key" : "an actor";
      test(`in ${owner}, ${second} code gets no meta from an ${first} method`, async () => {
        const seen = [];
        const audit = actor((ctx) => ({ record: () => void seen.push(ctx.request.meta.user) }));
        const start = actor((ctx) => {
          let task;
          const wait = () =>
            new Promise((resolve) => {
              task = () => resolve(ctx.registry.via("audit").ask.record());
            });
          // Like a limiter, runs the waiting task in the async context of another request.
          async function runTask() {
            await ctx.sleep(10);
            task();
            await ctx.sleep(10);
          }
          return {
            interleaving: (waits) => waits ? wait() : runTask(),
            ordinary: runTask,
            async *generator() {
              yield await wait();
            },
          };
        }, { interleaving: ["interleaving"] });
        const users = isDurable
          ? keyed({ name: "user", start, storage: sqliteStorage(":memory:") })
          : child({ id: "user", name: "user", start });
        const root = supervisor({}, [child({ id: "audit", name: "audit", start: audit }), users]);
        await using world = await simulate({ seed: 1, root });
        const ref = isDurable ? world.registry.via(users, "1") : world.registry.via("user");
        const waiting = ref.with({ meta: { user: "bob" } }).ask[second](true)
          .then((stream) => stream?.next());
        await world.advance(100);
        await ref.with({ meta: { user: "ada" } }).ask[first](false);
        await waiting;
        assert.deepEqual(seen, [undefined]);
      });
    }
  }
}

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
