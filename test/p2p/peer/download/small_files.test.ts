// Checks that the small files of a folder download are indexed, announced and stored.

import assert from "node:assert/strict";
import { test } from "node:test";
import { costly } from "../../../support/costly.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";

/** Enough files for the write-ahead log. */
const FILES = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`d/${i}`, `text ${i}`]));
const NAMES = Object.keys(FILES).sort();

async function listNames({ cluster }: FoldersWorld): Promise<string[]> {
  return (await cluster.peer(2).files()).map(({ name }) => name);
}

function listLogs({ cluster }: FoldersWorld): string[] {
  return cluster.disk(2).files().filter((path) => /\.troupe\/\d+\.log$/.test(path));
}

async function cutPower({ cluster }: FoldersWorld): Promise<void> {
  await cluster.crash(2, "terminate", { hold: true });
  cluster.disk(2).crash();
}

/** Starts a download of two bundles, and returns when only the first bundle has been saved. */
async function startSlowDownload(): Promise<FoldersWorld> {
  const large = Array.from({ length: 5 }, (_, i) => [`d/z${i}`, String(i).repeat(250_000)]);
  const world = await FoldersWorld.start(
    { ...FILES, ...Object.fromEntries(large) },
    { watch: false },
  );
  const peer = world.cluster.peer(2);
  await peer.limit({ downBytesPerSecond: 20_000 });
  peer.downloadFolder("d").catch(() => {});
  while (world.downloads()["d/z3"] === undefined) await world.pass(200);
  await world.pass(200);
  assert.equal(world.downloads()["d/z4"], undefined);
  return world;
}

const SAVED_NAMES = [...NAMES, "d/z0", "d/z1", "d/z2", "d/z3"];

test("a peer lists the small files that a running download has just saved", async () => {
  await using world = await startSlowDownload();
  assert.equal((await world.cluster.peer(2).status()).files, SAVED_NAMES.length);
  assert.deepEqual(await listNames(world), SAVED_NAMES);
});

costly.test("the saved files of an interrupted download count as downloads after power failures", async () => {
  await using world = await startSlowDownload();
  for (let failures = 0; failures < 2; failures++) {
    await cutPower(world);
    await world.cluster.restart(2);
    await world.pass(5_000);
    assert.deepEqual(await listNames(world), SAVED_NAMES);
    assert.deepEqual(listLogs(world), []);
  }
  world.save("d/7", "changed");
  await world.pass(5_000);
  await world.cluster.peer(1).refresh();
  await world.cluster.peer(2).downloadFolder("d", { replace: true, matching: "d/7" });
  assert.equal(world.downloads()["d/7"], "changed");
});

costly.test("a graceful stop removes the log and keeps the saved small files shared", async () => {
  await using world = await startSlowDownload();
  await world.cluster.stop(2);
  assert.deepEqual(listLogs(world), []);
  await world.cluster.restart(2);
  await world.pass(5_000);
  assert.deepEqual(await listNames(world), SAVED_NAMES);
});

costly.test("recovery from the log does not delete a file that the user restored", async () => {
  await using world = await FoldersWorld.start(FILES);
  const { cluster } = world;
  await cluster.peer(2).downloadFolder("d", { follow: true });
  await cluster.disk(1).direct.remove(world.own("d/7"));
  await world.pass(5_000);
  const backup = cluster.disk(2).files().find((path) => path.includes("/deleted/"))!;
  await cluster.disk(2).direct.rename(backup, world.got("d/7"));
  // This flushes the disk, so that the power failure does not undo the user's step.
  cluster.disk(2).makeDirectory("/");
  assert.equal(listLogs(world).length, 1);
  await cutPower(world);
  await cluster.restart(2);
  await world.pass(10_000);
  assert.deepEqual(world.downloads(), FILES);
});

test("a peer's network listing includes its copies when its download returns", async () => {
  await using world = await FoldersWorld.start(FILES, { watch: false });
  const peer = world.cluster.peer(2);
  await peer.downloadFolder("d");
  const held = (await peer.network()).filter(({ holders }) => holders.includes("peer-2"));
  assert.deepEqual(held.map(({ name }) => name), NAMES);
});

test("another peer can choose a peer as its source when that peer's download returns", async () => {
  await using world = await FoldersWorld.start(FILES, { watch: false });
  await world.cluster.peer(2).downloadFolder("d");
  await world.cluster.peer(3).downloadFolder("d", { holder: "peer-2" });
  assert.deepEqual(world.downloads(3), FILES);
});

costly.test("small files cross a throttled upload only once", async () => {
  const files = Array.from({ length: 30 }, (_, i) => [`d/${i}`, `${i} `.repeat(30_000)] as const);
  const size = files.reduce((sum, [, text]) => sum + text.length, 0);
  await using world = await FoldersWorld.start(Object.fromEntries(files), { watch: false });
  await world.cluster.peer(1).limit({ upBytesPerSecond: 50_000 });
  const result = await world.cluster.peer(2).downloadFolder("d");
  assert.equal(result.files, files.length);
  assert.ok(result.ms < 1.1 * size / 50, `${result.ms} virtual ms for ${size} bytes`);
});
