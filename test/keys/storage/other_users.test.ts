import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { actor, keyed, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { simulatedStorage } from "../replicas/simulated.ts";

const currentUser = new AsyncLocalStorage();
const USERS = Array.from({ length: 24 }, (_, n) => `user ${n}`);
const STORAGES = {
  SQLite: () => sqliteStorage(":memory:"),
  "one replica": () => simulatedStorage(1),
};

for (const [name, createStorage] of Object.entries(STORAGES)) {
  test(`on ${name}, work has its own user's context and meta, or none`, async () => {
    const seen = new Map();
    const note = (place, user, found) => {
      let verdict = found === user ? "own" : "another user's";
      if (found === undefined) verdict = "none";
      seen.set(place, new Set(seen.get(place)).add(verdict));
    };
    const start = actor(async (ctx) => {
      const state = await ctx.state(0);
      const audit = ctx.registry.via("room/audit");
      const noteContext = (place, user) => note(`${place}: context`, user, currentUser.getStore());
      const callLater = async (place, user) => {
        await ctx.sleep(5 + ctx.random.below(20));
        noteContext(place, user);
        note(`${place}: request`, user, ctx.request?.meta.user);
        await audit.ask.record(`${place}: ask`, user);
        await ctx.transaction(() => audit.send.record(`${place}: transaction`, user));
      };
      const job = ctx.job("job", {
        run: (user) => callLater("job", user),
        done: (_result, user) => noteContext("done", user),
        concurrency: 10,
      });
      noteContext("init", "");
      ctx.onAlarm(() => noteContext("alarm", ""));
      return {
        async post(user) {
          job.start(user);
          state.alarm = ctx.clock.wall();
          void ctx.sleep(30).then(() => audit.tell.record("outliving promise: tell", user));
          await ctx.sleep(20);
          noteContext("method", user);
          audit.tell.record("method: tell", user);
        },
        browse: (user) => callLater("interleaving", user),
        sent: (user) => noteContext("sent", user),
        record: (place, user) => note(place, user, ctx.request.meta.user),
      };
    }, { interleaving: ["browse"] });
    const rooms = keyed({ name: "room", start, storage: createStorage(), idleTimeout: 50 });
    await using world = await simulate({ root: supervisor({}, [rooms]), seed: 1 });
    await Promise.all(USERS.map((user, n) =>
      currentUser.run(user, async () => {
        const room = world.registry.via(rooms, `${n % 3}`).with({
          meta: { user },
          timeout: 60_000,
        });
        await Promise.all([room.send.sent(user), room.ask.post(user), room.ask.browse(user)]);
        await room.ask.browse(user);
      })
    ));
    await world.advance(10_000);
    const listPlaces = (verdict) =>
      [...seen.keys()].filter((place) => seen.get(place).has(verdict));
    assert.deepEqual(listPlaces("another user's"), []);
    if (name !== "SQLite") return; // a simulated replica has its own thread
    assert.deepEqual(listPlaces("none").sort(), [
      "alarm: context",
      "done: context",
      "init: context",
      "interleaving: ask",
      "job: context",
      "outliving promise: tell",
      "sent: context",
    ]);
    assert.equal(listPlaces("own").length, 8);
  });
}

test("a transaction that outlives an interleaving method can ask that method's caller", async () => {
  const replies = [];
  const start = actor((ctx) => {
    const { ask: caller } = ctx.registry.via("room/caller");
    return {
      call: () => ctx.registry.via("room/callee").ask.begin(),
      begin() {
        ctx.sleep(100).then(() => ctx.transaction(() => caller.whoami())).catch(String)
          .then((reply) => replies.push(reply));
      },
      whoami: () => ctx.request.meta.user,
    };
  }, { interleaving: ["begin"] });
  const rooms = keyed({ name: "room", start, storage: STORAGES.SQLite() });
  await using world = await simulate({ root: supervisor({}, [rooms]), seed: 1 });
  await world.registry.via(rooms, "caller").with({ meta: { user: "ada" } }).ask.call();
  await world.advance(1_000);
  assert.deepEqual(replies, ["ada"]);
});

test("an ordinary actor passes the meta of its running method to no other code", async () => {
  const seen = [];
  const start = actor((ctx) => ({
    async browse() {
      await ctx.sleep(10);
      seen.push(ctx.request?.meta.user);
      ctx.self.tell.record("browse");
    },
    async block() {
      await ctx.sleep(100);
      ctx.self.tell.record("block");
    },
    record: (method) => void seen.push(`${method} ${ctx.request.meta.user}`),
  }), { interleaving: ["browse"] });
  await using world = await simulate({ seed: 1 });
  const ref = await world.system.spawn(start);
  ref.with({ meta: { user: "ada" } }).tell.browse();
  ref.with({ meta: { user: "bob" } }).tell.block();
  await world.advance(1_000);
  assert.deepEqual(seen, [undefined, "browse undefined", "block bob"]);
});
