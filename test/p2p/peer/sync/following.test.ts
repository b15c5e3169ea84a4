// Followed folders in simulation: one test for each kind of fault that the design prevents.

import assert from "node:assert/strict";
import { test } from "node:test";
import { transfers } from "../../../../src/cli/console/commands/state.ts";
import { ConsoleSession, type SessionOptions } from "../../../../src/cli/console/session.ts";
import type { TransferStatus } from "../../../../src/mod.ts";
import { costly } from "../../../support/costly.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";
import { bytes } from "../../cluster/support.ts";
import { FIRST_FOLLOW_FORMAT } from "./first_follow_format.ts";

const MIB = 2 ** 20;

async function follow(...args: Parameters<typeof FoldersWorld.start>): Promise<FoldersWorld> {
  const world = await FoldersWorld.start(...args);
  await world.cluster.peer(2).downloadFolder("d", { follow: true });
  return world;
}

async function statusOf({ cluster }: FoldersWorld): Promise<TransferStatus> {
  return (await cluster.peer(2).status()).transfers.find(({ following }) => following)!;
}

function partialFiles({ cluster }: FoldersWorld): string[] {
  return cluster.disk(2).files().filter((path) => path.endsWith(".part"));
}

test("the status of a followed folder lists each difference until it is resolved", async () => {
  await using world = await follow({ "d/edited": "1", "d/lost": "1", "d/sub/a": "1" });
  const [owner, follower] = [1, 2].map((peer) => world.cluster.disk(peer).direct);
  for (const name of ["d/edited", "d/clash", "d/sub/mine"]) world.edit(name, "mine");
  await follower!.remove(world.got("d/lost"));
  world.save("d/clash", "theirs");
  await owner!.remove(world.own("d/sub/a"));
  await owner!.removeDirectory!(world.own("d/sub"));
  await world.pass(6_000);
  const { differences = [] } = await statusOf(world);
  assert.deepEqual(differences.map(({ name, reason }) => `${name} ${reason}`).sort(), [
    "d/clash numbered",
    "d/edited edited",
    "d/lost missing",
    "d/sub leftover",
  ]);
  for (const name of ["d/edited", "d/lost"]) world.edit(name, "1");
  for (const name of ["d/clash", "d/sub/mine"]) await follower!.remove(world.got(name));
  await world.pass(9_000);
  assert.deepEqual(world.downloads(), { "d/clash": "theirs", "d/edited": "1", "d/lost": "1" });
  assert.equal((await statusOf(world)).note, "up to date");
});

test("the status of a followed folder counts files and folders separately", async () => {
  await using world = await follow({ "d/a": "1", "d/sub/b": "1" });
  const { direct } = world.cluster.disk(2);
  for (const name of ["d/a", "d/sub/b"]) await direct.remove(world.got(name));
  await direct.removeDirectory!(world.got("d/sub"));
  await world.pass(5_000);
  assert.equal((await statusOf(world)).note, "2 files and 1 folder deleted locally");
});

costly.test("a large download delays no small change, and stops when its owner deletes the file", async () => {
  await using world = await follow({ "d/note": "1", "e/other": "e" });
  const peer = world.cluster.peer(2);
  await peer.limit({ downBytesPerSecond: MIB / 8 });
  world.save("d/film", bytes(4 * MIB));
  await world.pass(5_000);
  world.save("d/note", "2");
  await peer.downloadFolder("e");
  await world.pass(5_000);
  assert.deepEqual(world.downloads(), { "d/note": "2", "e/other": "e" });
  assert.equal((await statusOf(world)).note, "1 file to download");
  await world.cluster.disk(1).direct.remove(world.own("d/film"));
  await world.pass(4_000);
  assert.equal((await statusOf(world)).note, "up to date");
  assert.deepEqual(partialFiles(world), []);
});

costly.test("a superseded download passes its verified chunks on to the next version", async () => {
  await using world = await follow({ "d/note": "1" });
  const resumed: unknown[] = [];
  world.cluster.on("download.done", ({ data }) => void resumed.push(data["resumed"]));
  await world.cluster.peer(2).limit({ downBytesPerSecond: MIB / 8 });
  const film = bytes(2 * MIB);
  world.save("d/film", film);
  await world.pass(9_000);
  film[film.length - 1]! ^= 1;
  world.save("d/film", film);
  await world.pass(22_000);
  assert.deepEqual(world.cluster.disk(2).read(world.got("d/film")), film);
  assert.equal(resumed.length, 1);
  assert.ok(Number(resumed[0]) >= MIB / 2, `${resumed} bytes were kept`);
  assert.deepEqual(partialFiles(world), []);
});

