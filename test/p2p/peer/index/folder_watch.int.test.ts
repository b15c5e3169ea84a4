import assert from "node:assert/strict";
import { mkdirSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { createCluster } from "../../../../src/p2p/cluster/mod.ts";
import { threadDisk } from "../../../../src/actors/runtime/threads/disk/disk.ts";
import { eventually } from "../../../support/eventually.ts";
import type { TestCluster } from "../../cluster/support.ts";
import { ON_WINE } from "../../../support/system.ts";
import { tempDir } from "../../../support/temp_dir.ts";
import { testCluster } from "../../cluster/support.ts";

const NOTES = "notes.txt";

let written = 0;

/** Puts a file there that was written long ago, so that nobody waits until it is whole. */
function share(test: TestCluster, peer: string, name: string, content: string): void {
  test.share(peer, name, content);
  const time = 1e9 + written++;
  utimesSync(join(test.cluster.folders(peer).shared, name), time, time);
}

test("files that are added, changed or removed in a shared folder are announced automatically", async () => {
  await using test = await testCluster(
    { "peer-2": { "old.txt": "old" } },
    { peers: 2, watch: true },
  );
  const { cluster } = test;
  const versions = async (name: string): Promise<number[]> =>
    (await cluster.peer(1).search(name)).map(({ size }) => size);
  const seen = (name: string, sizes: number[]): Promise<unknown> =>
    eventually(`${name} of ${sizes} bytes`, async () => {
      assert.deepEqual(await versions(name), sizes);
      return true;
    });
  await seen("old.txt", [3]);

  share(test, "peer-2", NOTES, "one");
  await seen(NOTES, [3]);
  share(test, "peer-2", NOTES, "number two");
  await seen(NOTES, [10]);
  const { shared } = cluster.folders(2);
  rmSync(join(shared, NOTES));
  await seen(NOTES, []);

  // A folder that comes with files in it, and what is put into it afterwards.
  const made = join(test.folder, "made");
  mkdirSync(join(made, "deep"), { recursive: true });
  writeFileSync(join(made, "deep", "first.txt"), "first");
  renameSync(made, join(shared, "new"));
  await seen("new/deep/first.txt", [5]);
  share(test, "peer-2", "new/deep/second.txt", "second");
  await seen("new/deep/second.txt", [6]);
  rmSync(join(shared, "new"), { recursive: true });
  await seen("new/deep", []);

  const scans = test.events.filter(({ kind, data }) =>
    kind === "files.scanned" && data["peer"] === "peer-2"
  );
  assert.ok(scans.some(({ data }) => data["added"] === 1 && data["removed"] === 0));
  assert.ok(scans.some(({ data }) => data["removed"] === 1));
  // Reading files is no change: the scans do not go on for ever.
  assert.ok(scans.length <= 9, `${scans.length} scans for 7 changes`);
});

test("a deleted shared folder emits files.unwatched, and is watched again once it is shared", {
  skip: ON_WINE && "Wine keeps a deleted folder until its watcher is closed",
}, async () => {
  await using test = await testCluster(
    { "peer-1": { "old.txt": "old" } },
    { peers: 1, watch: true },
  );
  const peer = test.cluster.peer(1);
  const names = async (): Promise<string[]> => (await peer.files()).map(({ name }) => name);
  const has = (wanted: string[]): Promise<unknown> =>
    eventually(String(wanted), async () => {
      assert.deepEqual(await names(), wanted);
      return true;
    });
  await has(["old.txt"]);
  const { shared } = test.cluster.folders(1);
  rmSync(shared, { recursive: true });
  await eventually("news of it", () => test.events.some(({ kind }) => kind === "files.unwatched"));
  share(test, "peer-1", "new.txt", "new");
  await peer.share(shared, { confirmDeletions: true });
  await has(["new.txt"]);
  share(test, "peer-1", "newer.txt", "newer");
  await has(["new.txt", "newer.txt"]);
});

test("a subfolder that replaces another subfolder is still watched", async () => {
  await using test = await testCluster(
    { "peer-1": { "pics/old.txt": "old" } },
    { peers: 1, watch: true },
  );
  const { cluster } = test;
  const { shared } = cluster.folders(1);
  const has = (wanted: string[]): Promise<unknown> =>
    eventually(String(wanted), async () => {
      assert.deepEqual((await cluster.peer(1).files()).map(({ name }) => name), wanted);
      return true;
    });
  await has(["pics/old.txt"]);
  mkdirSync(join(test.folder, "next"));
  renameSync(join(shared, "pics"), join(test.folder, "before"));
  renameSync(join(test.folder, "next"), join(shared, "pics"));
  await has([]);
  share(test, "peer-1", "pics/new.txt", "new");
  await has(["pics/new.txt"]);
  rmSync(join(shared, "pics"), { recursive: true });
  mkdirSync(join(shared, "pics"));
  await has([]);
  share(test, "peer-1", "pics/newer.txt", "newer");
  await has(["pics/newer.txt"]);
});

test("a folder that replaces the shared folder itself is watched", async () => {
  await using test = await testCluster(
    { "peer-1": { "old.txt": "old" } },
    { peers: 1, watch: true },
  );
  const { cluster, folder } = test;
  const has = (...names: string[]): Promise<unknown> =>
    eventually(`${names}`, async () => {
      const files = await cluster.peer(1).files();
      assert.deepEqual(files.map(({ name }) => name).sort(), names);
      return true;
    });
  await has("old.txt");
  const { shared } = cluster.folders(1);
  renameSync(shared, join(folder, "moved"));
  mkdirSync(shared);
  share(test, "peer-1", "old.txt", "old");
  share(test, "peer-1", "one.txt", "1");
  await has("old.txt", "one.txt");
  share(test, "peer-1", "two.txt", "2");
  await has("old.txt", "one.txt", "two.txt");
});

test("a cluster without watching finds a new file at refresh()", async () => {
  await using test = await testCluster({ "peer-2": { "old.txt": "old" } }, { peers: 2 });
  const peer = test.cluster.peer(2);
  await eventually("the first scan", async () => (await peer.files()).length === 1);
  share(test, "peer-2", NOTES, "one");
  const { added } = await peer.refresh();
  assert.deepEqual(added, [NOTES]);
});

/** A cluster under virtual time whose second peer watches its folder. */
async function simulated() {
  const scans: { readonly at: number; readonly added: unknown; readonly removed: unknown }[] = [];
  const cluster = await createCluster({
    runtime: "simulation",
    seed: 3,
    peers: 3,
    watch: true,
    onEvent: ({ kind, at, data: { peer, added, removed } }) => {
      if (kind === "files.scanned" && peer === "peer-2") scans.push({ at, added, removed });
    },
  });
  const { world } = cluster;
  await cluster.tracker();
  await world.until("the first scan", () => scans.length === 1);
  const sizes = async (name: string): Promise<number[]> =>
    (await cluster.peer(1).search(name)).map(({ size }) => size);
  return { cluster, world, scans, sizes, disk: cluster.disk(2), ...cluster.folders(2) };
}

test("a new file is shared 1.5 s after its last write, and a deleted file is unshared", async () => {
  const { cluster, world, scans, sizes, disk, shared } = await simulated();
  await using _ = cluster;
  disk.put(`${shared}/${NOTES}`, new TextEncoder().encode("one"));
  const written = world.now;
  await world.until("a scan", () => scans.length === 2);
  const waited = scans[1]!.at - written;
  assert.ok(waited >= 1_500 && waited < 1_550, `after ${waited} ms`);
  await world.advance(1_000);
  assert.deepEqual(await sizes(NOTES), [3]);
  await disk.direct.remove(`${shared}/${NOTES}`);
  await world.advance(200);
  assert.deepEqual(scans[2], { at: scans[2]!.at, added: 0, removed: 1 });
  assert.deepEqual(await sizes(NOTES), []);
});

for (const [first, delay] of [["refresh()", 0], ["the watcher", 400]] as const) {
  test(`refresh() shares a complete file without a delay if ${first} scans it first`, async () => {
    const { cluster, world, disk, shared } = await simulated();
    await using _ = cluster;
    // The watcher scans 100 ms after the write, while the file is still being hashed.
    cluster.faults.disk(2, { slow: 20 });
    disk.put(`${shared}/film.mp4`, new Uint8Array(2 ** 21));
    const written = world.now;
    await world.advance(delay);
    const { files } = await cluster.peer(2).refresh();
    assert.deepEqual(files.map(({ name }) => name), ["film.mp4"]);
    assert.ok(world.now - written < 1_500, `after ${world.now - written} ms`);
  });
}

test("the watcher does not share a file that changes while refresh() hashes it", async () => {
  const { cluster, world, sizes, disk, shared } = await simulated();
  await using _ = cluster;
  cluster.faults.disk(2, { slow: 20 });
  disk.put(`${shared}/film.mp4`, new Uint8Array(2 ** 21));
  const refreshed = cluster.peer(2).refresh();
  await world.advance(400);
  {
    await using film = await disk.direct.open(`${shared}/film.mp4`, "write");
    await film.write(new Uint8Array(1), 2 ** 21);
  }
  await world.advance(1_400);
  assert.deepEqual(await sizes("film.mp4"), []);
  await refreshed;
  await world.advance(3_000);
  assert.deepEqual(await sizes("film.mp4"), [2 ** 21 + 1]);
});

test("a file that is copied in with pauses is never shared while incomplete", async () => {
  const { cluster, world, sizes, disk, shared } = await simulated();
  await using _ = cluster;
  await disk.direct.makeDirectory(shared);
  await using film = await disk.direct.open(`${shared}/film.mp4`, "create");
  const seen = new Set<number>();
  for (let part = 0; part < 5; part++) {
    await film.write(new Uint8Array(100_000), part * 100_000);
    disk.touch(`${shared}/film.mp4`, (await film.stat()).mtime);
    await world.advance(1_200);
    for (const size of await sizes("film.mp4")) seen.add(size);
    // Who asks for a look meanwhile is told why it is not there.
  }
  // Who asks for a look gets it a little later, and is told as long as it grows.
  await film.write(new Uint8Array(1), 499_999);
  disk.touch(`${shared}/film.mp4`, (await film.stat()).mtime);
  await world.advance(200);
  const refreshed = cluster.peer(2).refresh();
  await world.advance(1_000);
  await film.write(new Uint8Array(1), 499_999);
  assert.match((await refreshed).refused[0]?.why ?? "", /still being written/);
  const { added } = await cluster.peer(2).refresh();
  assert.deepEqual(added, ["film.mp4"]);
  await world.advance(100);
  for (const size of await sizes("film.mp4")) seen.add(size);
  assert.deepEqual([...seen], [500_000]);
});

test("a continuously growing file is shared again at most twice a minute", async () => {
  const { cluster, world, scans, disk, shared } = await simulated();
  await using _ = cluster;
  await disk.direct.makeDirectory(shared);
  await using log = await disk.direct.open(`${shared}/app.log`, "create");
  for (let line = 0; line < 60; line++) {
    await log.write(new Uint8Array(10), line * 10);
    disk.touch(`${shared}/app.log`, (await log.stat()).mtime);
    await world.advance(2_000);
  }
  // The first scan, and the one before it showed what it is.
  const times = scans.slice(2).map(({ at }) => at);
  assert.ok(times.slice(1).every((at, i) => at - times[i]! > 29_000), `shared at ${times}`);
  await world.advance(30_000);
  assert.deepEqual((await cluster.peer(2).files()).map(({ size }) => size), [600]);
});

test("a peer shares a folder from share() until unshare(), also across a restart", async () => {
  await using dir = await tempDir();
  await dir.write("music/song.mp3", "la");
  await dir.write("films/film.mp4", "a film");
  const [music, films] = [join(dir.path, "music"), join(dir.path, "films")];
  await using test = await testCluster(
    {},
    { peers: 1, watch: true, sharedBy: { "peer-1": music } },
  );
  const peer = test.cluster.peer(1);
  const names = async (): Promise<string[]> => (await peer.files()).map(({ name }) => name);
  assert.deepEqual(await names(), ["song.mp3"]);
  assert.deepEqual((await peer.share(films)).added, ["film.mp4"]);
  await assert.rejects(peer.share(join(dir.path, "none")), /cannot be shared/);
  await dir.write("films/short.mp4", "short");
  await eventually("what came into it", async () => (await names()).includes("short.mp4"));
  await test.cluster.restart(1);
  assert.deepEqual(await names(), ["film.mp4", "short.mp4", "song.mp3"]);
  // A separator at the end says nothing.
  assert.deepEqual((await peer.unshare(`${music}/`)).removed, ["song.mp3"]);
  await assert.rejects(peer.unshare(music), { code: "not_a_shared_folder" });
  await assert.rejects(peer.unshare(test.cluster.folders(1).downloads), (error: Error) => {
    return error.message.endsWith(`cannot be unshared. Shared folders: ${films}`);
  });
  assert.deepEqual(await names(), ["film.mp4", "short.mp4"]);
});

test("watch() follows a folder that is created among many files", async () => {
  await using dir = await tempDir();
  const root = await threadDisk().realPath(dir.path);
  const changed = new Set<string | undefined>();
  const controller = new AbortController();
  const watching = threadDisk().watch!(root, (path) => changed.add(path), controller.signal);
  const reports = (path: string): Promise<unknown> =>
    eventually(`a change of ${path}`, () => {
      writeFileSync(path, "text");
      return changed.has(path);
    });
  try {
    await reports(join(root, "first"));
    for (let i = 0; i < 100; i++) writeFileSync(join(root, `${i}`), "text");
    mkdirSync(join(root, "new"));
    await reports(join(root, "new", "file"));
  } finally {
    controller.abort();
    await watching;
  }
});

test("a scan finds an edit and a removal among many unchanged downloads", async () => {
  const files = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`d/${i}`, `file ${i}`]));
  await using test = await testCluster({ "peer-1": files }, { peers: 2, watch: false });
  const peer = test.cluster.peer(2);
  await test.cluster.peer(1).refresh();
  assert.equal((await peer.downloadFolder("d")).files, 100);
  const { downloads } = test.cluster.folders(2);
  writeFileSync(join(downloads, "d", "40"), "FILE 40");
  rmSync(join(downloads, "d", "60"));
  const offered = new Set((await peer.refresh()).files.map(({ name }) => name));
  assert.deepEqual(Object.keys(files).filter((name) => !offered.has(name)), ["d/40", "d/60"]);
});
