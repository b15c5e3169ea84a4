// IDs of entries and hashes of calls are stored, so every release must compute the same ones.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { decodeId, encodeId, toBounds } from "../../../src/keys/storage/entry_ids.ts";
import { hashCall } from "../../../src/keys/state/call_hash.ts";
import { encodeResult, replay } from "../../../src/keys/state/outcomes.ts";

const EDGES = [0, 0x7f, 0x80, 0x7ff, 0x800, 0xffff, 0x10000, 0x10ffff]
  .map((point) => String.fromCodePoint(point));
const STRINGS = ["", ...EDGES.flatMap((edge) => [edge, edge + EDGES[0], edge + EDGES.at(-1)])];
const ORDERED_IDS = [Number.MIN_SAFE_INTEGER, -1, 0, 255, 256, Number.MAX_SAFE_INTEGER, ...STRINGS];

test("encoded IDs keep their order and their value, and strings are UTF-8", () => {
  assert.deepEqual(ORDERED_IDS.map((id) => encodeId(id)).sort().map(decodeId), ORDERED_IDS);
  for (const id of [...STRINGS, "x".repeat(1_024), "é".repeat(512)]) {
    assert.equal(encodeId(id), `02${Buffer.from(id).toString("hex")}`);
  }
  for (const id of ["x".repeat(1_025), "é".repeat(513), 0.5, 2 ** 53, null, ["a"]]) {
    assert.throws(() => encodeId(id), /safe integer/);
  }
});

test("the bounds of list() select the same IDs as a filter", () => {
  const stored = ORDERED_IDS.map((id) => encodeId(id));
  for (const prefix of [undefined, "", EDGES[4]]) {
    for (let after = -1; after < stored.length; after++) {
      for (let before = 0; before <= stored.length; before++) {
        const [from, to] = toBounds(prefix, ORDERED_IDS[after], ORDERED_IDS[before]);
        assert.deepEqual(
          ORDERED_IDS.filter((_, n) => stored[n] >= from && stored[n] < to),
          ORDERED_IDS.slice(after + 1, before)
            .filter((id) => prefix === undefined || id.startsWith?.(prefix)),
        );
      }
    }
  }
});

test("the hash of a call covers the contents of each kind of argument", () => {
  const sha256 = () => createHash("sha256");
  const sha256Hex = (data) => sha256().update(data).digest("hex");
  const bytes = { bytes: sha256Hex(Uint8Array.of(2)) };
  const forms = [
    [null, null],
    [1n, { bigint: "1" }],
    [{ b: 1, c: "x", a: new Set([3]) }, { a: [3], b: 1, c: "x" }],
    [new Map([[1, 2]]), [[1, 2]]],
    [Uint8Array.of(1, 2, 3).subarray(1, 2), bytes],
    [Uint8Array.of(2).buffer, bytes],
    [new Date(0), "1970-01-01T00:00:00.000Z"],
    [/a/g, "/a/g"],
    [new Error("no"), "Error: no"],
  ];
  for (const hashing of [{ sha256 }, { sha256Hex }]) {
    for (const [value, form] of forms) {
      const expected = sha256Hex(JSON.stringify(["add", form])).slice(0, 16);
      assert.equal(hashCall(hashing, "add", [value]).hash.call, expected);
    }
  }
});

test("a saved outcome distinguishes null, NaN and infinite arguments, unless it predates that", () => {
  const hash = (max) => hashCall({ sha256: () => createHash("sha256") }, "limit", [{ max }]).hash;
  const values = [null, NaN, Infinity, -Infinity];
  const older = JSON.stringify({ call: hash(null).call, result: "old" });
  for (const first of values) {
    assert.equal(replay("id", hash(first), older), "old");
    const saved = encodeResult(hash(first), "saved");
    for (const second of values) {
      const repeat = () => replay("id", hash(second), saved);
      if (Object.is(first, second)) assert.equal(repeat(), "saved");
      else assert.throws(repeat, { isIdempotencyKeyReused: true });
    }
  }
});