test("follows that select different files coexist, and end one by one", async () => {
  await using world = await FoldersWorld.start({ "a.jpg": "a", "b.png": "b" });
  const peer = world.cluster.peer(2);
  for (const matching of ["*.jpg", "*.png"]) {
    await peer.downloadFolder("", { matching, follow: true });
  }
  await world.cluster.restart(2);
  for (const name of ["c.jpg", "d.png", "e.txt"]) world.save(name, name);
  await world.pass(8_000);
  assert.deepEqual(Object.keys(world.downloads()), ["a.jpg", "b.png", "c.jpg", "d.png"]);
  assert.equal(await peer.unfollow("*.jpg"), true);
  assert.deepEqual((await peer.status()).transfers.map(({ id }) => id), [
    "follow:/?matching=*.png",
  ]);
  assert.equal(await peer.cancel("follow:/"), true);
  assert.deepEqual((await peer.status()).transfers, []);
});

test("a disk that ignores case keeps a file until the owner has deleted both spellings", async () => {
  await using world = await follow({ "d/x": "same" }, { peers: 3, disk: { ignoresCase: true } });
  world.save("d/X", "same", 3);
  await world.pass(5_000);
  await world.cluster.disk(1).direct.remove(world.own("d/x"));
  await world.pass(5_000);
  assert.deepEqual(world.downloads(), { "d/X": "same" });
});

test("a full disk leaves the old versions in place until there is space again", async () => {
  await using world = await follow({ "d/a": "1", "d/b": "1" });
  world.cluster.disk(2).change({ full: true });
  for (const name of ["d/a", "d/b"]) world.save(name, "2");
  await world.pass(5_000);
  assert.deepEqual(world.downloads(), { "d/a": "1", "d/b": "1" });
  assert.equal((await statusOf(world)).note, "2 files failed to sync");
  world.cluster.disk(2).change({ full: false });
  await world.pass(8_000);
  assert.deepEqual(world.downloads(), { "d/a": "2", "d/b": "2" });
});

test("a failed download is tried again when its owner returns", async () => {
  await using world = await follow({ "d/a": "1" });
  world.cluster.disk(2).change({ full: true });
  world.save("d/b", "b");
  await world.pass(4_000);
  await world.cluster.stop(1);
  world.cluster.disk(2).change({ full: false });
  await world.pass(10_000);
  await world.cluster.restart(1);
  await world.pass(5_000);
  assert.deepEqual(world.downloads(), { "d/a": "1", "d/b": "b" });
});

test("old versions are purged to stay within their limit and to make room for a download", async () => {
  const size = 300_000;
  await using world = await follow({ "d/data": bytes(size) });
  const reasons: unknown[] = [];
  world.cluster.on("files.purged", ({ data }) => void reasons.push(data["why"]));
  world.cluster.disk(2).change({ capacity: 6 * size });
  for (const version of [2, 3, 4]) {
    world.save("d/data", bytes(size, version));
    await world.pass(4_000);
  }
  const kept = world.cluster.disk(2).files().filter((path) => path.includes("/deleted/"));
  assert.deepEqual(kept.map((path) => world.cluster.disk(2).read(path)), [bytes(size, 3)]);
  world.save("d/more", bytes(2.1 * size, 9));
  await world.pass(4_000);
  assert.deepEqual(
    [...new Set(reasons)],
    ["the folder reached its size limit", "a download needed the space"],
  );
  assert.equal((await statusOf(world)).note, "up to date");
});

costly.test("downloadFolder() waits for an owner that is still scanning, and names that owner", async () => {
  await using world = await FoldersWorld.start({ "d/a": "a" });
  await world.cluster.stop(1);
  for (let i = 0; i < 60; i++) world.save(`big/${i}`, `${i}`);
  await world.cluster.restart(1);
  world.cluster.disk(1).change({ slow: 60 });
  const notes: unknown[] = [];
  const { files, partial } = await world.cluster.peer(2)
    .downloadFolder("d", { onProgress: ({ note }) => void notes.push(note) });
  assert.deepEqual({ files, partial }, { files: 1, partial: undefined });
  assert.ok(notes.includes("waiting for peer-1 to announce the folder"), notes.join());
});

costly.test("downloadFolder() reports a growing progress and the time that is left", async () => {
  const limits = { downBytesPerSecond: MIB };
  await using world = await FoldersWorld.start(
    { "d/film": bytes(5 * MIB), "d/a": "a" },
    { limits },
  );
  const estimates: number[] = [];
  const { world: time } = world.cluster;
  await world.cluster.peer(2).downloadFolder("d", {
    onProgress: ({ secondsLeft }) =>
      void (secondsLeft && estimates.push(time.now + secondsLeft * 1_000)),
  });
  assert.ok(estimates.length > 10, `${estimates.length} estimates`);
  for (const end of estimates) {
    assert.ok(Math.abs(end - time.now) < 1_000, `${end} for ${time.now}`);
  }
});

test("a resumed download reports no progress of zero while its owner hashes the file", async () => {
  const film = bytes(2 * MIB);
  await using world = await FoldersWorld.start({ film }, { limits: { downBytesPerSecond: MIB } });
  const peer = world.cluster.peer(2);
  const stopped = peer.download("film").catch(() => {});
  await world.pass(1_000);
  await peer.cancel((await peer.status()).transfers[0]!.id);
  await world.cluster.time.wait("the cancellation", stopped);
  world.save("film", film);
  await world.pass(300);
  const done: number[] = [];
  await peer.download("film", { onProgress: (progress) => void done.push(progress.done) });
  assert.ok(done[0]! > 0, `the first progress is ${done[0]}`);
});

