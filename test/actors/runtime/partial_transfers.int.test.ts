import assert from "node:assert/strict";
import { test } from "node:test";
import { createPool, fromModule, transfer } from "../../../src/actor.ts";
import { fixture, withSystem } from "./support.ts";

const partOf = (bytes) => new Uint8Array(bytes).subarray(1, 3);

const CASES = [
  ["copies a view of a part of a buffer", () => transfer(partOf(10)), 10],
  ["copies a view of a part of a large buffer", () => transfer(partOf(2 ** 20)), 2 ** 20],
  ["moves a listed buffer", (view = partOf(10)) => transfer(view, [view.buffer]), 0],
  ["moves a view of a whole buffer", () => transfer(new Uint8Array(2)), 0],
];

for (const [behavior, create, bytesLeft] of CASES) {
  test(`transfer() ${behavior}`, async (t) => {
    const system = await withSystem(t);
    const pool = await createPool(system, fromModule(fixture("bytes.ts")), undefined, { size: 1 });
    const view = create();
    assert.equal(await pool.ask.hex(view), "0,0");
    assert.equal(view.buffer.byteLength, bytesLeft);
  });
}
