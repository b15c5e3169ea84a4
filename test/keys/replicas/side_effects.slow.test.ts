// Trouble in one place must not repeat, revive or reject work in another.

import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryRows } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import { notOwnerError } from "../../../src/keys/replicas/term.ts";
import { actor, keyed, sqliteStorage, storedKeys, supervisor } from "../../../src/mod.ts";
import { constant, simulate } from "../../../src/testing.ts";
import { storageWith } from "../keeper/fake_storage.ts";
import { openInboxes } from "../keeper/inbox.ts";
import { counter, simulateCounters, simulatedStorage, TTL } from "./simulated.ts";

const range = (length) => Array.from({ length }, (_, n) => n);
const outcomeOf = (call) => call.then(() => "ok", ({ code }) => code);

test("update() is not applied twice if the lease ends before its commit is confirmed", async (t) => {
  await using app = await simulateCounters();
  await app.via("k").ask.add();
  const owner = await app.ownerOf("k");
  const { save } = MemoryRows.prototype;
  t.mock.method(MemoryRows.prototype, "save", function (...args) {
    app.world.faults.partition([[owner], ["c.database"]]).after(2 * TTL);
    return save.apply(this, args);
  }, { times: 1 });
  const keys = storedKeys(app.world.registry, owner);
  const outcome = await outcomeOf(keys.update("k", ({ count }) => ({ count: 100 * count })));
  await app.world.advance(2 * TTL);
  assert.deepEqual([outcome, await app.via("k").ask.read()], ["owner_lost", 100]);
});

test("sends from outside a key wait for the next lease, and keep their order", async () => {
  await using app = await openInboxes(simulatedStorage());
  app.world.faults.partition([["inbox.1"], ["inbox.database"]]).after(1.2 * TTL);
  const sends = [];
  for (const n of range(16)) {
    sends.push(outcomeOf(app.via("a", "inbox.1").with({ timeout: 3 * TTL }).send.add(n)));
    await app.world.advance(TTL / 10);
  }
  assert.deepEqual(await Promise.all(sends), ["owner_lost", ...new Array(15).fill("ok")]);
  assert.deepEqual(await app.readAfter(TTL, "a"), range(16).slice(1));
});

test("a child stays reachable after get() has failed for lack of a lease", async () => {
  const storage = storageWith(() => ({ describe: () => Promise.reject(notOwnerError()) }));
  await using app = await openInboxes(storage);
  assert.equal(await outcomeOf(storedKeys(app.world.registry, "inbox").get("a")), "store_failed");
  await app.via("a").ask.read();
});

test("a deleted key is not started by its late alarm", async () => {
  const start = actor(async (ctx) => {
    const state = await ctx.state(0);
    state.value += 1;
    state.alarm ??= ctx.clock.wall() + 1_000;
    ctx.onAlarm(() => ctx.sleep(2_000));
    return { open() {} };
  });
  const users = keyed({ name: "user", start, storage: sqliteStorage("unused.db"), maxActive: 4 });
  await using world = await simulate({ seed: 1, root: supervisor({}, [users]) });
  for (const key of "abcd") await world.registry.via(users, key).ask.open();
  await world.advance(2_000);
  const keys = storedKeys(world.registry, users);
  for (const key of "bc") await keys.delete(key);
  await world.advance(10_000);
  assert.deepEqual([await keys.list(), (await keys.get("d")).alarm], [["a", "d"], null]);
});

const SHARED_QUEUES = {
  storage: () => storageWith((ctx) => ({ save: () => ctx.sleep(60) })),
  replica: () => simulatedStorage(1),
};

for (const [title, storage] of Object.entries(SHARED_QUEUES)) {
  test(`the timeouts of a hanging key do not shed a burst to the same ${title}`, async () => {
    const root = supervisor({}, [keyed({ name: "c", start: counter, storage: storage() })]);
    await using world = await simulate({ seed: 1, root });
    const via = (key) => world.registry.via(`c/${key}`);
    if (title === "replica") world.world.link("main", "c.1", { latency: constant(30) });
    const calls = [];
    for (const n of range(140)) {
      void outcomeOf(via("hanging").ask.slowAdd(60_000));
      calls.push(outcomeOf(via(n % 4).ask.add()));
      await world.advance(50);
    }
    for (const n of range(200)) {
      calls.push(outcomeOf(via(n).ask.add()));
      if (n % 50 === 0) await world.advance(5);
    }
    assert.deepEqual([...new Set(await Promise.all(calls))], ["ok"]);
  });
}

test("a storage that is the cause of timeouts sheds its surplus", async () => {
  let last = Promise.resolve();
  const storage = storageWith((ctx) => ({ save: () => last = last.then(() => ctx.sleep(150)) }));
  await using app = await openInboxes(storage);
  const calls = [];
  for (const n of range(600)) {
    calls.push(outcomeOf(app.via(n).ask.add(n)));
    await app.world.advance(50);
  }
  const latest = new Set(await Promise.all(calls.slice(-50)));
  assert.deepEqual([...latest].sort(), ["ok", "overloaded"]);
});
