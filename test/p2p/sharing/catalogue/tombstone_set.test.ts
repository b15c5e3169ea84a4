import assert from "node:assert/strict";
import { test } from "node:test";
import { TombstoneSet } from "../../../../src/p2p/sharing/catalogue/tombstone_set.ts";
import { MAX_TOMBSTONES } from "../../../../src/p2p/sharing/limits.ts";
import { costly } from "../../../support/costly.ts";

costly.test("a full TombstoneSet evicts exactly its 500 oldest tombstones", () => {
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

costly.test("old deletions that arrive late do not evict fresh deletions", () => {
  const fresh = { by: "fresh", count: 60_000, deletedAt: 2 };
  assert.deepEqual(listLosers(fresh, { by: "old", count: 41_000, deletedAt: 1 }), ["old"]);
});

costly.test("a flood of deletions does not evict the earlier deletions of a quiet folder", () => {
  const quiet = { by: "quiet", count: 1_000, deletedAt: 1 };
  assert.deepEqual(listLosers(quiet, { by: "busy", count: 100_000, deletedAt: 2 }), ["busy"]);
});

costly.test("a full TombstoneSet does not examine all tombstones for each eviction", () => {
  const set = new TombstoneSet();
  let reads = 0;
  class Counted {
    name: string;
    origin: { by: string; n: number };
    constructor(n: number) {
      this.name = `file-${n}`;
      this.origin = { by: "folder", n };
    }
    get deletedAt(): number {
      reads++;
      return this.origin.n;
    }
  }
  for (let n = 0; n < MAX_TOMBSTONES + 5_000; n++) set.add(new Counted(n));
  assert.deepEqual([set.get("file-4999").length, set.get("file-5000").length], [0, 1]);
  assert.ok(reads < 3 * MAX_TOMBSTONES, `${reads} reads`);
});

test("repeated deletions of one name do not use up a quiet folder's reserve", () => {
  const set = new TombstoneSet();
  let n = 0;
  const add = (by, name) => set.add({ name, origin: { by, n: ++n }, deletedAt: n });
  add("quiet", "letter");
  for (let i = 0; i < MAX_TOMBSTONES; i++) add("busy", `file-${n}`);
  for (let i = 0; i < 2_000; i++) add("quiet", "lock");
  for (let i = 0; i < 1_000; i++) add("busy", `file-${n}`);
  assert.equal(set.get("letter").length, 1);
  assert.ok(set.size <= MAX_TOMBSTONES);
});
