// A key that moves its data out of `ctx.store()` must not lose the only copy.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, keyed, sqliteStorage, supervisor } from "../../../src/actor.ts";
import { MemoryRows } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import { everyCrash, simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { storageWith } from "../keeper/fake_storage.ts";

const cart = actor(async (ctx) => {
  const state = await ctx.state(null);
  const old = await ctx.store("/data/cart.json", null);
  const copy = () => state.value ??= old.value;
  return {
    fill: () => old.set("tea"),
    read: () => [old.value, state.value],
    copy,
    fillAtExit() {
      ctx.onAlarm(() => {});
      ctx.onTerminate(() => old.set("tea"));
      return state.set(null, { alarm: ctx.clock.wall() + 1_000 });
    },
    remove: () => old.delete(),
    copyAndWrite(method) {
      copy();
      return old[method](null);
    },
    async moveWithSet() {
      await state.set(old.value);
      await old.delete();
    },
    moveWithSend() {
      copy();
      ctx.self.send.remove();
    },
  };
});

const createRoot = (options?) =>
  supervisor({}, [
    keyed({ name: "cart", start: cart, storage: sqliteStorage("unused.db"), ...options }),
  ]);

async function fillCart(world) {
  const { ask } = world.registry.via("cart/ada");
  await ask.fill();
  return ask;
}

for (const method of ["set", "delete"]) {
  test(`a store's ${method}() rejects after an unsaved change, and keeps the file`, async () => {
    await using world = await simulate({ seed: 1, root: createRoot(), onCrash: false });
    const ada = await fillCart(world);
    await assert.rejects(ada.copyAndWrite(method), { code: "invalid_transaction" });
    assert.deepEqual(await ada.read(), ["tea", null]);
  });
}

for (const [outcome, expected] of [["fulfilled", [null, "tea"]], ["rejected", ["tea", null]]]) {
  test(`a store's write depends on an earlier transaction whose save is ${outcome}`, async () => {
    const rows = new MemoryRows();
    const storage = storageWith((ctx) => ({
      async save(...args) {
        await ctx.sleep(1_000);
        if (outcome === "rejected") throw new Error("the disk is full");
        return rows.save(...args);
      },
    }), rows);
    await using world = await simulate({ seed: 1, root: createRoot({ storage }), onCrash: false });
    const ada = await fillCart(world);
    const results = await Promise.allSettled([ada.copy(), ada.remove()]);
    assert.deepEqual(results.map(({ status }) => status), [outcome, outcome]);
    assert.deepEqual(await ada.read(), expected);
  });
}

test("a store's write does not depend on the automatic clearing of an alarm", async () => {
  await using world = await simulate({ seed: 1, root: createRoot(), onCrash: false });
  const ada = world.registry.via("cart/ada").ask;
  await ada.fillAtExit();
  world.world.disk("cart").change({ full: true });
  await world.advance(1_500);
  assert.deepEqual(await ada.read(), ["tea", null]);
});

for (const move of ["moveWithSet", "moveWithSend"]) {
  costly.test(`${move}() keeps the value at every crash point`, () =>
    everyCrash("cart/ada", async (world) => {
      const ada = await fillCart(world);
      const hasMoved = await world.step("move", () => ada[move]().then(() => true, () => false));
      await world.advance(10_000);
      const copies = await ada.read().catch(() => ada.read());
      if (hasMoved) assert.deepEqual(copies, [null, "tea"]);
      else assert.ok(copies.includes("tea"));
    }, { root: createRoot({ placement: "thread" }), from: "move", starts: false }));
}

test("everyCrash() says that a key needs its own thread", () =>
  assert.rejects(everyCrash("cart/ada", fillCart, { root: createRoot() }), /placement: "thread"/));
