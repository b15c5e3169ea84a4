import assert from "node:assert/strict";
import { test } from "node:test";
import type { FileVersion, Manifest } from "../../../../src/p2p/sharing/mod.ts";
import { absentEntry, stepEntry } from "../../../../src/p2p/sharing/mod.ts";

const NOW = 1_700_000_000_500;
const old: FileVersion = {
  name: "a",
  path: "/a",
  size: 5,
  mtime: 1e12 + 1,
  ctime: NOW - 9_001,
  inode: "7",
  born: 1,
};
const sameInode = { file: old, manifest: { fileId: "id" } as Manifest, n: 1, readAt: NOW - 5_000 };

/** The state of a file that is found at another path, with the same inode. */
function stateOf(facts: Partial<FileVersion>, readAt: number = sameInode.readAt): string {
  const file = { ...old, name: "b", path: "/b", ...facts };
  const seen = {
    kind: "seen",
    file,
    sameInode: { ...sameInode, readAt },
    postponeRecent: true,
    open: false,
  } as const;
  return stepEntry(absentEntry(file), seen, NOW, () => 2).entry.state;
}

test("a file in a renamed folder keeps its manifest without being hashed again", () => {
  assert.equal(stateOf({}), "known");
});

test("a renamed file is hashed again, because an edit may have restored its modification time", () => {
  assert.equal(stateOf({ ctime: NOW - 1 }), "looking");
});

test("a new file with the inode, size and modification time of another file is hashed", () => {
  assert.equal(stateOf({ born: 2 }), "looking");
});

test("a renamed file is hashed again if it was modified, or may have been modified while it was hashed", () => {
  assert.equal(stateOf({ mtime: old.mtime + 1 }), "looking");
  assert.equal(stateOf({}, old.mtime + 10), "looking");
});

test("a file that was just copied with an old modification time waits like any new file", () => {
  const file = { ...old, ctime: NOW - 100 };
  const seen = { kind: "seen", file, postponeRecent: true, open: false } as const;
  const { hash, wait } = stepEntry(absentEntry(file), seen, NOW, () => 2);
  assert.deepEqual([hash, wait], [undefined, 1_400]);
});
