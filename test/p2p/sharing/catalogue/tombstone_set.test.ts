import assert from "node:assert/strict";
import { test } from "node:test";
import { TombstoneSet } from "../../../../src/p2p/sharing/catalogue/tombstone_set.ts";
import { MAX_TOMBSTONES } from "../../../../src/p2p/sharing/limits.ts";

test("a full TombstoneSet evicts exactly its 500 oldest tombstones", () => {
  const evicted = [];
  const set = new TombstoneSet((name) => evicted.push(name));
  const add = (n) => set.add({ name: `file-${n}`, origin: { by: "folder", n }, deletedAt: 0 });
  for (let n = 0; n < MAX_TOMBSTONES; n++) add(n);
  assert.deepEqual([set.size, evicted], [MAX_TOMBSTONES, []]);
  add(MAX_TOMBSTONES);
  assert.deepEqual(evicted, Array.from({ length: 500 }, (_, n) => `file-${n}`));
  assert.equal(set.size, MAX_TOMBSTONES - 499);
  assert.deepEqual([set.get("file-499").length, set.get("file-500").length], [0, 1]);
});
