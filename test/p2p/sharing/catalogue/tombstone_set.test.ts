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

/** Adds `count` tombstones for each shared folder in turn, and returns the folders that lose any. */
function listLosers(...folders: { by: string; count: number; deletedAt: number }[]): string[] {
  const losers = new Set<string>();
  const set = new TombstoneSet((name) => losers.add(name.split("/")[0]));
  for (const { by, count, deletedAt } of folders) {
    for (let n = 0; n < count; n++) set.add({ name: `${by}/${n}`, origin: { by, n }, deletedAt });
  }
  return [...losers];
}

test("old deletions that arrive late do not evict fresh deletions", () => {
  const fresh = { by: "fresh", count: 60_000, deletedAt: 2 };
  assert.deepEqual(listLosers(fresh, { by: "old", count: 41_000, deletedAt: 1 }), ["old"]);
});

test("a flood of deletions does not evict the earlier deletions of a quiet folder", () => {
  const quiet = { by: "quiet", count: 1_000, deletedAt: 1 };
  assert.deepEqual(listLosers(quiet, { by: "busy", count: 100_000, deletedAt: 2 }), ["busy"]);
});
