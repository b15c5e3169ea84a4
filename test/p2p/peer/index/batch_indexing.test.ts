// Indexing files in batches must have the same result as indexing them one by one.
import assert from "node:assert/strict";
import { test } from "node:test";
import { manifestOfSmall, toFileVersion } from "../../../../src/p2p/sharing/mod.ts";
import { hashing } from "../../sharing/download_world.ts";
import { deletedNames, DOWNLOADS, SHARED, sharedNames, TestPeer } from "./test_peer.ts";

/** More files than one batch holds, and the kinds of file that must leave a batch. */
const FILES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(Array.from({ length: 140 }, (_, i) => [`many/${i}`, "x".repeat(i % 70)])),
  "many/5.large": "x".repeat(40_000),
  "many/5.part": "ignored by default",
  "many/caf\u00e9": "composed",
  "many/cafe\u0301": "decomposed",
  "many/...": "unsafe name",
  "ruled/.troupeignore": "*.log",
  "ruled/a.log": "ignored",
  "ruled/deep/b.log": "ignored",
  "ruled/deep/c.txt": "shared",
};

/** Returns the peer's records without sequence numbers and fractions of a millisecond, sorted by name. */
function recordsOf({ files }: TestPeer): unknown[] {
  return [...files.names()].sort().map((name) => {
    const record = files.announced(name)!;
    return { ...record, origin: record.origin?.by, mtime: Math.floor(record.mtime ?? 0) };
  });
}

test("scans with batch reads find the same files and changes as scans without them", async () => {
  const run = async (batches: boolean): Promise<unknown[]> => {
    const peer = await TestPeer.start(FILES, { batches });
    const results: unknown[] = [recordsOf(peer)];
    await peer.disk.remove(`${SHARED}/many/7`);
    await peer.write({ "many/8": "edited", "many/new": "new", "other/new": "new" });
    const { added, removed } = await peer.scan();
    assert.deepEqual(
      [added.toSorted(), removed],
      [["many/8", "many/new", "other/new"], ["many/7"]],
    );
    results.push(recordsOf(peer));
    await peer.write({ "many/9": "edited while stopped" });
    await peer.restart();
    assert.deepEqual(deletedNames(peer.files), ["many/7"]);
    return [...results, recordsOf(peer)];
  };
  assert.deepEqual(await run(true), await run(false));
});

test("the records that a batch queues equal the records in the index, also after a restart", async () => {
  const peer = await TestPeer.start(FILES, { batches: true });
  const queued = [...peer.queued.values()];
  assert.ok(queued.length >= 140);
  assert.deepEqual(queued.map(({ name }) => peer.files.announced(name)), queued);
  await peer.restart();
  assert.deepEqual(queued.map(({ name }) => peer.files.announced(name)), queued);
});

test("the check for missed changes finds edits and deletions among batches of files", async () => {
  const peer = await TestPeer.start(FILES, { batches: true });
  await peer.scanMissedChanges();
  await peer.write({ "many/100": "edited" });
  await peer.disk.remove(`${SHARED}/many/101`);
  const found = (await peer.scanMissedChanges()).filter((path) => /\/\d+$/.test(path));
  assert.deepEqual(found, [`${SHARED}/many/100`, `${SHARED}/many/101`]);
});

test("addDownloads() shares a batch as copies, and leaves a used name to its owner", async () => {
  const peer = await TestPeer.start({ used: "mine" });
  const contents = { "a/b": "1", "c": "2", "used": "theirs" };
  await peer.write(contents, DOWNLOADS);
  const origin = { by: "share", n: 7 };
  const batch = await Promise.all(
    Object.entries(contents).map(async ([name, text]) => {
      const path = `${DOWNLOADS}/${name}`;
      const manifest = manifestOfSmall(hashing, new TextEncoder().encode(text));
      const file = toFileVersion(name, path, (await peer.disk.stat(path))!);
      return { file, manifest, source: { name, fileId: manifest.fileId, origin } };
    }),
  );
  const changed: string[] = [];
  using _ = peer.files.onDownloadChange((name) => changed.push(name));
  peer.files.addDownloads(batch);
  assert.deepEqual(changed, ["a/b", "c", "used"]);
  const queued = peer.queued.get("a/b")!;
  assert.deepEqual([queued.copy, queued.origin], [true, origin]);
  const suffixed = `used (${batch[2]!.manifest.fileId.slice(0, 8)})`;
  for (let starts = 0; starts < 2; starts++) {
    assert.deepEqual(sharedNames(peer.files), ["a/b", "c", "used", suffixed]);
    assert.deepEqual(peer.files.announced("a/b"), queued);
    assert.equal(peer.files.announced("used")!.copy, undefined);
    await peer.restart();
  }
});
