import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, keyed, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

async function open(options) {
  const [fired, stopped] = [[], []];
  const start = actor((ctx, key) => {
    ctx.onTerminate(() => void stopped.push(key));
    const tick = () => void ctx.after(700, tick);
    let timer;
    return {
      use() {},
      tick,
      remind: (ms) => void (timer = ctx.after(ms, () => fired.push(key))),
      forget: () => void ctx.after(2_000, () => timer[Symbol.dispose]()),
      poll: () => void ctx.after(1_500, () => ctx.self.tell.poll()),
      async refresh() {
        await ctx.sleep(1);
        const repeat = () => void ctx.after(1_500, repeat);
        repeat();
      },
    };
  }, { interleaving: ["refresh"] });
  const users = keyed({ name: "user", start, storage: sqliteStorage(":memory:"), ...options });
  const world = await simulate({ root: supervisor({}, [users]), onCrash: false, seed: 1 });
  const ask = (key) => world.registry.via(users, key).ask;
  return {
    world,
    fired,
    stopped,
    ask,
    async use(keys) {
      for (const key of keys) await ask(key).use();
    },
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

test("maxActive stops the keys without a pending timer first", async () => {
  await using app = await open({ maxActive: 2 });
  for (let round = 0; round < 2; round++) {
    await app.ask("a").remind(5_000);
    await app.use("bcde");
    await app.world.advance(6_000);
  }
  assert.deepEqual(app.fired, ["a", "a"]);
  assert.ok(!app.stopped.includes("a"));
});

test("a key with a repeating timer is passed over only until the next tick", async () => {
  await using app = await open({ maxActive: 2 });
  await app.ask("a").tick();
  await app.use("bc");
  await app.world.advance(1_000);
  await app.use("d");
  assert.deepEqual(app.stopped, ["b", "a"]);
});

test("if all keys have timers, the least recently used key makes room", async () => {
  await using app = await open({ maxActive: 2 });
  for (const key of "abcd") await app.ask(key).remind(5_000);
  assert.deepEqual(app.stopped, ["a", "b"]);
});

test("a repeating timer does not postpone an idle stop, even after its key was passed over", async () => {
  await using app = await open({ maxActive: 2, idleTimeout: 1_000 });
  await app.ask("a").tick();
  await app.world.advance(800);
  await app.use("bc");
  await app.world.advance(300);
  assert.deepEqual(app.stopped, ["b", "a"]);
  await app.ask("d").tick();
  await app.world.advance(1_100);
  assert.deepEqual(app.stopped, ["b", "a", "c", "d"]);
});

test("a timer from a call postpones the idle stop until it has fired", async () => {
  await using app = await open({ idleTimeout: 1_000 });
  await app.ask("a").remind(5_000);
  await app.world.advance(2_000);
  await app.use("b");
  await app.world.advance(2_900);
  assert.deepEqual([app.fired, app.stopped], [[], ["b"]]);
  await app.world.advance(200);
  assert.deepEqual([app.fired, app.stopped], [["a"], ["b", "a"]]);
});

test("a key stops when the timer that has postponed its stop is disposed", async () => {
  await using app = await open({ idleTimeout: 1_000 });
  await app.ask("a").remind(60_000);
  await app.ask("a").forget();
  await app.world.advance(2_100);
  assert.deepEqual([app.fired, app.stopped], [[], ["a"]]);
});

test("a call restarts the idle time of a key that has postponed its stop", async () => {
  await using app = await open({ idleTimeout: 1_000 });
  await app.ask("a").remind(2_000);
  await app.world.advance(1_500);
  await app.use("a");
  await app.world.advance(900);
  assert.deepEqual([app.fired, app.stopped], [["a"], []]);
  await app.world.advance(200);
  assert.deepEqual(app.stopped, ["a"]);
});

test("only the first timer of a loop postpones the idle stop", async () => {
  await using app = await open({ idleTimeout: 1_000 });
  await app.ask("a").poll();
  await app.ask("b").refresh();
  await app.world.advance(1_400);
  assert.deepEqual(app.stopped, []);
  await app.world.advance(200);
  assert.deepEqual(app.stopped, ["a", "b"]);
});

test("maxActive stops a key that has postponed its stop, but other keys first", async () => {
  await using app = await open({ idleTimeout: 1_000, maxActive: 2 });
  await app.ask("a").remind(60_000);
  await app.world.advance(2_000);
  await app.use("b");
  await app.ask("c").remind(60_000);
  await app.use("d");
  assert.deepEqual(app.stopped, ["b", "a"]);
});
