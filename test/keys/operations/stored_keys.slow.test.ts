import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, keyed, refuse, sqliteStorage, storedKeys, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { simulatedStorage } from "../replicas/simulated.ts";
import { budget } from "../../support/budget.ts";

const STORAGES = { SQLite: () => sqliteStorage(":memory:"), replicas: simulatedStorage };

async function start(storage, seed = 1) {
  const starts = [];
  const gate = { isOpen: false };
  const account = actor(async (ctx, key) => {
    starts.push(key);
    const state = await ctx.state({ count: 0 });
    if (typeof state.value !== "object") throw new Error("old format");
    const log = ctx.entries("log");
    const add = () => (state.value = { ...state.value, count: state.value.count + 1 }).count;
    return {
      add,
      read: () => state.value,
      slowAdd: () => ctx.sleep(100).then(add),
      addIfOpen: () => state.value.isOpen ? add() : refuse("closed"),
      addIfAllowed: () => gate.isOpen ? add() : Promise.reject(new Error("down")),
      fill(alarm) {
        state.value = { count: "é" };
        state.alarm = alarm;
        log.set(1, "entry");
      },
    };
  });
  const children = [
    keyed({ name: "a", start: account, storage }),
    keyed({ name: "plain", start: account }),
  ];
  const world = await simulate({ root: supervisor({}, children), seed });
  return {
    world,
    starts,
    gate,
    keys: storedKeys(world.registry, "a"),
    via: (key) => world.registry.via(`a/${key}`),
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

for (const [title, open] of Object.entries(STORAGES)) {
  describe(`storedKeys() on ${title}`, () => {
    it("lists and reads keys in pages without starting their actors", async () => {
      await using service = await start(open());
      const { keys, starts } = service;
      const all = ["", "a/b", "%", "\0\\", ...Array.from({ length: 1_010 }, (_, n) => `k${n}`)];
      await Promise.all(all.map((key) => keys.set(key, key)));
      const values = [];
      for await (const key of keys) values.push((await keys.get(key)).value);
      assert.deepEqual(values.sort(), all.sort());
      assert.deepEqual(await keys.list({ prefix: "k1", after: "k1", limit: 2 }), ["k10", "k100"]);
      assert.equal(await keys.get("k"), undefined);
      assert.deepEqual(starts, []);
    });

    it("replaces the value of a running key and of a key whose init throws", async () => {
      await using service = await start(open());
      const { keys, via } = service;
      await via("x").ask.fill(8e15);
      assert.deepEqual(await keys.set("x", "old"), { count: "é" });
      await assert.rejects(via("x").ask.add(), /old format/);
      assert.equal(await keys.set("x", { count: 5 }), "old");
      assert.equal(await via("x").ask.add(), 6);
      assert.equal((await keys.get("x")).alarm, 8e15);
    });

    it("rejects invalid input without stopping the actor", async () => {
      await using service = await start(open());
      const { keys, via, starts, world } = service;
      await via("x").ask.add();
      for (
        const call of [
          () => keys.set("x", NaN),
          () => keys.set("x", "x".repeat(5 * 2 ** 20)),
          () => keys.update("x", () => {}),
          () => keys.delete(undefined),
          () => keys.discard("x", null),
          () => keys.list({ limit: 0 }),
          () => storedKeys(world.registry, "plain").list(),
        ]
      ) await assert.rejects(call, { code: "invalid_option" }, String(call));
      assert.equal(await keys.update("x", (value) => value), false);
      assert.equal(await via("x").ask.add(), 2);
      assert.deepEqual(starts, ["x"]);
    });

    it("updates a key that never stops writing, and loses no write", async () => {
      for (let seed = 1; seed <= budget(2, 5); seed++) {
        await using service = await start(open(), seed);
        const { keys, via, world } = service;
        const timer = await world.spawn(actor((ctx) => ({ wait: () => ctx.sleep(40) })));
        let count = await via("x").ask.add();
        let isUpdating = true;
        const writers = [1, 2, 3].map(async () => {
          for (; isUpdating; count++) await via("x").ask.add();
        });
        const migrate = (value) => timer.ask.wait().then(() => ({ ...value, version: 2 }));
        await Promise.all([
          keys.update("x", migrate).finally(() => isUpdating = false),
          ...writers,
        ]);
        assert.deepEqual(await via("x").ask.read(), { count, version: 2 });
      }
    });

    it("erases a key with its entries, outcomes and waiting messages", async () => {
      await using service = await start(open());
      const { keys, via, world, starts } = service;
      await via("x").with({ idempotencyKey: "once" }).ask.fill(8e15);
      await via("x").with({ delay: 60_000 }).send.add(7);
      const { bytes, collections, messages: [message] } = await keys.get("x");
      assert.deepEqual([bytes, collections], [14, [{ name: "log", entries: 1 }]]);
      assert.deepEqual([message.status, message.method, message.args], ["delayed", "add", [7]]);
      await Promise.all(Array.from({ length: 100 }, () => via("x").send.slowAdd()));
      await world.advance(350);
      assert.equal(await keys.delete("x"), true);
      await world.advance(120_000);
      assert.deepEqual([await keys.list(), starts], [[], ["x"]]);
      assert.equal(await keys.delete("x"), false);
    });

    it("runs a failing message at once after a repair, even if the key is still busy", async () => {
      await using service = await start(open());
      const { keys, via, world } = service;
      await keys.set("x", "old");
      await via("x").send.add();
      await world.advance(70_000);
      await Promise.all([keys.set("x", { count: 0 }), keys.discard("x", 999)]);
      await world.advance(3_000);
      assert.equal((await via("x").ask.read()).count, 1);
    });

    it("retries a message that waits for its next attempt", async () => {
      for (const options of [{}, { delay: 1_000 }]) {
        await using service = await start(open());
        const { keys, via, world, gate } = service;
        await via("x").with(options).send.addIfAllowed();
        await via("x").with({ delay: 600_000 }).send.add();
        await world.advance(70_000);
        const [failing, untried] = (await keys.get("x")).messages;
        gate.isOpen = true;
        assert.equal(await keys.retry("x", untried.id), 0);
        assert.equal(await keys.retry("x", failing.id), 1);
        await world.advance(3_000);
        assert.equal((await via("x").ask.read()).count, 1);
      }
    });

    it("retries or discards one failed message or all of them", async () => {
      await using service = await start(open());
      const { keys, via, world } = service;
      await Promise.all(Array.from({ length: 300 }, () => via("x").send.addIfOpen()));
      await world.advance(30_000);
      const { messageCounts, messages: [, { id, error }] } = await keys.get("x");
      assert.equal(messageCounts.failed, 300);
      assert.match(error, /closed/);
      assert.match(await keys.getLatestError("x"), /closed/);
      assert.equal(await keys.getLatestError("other"), undefined);
      assert.equal(await keys.discard("other", id), 0);
      assert.deepEqual([await keys.discard("x", id), await keys.discard("x", id)], [1, 0]);
      await keys.set("x", { count: 0, isOpen: true });
      assert.equal(await keys.retry("x"), 299);
      await world.advance(3_000);
      assert.equal((await via("x").ask.read()).count, 299);
    });
  });
}
