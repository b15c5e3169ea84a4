import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "../../support/fast_check.ts";
import { Offers } from "../../../src/actors/pool/offers.ts";

function pair(): { pool: Offers; thread: Offers } {
  const pool = new Offers(2);
  return { pool, thread: new Offers(pool.memory) };
}

test("a task is claimed either by the thread or by the pool", () => {
  const { pool, thread } = pair();
  const [first, second] = [pool.add(1), pool.add(2 ** 40)];
  assert.deepEqual([thread.start(1), pool.withdraw(first)], [true, false]);
  assert.deepEqual([pool.withdraw(second), thread.start(2 ** 40)], [true, false]);
});

test("a saved result is read back exactly as it would arrive in a message", async () => {
  const { pool, thread } = pair();
  let ask = 0;
  const save = (value: unknown): boolean => {
    const slot = pool.add(++ask);
    thread.start(ask);
    const saved = thread.saveResult(ask, value);
    assert.deepEqual(pool.savedResult(slot, ask), saved ? { value } : undefined);
    pool.release(slot);
    return saved;
  };
  const shared = {};
  for (const value of [undefined, null, "", 1.5, "\ud800", { a: [true] }]) assert.ok(save(value));
  const others = [-0, NaN, [undefined], Array(2), [shared, shared], "x".repeat(600), new Map()];
  for (const value of others) assert.ok(!save(value));
  const anything = fc.anything({ withDate: true, withSparseArray: true, withBigInt: true });
  await fc.assert(fc.property(anything, (value) => void save(structuredClone(value))));
});
