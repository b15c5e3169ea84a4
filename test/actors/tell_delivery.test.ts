// A tell to a running or restarting actor arrives, or its sender gets an error.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, keyed, supervisor } from "../../src/actor.ts";
import { CrashReports } from "../../src/actors/runtime/core/events/crash_reports.ts";
import { simulate } from "../../src/testing.ts";
import { costly } from "../support/costly.ts";

const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);

/** Starts the supervised actor "orders", whose method `take` crashes for `"bad"`. */
async function start(options = {}, seed = 1) {
  const [handled, deadLetters, reports] = [[], [], []];
  const orders = actor((ctx, cleanupMs = 0) => {
    ctx.onTerminate(() => new Promise((resolve) => ctx.clock.setTimeout(resolve, cleanupMs)));
    return {
      take(order) {
        if (order === "bad") throw new Error("a bad order");
        handled.push(order);
      },
      async work(ms) {
        await ctx.sleep(ms);
      },
      repeat() {
        ctx.registry.via("orders").tell.take("own");
        throw new Error("a bug");
      },
    };
  });
  const reporter = new CrashReports((report) => reports.push(report));
  const world = await simulate({
    seed,
    root: supervisor({}, [child({ id: "orders", name: "orders", start: orders, ...options })]),
    threads: { shared: { size: 1 } },
    onEvent(event) {
      reporter.handleEvent(event);
      if (event.kind === "deadletter") deadLetters.push(event.data.why);
    },
  });
  const { ask, tell } = world.registry.via("orders");
  return { world, ask, tell, handled, deadLetters, reports, [Symbol.asyncDispose]: world.close };
}

for (const placement of ["local", "thread", { pool: "shared" }]) {
  describe(`tells by name to an actor with the placement ${JSON.stringify(placement)}`, () => {
    it("go to the successor, in order with the asks", async () => {
      for (const seed of [1, 2, 3]) {
        await using t = await start({ placement, args: 50 }, seed);
        await t.ask.take(0);
        t.tell.work(100);
        t.tell.take("bad");
        const send = (order) => order % 3 === 0 ? t.ask.take(order) : t.tell.take(order);
        const replies = range(1, 10).map(send);
        // These arrive during the cleanup.
        await t.world.advance(120);
        await Promise.all([...replies, ...range(10, 20).map(send), t.ask.take(20)]);
        assert.deepEqual([t.handled, t.deadLetters], [range(0, 21), []]);
      }
    });

    it("go to the successor if backpressure has held them", async () => {
      await using t = await start({ placement, args: 50 });
      await t.ask.take(0);
      t.tell.work(100);
      t.tell.take("bad");
      for (const order of range(1, 5_000)) t.tell.take(order);
      await t.world.advance(5_000);
      assert.deepEqual(t.handled, range(0, 5_000));
    });

    it("become dead letters if the actor has no successor", async () => {
      await using t = await start({ placement, restart: "temporary" });
      await t.ask.take(0);
      t.tell.work(100);
      for (const order of ["bad", 1, 2]) t.tell.take(order);
      await t.world.advance(2_000);
      assert.deepEqual([t.handled, t.deadLetters], [[0], ["stopped", "stopped"]]);
    });
  });
}

it("a successor inherits neither tells through a ref nor the actor's tells to itself", async () => {
  await using t = await start();
  await t.ask.take(0);
  const ref = await t.world.registry.waitFor("orders");
  t.tell.repeat();
  ref.tell.take(1);
  await t.world.advance(1_000);
  assert.deepEqual([t.handled, t.deadLetters.length], [[0], 2]);
});

it("more tells than asks can wait for a restart", async () => {
  await using t = await start({ backoff: { min: 1_000, max: 1_000 } });
  await t.ask.take("bad").catch(() => {});
  for (const order of range(0, 1_500)) {
    t.tell.take(order);
    if (order % 100 === 0) await t.world.advance(10);
  }
  await t.world.advance(5_000);
  assert.deepEqual(t.handled, range(0, 1_500));
});

costly.test("tell throws if too many tells wait for a restart, and the others arrive", async () => {
  await using t = await start({ backoff: { min: 1_000, max: 1_000 } });
  await t.ask.take("bad").catch(() => {});
  await t.world.advance(10);
  const mebibyte = "x".repeat(2 ** 20);
  for (const order of range(0, 256)) t.tell.take(order, mebibyte);
  await t.world.advance(10);
  assert.throws(() => t.tell.take(256), { code: "stash_full" });
  await t.world.advance(5_000);
  assert.deepEqual(t.handled, range(0, 256));
});