test("a followed folder in the first on-disk format continues after an upgrade", async () => {
  await using world = await FoldersWorld.start({});
  const { cluster } = world;
  await world.pass(60_000);
  for (const [peer, files] of Object.entries(FIRST_FOLLOW_FORMAT)) {
    await cluster.stop(peer);
    for (const { path, text, mtime } of files) {
      cluster.disk(peer).put(path, new TextEncoder().encode(text));
      cluster.disk(peer).touch(path, mtime);
    }
  }
  for (const name of ["d/changed", "d/edited", "d/clash"]) world.save(name, "new");
  await cluster.disk(1).direct.remove(world.own("d/deleted"));
  for (const peer of [1, 2]) await cluster.restart(peer);
  await world.pass(15_000);
  assert.deepEqual(world.downloads(), {
    "d/changed": "new",
    "d/clash": "mine",
    "d/clash (2)": "new",
    "d/edited": "my edit",
    "d/same": "same",
  });
  assert.deepEqual(world.deleted(), [
    "d/changed: changed",
    "d/clash (2): clash",
    "d/deleted: deleted",
  ]);
  assert.equal(
    (await statusOf(world)).note,
    "1 file edited locally, 1 file deleted locally, 1 file saved under a numbered name",
  );
});

costly.test("deleted files are exempt from the size limit until the day after next", async () => {
  const size = 100_000;
  const files = Object.fromEntries([1, 2, 3, 4].map((n) => [`d/${n}`, bytes(size, n)]));
  await using world = await follow({ ...files, "d/log": "1" }, { peers: 2 });
  const { cluster } = world;
  const countDeleted = (): number => world.deleted().filter((each) => /^d\/\d/.test(each)).length;
  cluster.disk(2).change({ capacity: 6 * size });
  for (const name of Object.keys(files)) await cluster.disk(1).direct.remove(world.own(name));
  for (const [days, left] of [[0, 4], [1, 4], [1, 1]] as const) {
    await world.pass(4_000);
    for (const peer of [1, 2]) await cluster.stop(peer);
    await world.pass(days * 86_400_000);
    for (const peer of [1, 2]) await cluster.restart(peer);
    await world.pass(10_000);
    assert.equal(countDeleted(), left);
  }
});

test("the status of a followed folder shows the real name of a rejected file", async () => {
  await using world = await follow({ "d/a": "a", "d/...": "c" }, { peers: 2 });
  await world.pass(2_000);
  assert.deepEqual((await statusOf(world)).differences?.map(({ name }) => name), ["d/..."]);
});

test("a peer reports each state file that has lost entries", async () => {
  await using world = await follow({ "d/a": "a" }, { peers: 2 });
  const { cluster } = world;
  const damaged: unknown[] = [];
  cluster.on("files.damaged", ({ data }) => void damaged.push(data["path"]));
  await cluster.restart(2);
  await world.pass(5_000);
  assert.deepEqual(damaged, []);
  await cluster.stop(2);
  const paths = [".troupe/came", ".troupe/wanted"].map((name) => world.got(name));
  for (const path of paths) {
    const content = cluster.disk(2).read(path)!.slice();
    cluster.disk(2).put(path, content.fill(0, -9, -5));
  }
  await cluster.restart(2);
  await world.pass(5_000);
  assert.deepEqual(damaged, paths);
  assert.match(`${(await cluster.peer(2).status()).warnings}`, /lost followed folders/);
  assert.equal(await isTransfersIncomplete(world), true);
  await cluster.peer(2).downloadFolder("d", { follow: true });
  assert.equal(await isTransfersIncomplete(world), false);
});

/** Returns whether the console command `transfers` of the follower fails in a script. */
async function isTransfersIncomplete({ cluster }: FoldersWorld): Promise<boolean> {
  const options = { cluster, print() {}, printError() {}, setResult() {} };
  const session = new ConsoleSession(options as unknown as SessionOptions);
  session.use("peer-2");
  await transfers.run(session, [], new AbortController().signal);
  return session.isIncomplete;
}

test("a peer's status has a warning while its index cannot be saved", async () => {
  await using world = await FoldersWorld.start({ a: "a" }, { peers: 1 });
  const peer = world.cluster.peer(1);
  const warningsAfterSaving = async (name: string) => {
    world.save(name, name);
    await world.pass(10_000);
    return (await peer.status()).warnings;
  };
  const fault = world.cluster.faults.disk(1, { full: true });
  assert.match(`${await warningsAfterSaving("b")}`, /^cannot save its index: The disk is full/);
  await fault.undo();
  assert.equal(await warningsAfterSaving("c"), undefined);
});
