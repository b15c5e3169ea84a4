import assert from "node:assert/strict";
import { test } from "node:test";
import type { Disk, FileStat } from "../../../../src/actors/mod.ts";
import { SharedFolders } from "../../../../src/p2p/peer/index/shared_folders.ts";

const ROOT: FileStat = {
  kind: "directory",
  size: 0,
  mtime: 1,
  ctime: 1,
  born: 1,
  inode: "2",
  device: "8",
};

/** Returns whether the download folder counts as replaced after its metadata has changed. */
async function isReplacedBy(change: Partial<FileStat>, first = ROOT): Promise<boolean> {
  let stat = first;
  const disk = {
    realPath: (path: string) => Promise.resolve(path),
    stat: () => Promise.resolve(stat),
  } as unknown as Disk;
  const folders = new SharedFolders("/downloads", []);
  await folders.downloads.ensureRoot(disk);
  const before = folders.downloads.root;
  stat = { ...ROOT, ...change };
  await folders.downloads.ensureRoot(disk);
  return folders.downloads.root !== before;
}

test("another disk or directory replaces the download folder", async () => {
  assert.equal(await isReplacedBy({ device: "9" }), true);
  assert.equal(await isReplacedBy({ inode: "3" }), true);
  assert.equal(await isReplacedBy({ born: 5, ctime: 7 }), true);
  // A new, empty directory has reused the inode.
  assert.equal(await isReplacedBy({ born: 7, ctime: 7 }, { ...ROOT, ctime: 3 }), true);
});

test("a new file does not replace the download folder, even without creation times", async () => {
  assert.equal(await isReplacedBy({ ctime: 7 }), false);
  assert.equal(await isReplacedBy({ ctime: 7, born: 7 }), false);
});