costly.test("tell throws if its thread holds too many tells, and the others arrive", async () => {
  await using t = await start({ placement: "thread" });
  await t.ask.take(0);
  const mebibyte = "x".repeat(2 ** 20);
  let told = 1;
  assert.throws(() => {
    for (; told < 1_000; told++) t.tell.take(told, mebibyte);
  }, { code: "mailbox_full", message: /ref\.ready\(\)/ });
  await t.world.advance(5_000);
  assert.deepEqual([t.handled, t.deadLetters], [range(0, told), []]);
});

it("a first tell waits for a registry that is down for longer than its timeout", async () => {
  await using t = await start();
  await t.world.system.stopRegistry();
  t.tell.take(1);
  await t.world.advance(12_000);
  await t.world.system.startRegistry();
  await t.world.advance(6_000);
  assert.deepEqual([t.handled, t.deadLetters], [[1], []]);
});

it("a first tell arrives if its lookup takes longer than the registry's timeout", async () => {
  await using t = await start();
  const worker = actor((ctx) => ({ run: () => ctx.registry.via("orders").tell.take(1) }));
  const ref = await t.world.system.spawn(worker, undefined, { placement: "thread" });
  t.world.world.hang("troupe.registry");
  await ref.ask.run();
  await t.world.advance(6_000);
  t.world.world.resume("troupe.registry");
  await t.world.advance(6_000);
  assert.deepEqual([t.handled, t.deadLetters], [[1], []]);
});

it("a tell to a missing method is reported once", async () => {
  await using t = await start();
  t.tell.taek(1);
  t.tell.taek(2);
  await t.ask.take(3);
  assert.equal(t.reports.length, 1);
  assert.match(t.reports[0], /has no method "taek"/);
});

it("a tell to a key does not overtake an ask while all keys restart", async () => {
  const calls = [];
  const item = actor((ctx) => {
    ctx.onTerminate(() => new Promise((resolve) => ctx.clock.setTimeout(resolve, 100)));
    return { note: (call) => void calls.push(call) };
  });
  const root = supervisor({ strategy: "rest_for_one" }, [
    child({ id: "sibling", name: "sibling", start: actor(() => ({})) }),
    keyed({ name: "item", start: item }),
  ]);
  await using world = await simulate({ seed: 1, root });
  const { ask, tell } = world.registry.via("item/1");
  await ask.note("first");
  await world.system.kill(await world.registry.waitFor("sibling"));
  await world.advance(50);
  const reply = ask.note("ask");
  tell.note("tell");
  await reply;
  await world.advance(1_000);
  assert.deepEqual(calls, ["first", "ask", "tell"]);
});

for (const placement of ["local", "thread", { pool: "shared" }]) {
  const where = placement.pool ?? placement;

  it(`a burst that overflows a mailbox with stop crashes only one actor (${where})`, async () => {
    await using t = await start({ placement, mailbox: { capacity: 10, overflow: "stop" } });
    await t.ask.take("before");
    t.tell.work(100);
    for (const order of range(0, 1_000)) t.tell.take(order);
    await t.world.advance(3_000);
    await t.ask.take("after");
    assert.deepEqual(t.handled, ["before", "after"]);
  });

  it(`a child handles the tells of a parent that stops (${where})`, async () => {
    for (const isByName of [false, true]) {
      const lines = [];
      const writer = actor((ctx) => {
        ctx.onTerminate(() => void lines.push("closed"));
        return { write: (line) => void lines.push(line) };
      });
      const session = actor((ctx) => ({
        async run() {
          const ref = await ctx.spawn(writer, undefined, { name: "writer", placement });
          const { tell } = isByName ? ctx.registry.via("writer") : ref;
          for (const line of range(0, 300)) tell.write(line);
          ctx.stop();
        },
      }));
      await using t = await start();
      (await t.world.spawn(session)).tell.run();
      await t.world.advance(3_000);
      assert.deepEqual(lines, [...range(0, 300), "closed"]);
    }
  });
}

it("a child's long queue does not cost it its cleanup", async () => {
  let isClosed = false;
  const writer = actor((ctx) => {
    ctx.onTerminate(() => void (isClosed = true));
    return { write: () => new Promise((resolve) => ctx.clock.setTimeout(resolve, 100)) };
  });
  const session = actor(async (ctx) => {
    const { tell } = await ctx.spawn(writer);
    for (const _ of range(0, 300)) tell.write();
    return {};
  });
  await using t = await start();
  await t.world.system.stop(await t.world.spawn(session));
  assert.ok(isClosed);
});

it("a shutdown counts the tells of a thread's actor whose turn never comes", async () => {
  await using t = await start({ placement: "thread" });
  const stuck = actor((ctx) => {
    ctx.onTerminate(() => new Promise(() => {}));
    return {};
  });
  await t.world.spawn(stuck);
  await t.ask.take(0);
  t.tell.work(60_000);
  for (const order of range(0, 3)) t.tell.take(order);
  await t.world.advance(10);
  await assert.rejects(t.world.system.shutdown(), { code: "tells_dropped", count: 3 });
});
