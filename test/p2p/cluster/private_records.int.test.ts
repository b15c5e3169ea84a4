import assert from "node:assert/strict";
import { chmodSync, mkdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { createCluster } from "../../../src/mod.ts";
import { tempDir } from "../../support/temp_dir.ts";

const skip = process.platform === "win32" && "Windows has no permission bits";

const modeOf = (path: string): number => statSync(path).mode & 0o7777;

function makeOpenFolder(path: string, mode: number = 0o755): string {
  mkdirSync(path, { recursive: true });
  chmodSync(path, mode);
  return path;
}

test("a start closes the existing records to other accounts, but not the downloads", {
  skip,
}, async () => {
  await using dir = await tempDir();
  const records = [
    ".troupe/hashed",
    ".troupe/runs/old/state",
    ".troupe/runs/old/downloads/peer-1/.troupe",
    ".troupe/machines/desk/networks/abc/state",
  ].map((name) => makeOpenFolder(join(dir.path, name)));
  const downloads = makeOpenFolder(join(dir.path, "got/peer-1"));
  const withGroup = makeOpenFolder(join(downloads, ".troupe"), 0o2775);
  const setgid = modeOf(withGroup) & 0o2000;
  await using _cluster = await createCluster({
    peers: 1,
    folder: join(dir.path, ".troupe/runs/new"),
    downloads: join(dir.path, "got"),
  });
  for (const path of [...records, join(dir.path, ".troupe/runs/new/state")]) {
    assert.equal(modeOf(path), 0o700, path);
  }
  assert.deepEqual([modeOf(withGroup), modeOf(downloads)], [setgid | 0o700, 0o755]);
});

test("every kind of download is staged in a closed folder", { skip }, async () => {
  await using dir = await tempDir();
  await dir.write("shared/peer-1/d/small.txt", "small");
  await dir.write("shared/peer-1/large.txt", "large".repeat(500_000));
  await using cluster = await createCluster({
    peers: 2,
    profile: "lan",
    folder: join(dir.path, "run"),
    shared: join(dir.path, "shared"),
  });
  const peer = cluster.peer(2);
  const staging = join(cluster.folders(2).downloads, ".troupe");
  for (const download of [() => peer.downloadFolder("d"), () => peer.download("large.txt")]) {
    rmSync(staging, { recursive: true, force: true });
    await download();
    assert.equal(modeOf(staging), 0o700);
  }
});
