import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskError } from "../../../../src/actors/mod.ts";
import { costly } from "../../../support/costly.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";
import { patchDisk } from "./patch_disk.ts";

type Method = "readFile" | "realPath" | "makeDirectory" | "open";

/** Makes the disk methods fail with `code` for the paths that `matches` accepts. */
function failDisk(
  world: FoldersWorld,
  methods: readonly Method[],
  code: string,
  matches: (path: string) => boolean,
): Disposable {
  const patches = methods.map((method) =>
    patchDisk(
      world,
      method as "realPath",
      (original, ...args) =>
        matches(args[0]) ? Promise.reject(new DiskError(code, "read", args[0])) : original(...args),
    )
  );
  return { [Symbol.dispose]: () => patches.forEach((patch) => patch[Symbol.dispose]()) };
}

const FAULTS: Readonly<Record<string, (world: FoldersWorld) => Disposable>> = {
  "the stored jobs are unreadable": (world) =>
    failDisk(world, ["readFile"], "EIO", (path) => path.endsWith("/wanted")),
  "the index of downloads is unreadable": (world) =>
    failDisk(world, ["open"], "EIO", (path) => path.endsWith("/.troupe/came")),
  "the download folder is absent": (world) =>
    failDisk(
      world,
      ["readFile", "realPath", "makeDirectory", "open"],
      "ENOENT",
      (path) => `${path}/`.startsWith(world.got("")),
    ),
};

for (const [situation, injectFault] of Object.entries(FAULTS)) {
  costly.test(`a followed folder resumes after a start at which ${situation}`, async () => {
    await using world = await FoldersWorld.start({ "d/a": "1", "d/b": "1", "e/a": "1" });
    const { cluster } = world;
    await cluster.peer(2).downloadFolder("d", { follow: true });
    const reported: unknown[] = [];
    cluster.on("file.left_out", ({ data }) => void reported.push(data["name"]));
    {
      using _fault = injectFault(world);
      await cluster.restart(2);
      await world.pass(4_000);
      const error = { message: /wanted|came|downloads/ };
      await assert.rejects(cluster.peer(2).downloadFolder("e", { follow: true }), error);
      await assert.rejects(cluster.peer(2).unfollow("d"), error);
    }
    assert.deepEqual(reported, [".troupe/wanted"]);
    world.save("d/a", "2");
    await cluster.disk(1).direct.remove(world.own("d/b"));
    await world.pass(12_000);
    assert.deepEqual(world.downloads(), { "d/a": "2" });
  });
}

/** Follows `d` and downloads `e` to a removable disk, and restarts the peer without that disk. */
async function startOnEmptyMountPoint(watch: boolean = true): Promise<FoldersWorld> {
  const files = { "d/a": "1", "d/b": "1", "e/a": "1", "f/a": "1" };
  const world = await FoldersWorld.start(files, { watch });
  const { cluster } = world;
  mountDownloads(world, "stick");
  await restart(world);
  await cluster.peer(2).downloadFolder("d", { follow: true });
  await cluster.peer(2).downloadFolder("e");
  await cluster.stop(2);
  mountDownloads(world, undefined);
  await restart(world);
  return world;
}

/** Like `startOnEmptyMountPoint()`, but the peer has no record that the folder had a disk. */
async function startOnUnknownMountPoint(watch: boolean = true): Promise<FoldersWorld> {
  const world = await startOnEmptyMountPoint(watch);
  await world.cluster.stop(2);
  await world.forgetDownloadDisk();
  await restart(world);
  return world;
}

function mountDownloads({ cluster }: FoldersWorld, device: string | undefined): void {
  cluster.disk(2).mount(cluster.folders(2).downloads, device);
}

async function restart(world: FoldersWorld): Promise<void> {
  await world.cluster.restart(2);
  await world.pass(4_000);
}

async function listFollows({ cluster }: FoldersWorld): Promise<string[]> {
  return (await cluster.peer(2).status()).transfers.map(({ id }) => id).sort();
}

async function listShared({ cluster }: FoldersWorld): Promise<string[]> {
  return (await cluster.peer(2).files()).map(({ name }) => name);
}

test("a followed folder resumes when its disk is mounted after the start", async () => {
  await using world = await startOnEmptyMountPoint();
  mountDownloads(world, "stick");
  world.save("d/a", "2");
  await world.cluster.disk(1).direct.remove(world.own("d/b"));
  await world.pass(15_000);
  assert.deepEqual(world.downloads(), { "d/a": "2", "e/a": "1" });
  mountDownloads(world, undefined);
  await assert.rejects(world.cluster.peer(2).download("f/a"), /The disk is not mounted/);
});

test("a download keeps the follows and records of a disk that was mounted after the start", async () => {
  await using world = await startOnEmptyMountPoint(false);
  mountDownloads(world, "stick");
  await world.cluster.peer(2).downloadFolder("f", { follow: true });
  await restart(world);
  assert.deepEqual(await listFollows(world), ["follow:d/", "follow:f/"]);
  assert.deepEqual(await listShared(world), ["d/a", "d/b", "e/a", "f/a"]);
});

costly.test("the records of a mounted disk replace the records of the files that it hides", async () => {
  await using world = await startOnUnknownMountPoint();
  world.save("d/a", "second");
  await world.pass(3_000);
  await world.cluster.peer(2).download("d/a");
  mountDownloads(world, "stick");
  await world.pass(15_000);
  assert.deepEqual(world.downloads(), { "d/a": "second", "d/b": "1", "e/a": "1" });
});

test("a follow that ended while its disk was absent does not resume with the disk", async () => {
  await using world = await startOnUnknownMountPoint();
  await world.cluster.peer(2).downloadFolder("d", { follow: true });
  mountDownloads(world, "other");
  await world.pass(12_000);
  mountDownloads(world, undefined);
  assert.equal(await world.cluster.peer(2).unfollow("d"), true);
  mountDownloads(world, "stick");
  await world.pass(12_000);
  assert.deepEqual(await listFollows(world), []);
  await restart(world);
  assert.deepEqual(await listFollows(world), []);
});

costly.test("a followed folder downloads the files that a mounted disk hides, and is saved there", async () => {
  await using world = await startOnUnknownMountPoint();
  await world.cluster.peer(2).downloadFolder("f", { follow: true });
  mountDownloads(world, "stick");
  await world.pass(15_000);
  assert.deepEqual(world.downloads(), { "d/a": "1", "d/b": "1", "e/a": "1", "f/a": "1" });
  await restart(world);
  assert.deepEqual(await listFollows(world), ["follow:d/", "follow:f/"]);
});

test("a follow survives a restart after the user has moved the download folder away", async () => {
  await using world = await FoldersWorld.start({ "d/a": "1" });
  const { cluster } = world;
  await cluster.peer(2).downloadFolder("d", { follow: true });
  const { downloads } = cluster.folders(2);
  await cluster.disk(2).direct.rename(downloads, `${downloads}.old`);
  world.save("d/b", "2");
  await world.pass(30_000);
  await restart(world);
  assert.deepEqual(await listFollows(world), ["follow:d/"]);
});

test("a follow that ended while its disk was unmounted stays ended after a restart", async () => {
  await using world = await startOnEmptyMountPoint();
  mountDownloads(world, "stick");
  await world.pass(15_000);
  mountDownloads(world, undefined);
  assert.equal(await world.cluster.peer(2).unfollow("d"), true);
  await world.pass(25_000);
  mountDownloads(world, "stick");
  await world.pass(12_000);
  await restart(world);
  assert.deepEqual(await listFollows(world), []);
});

test("follows are saved on a mounted disk after its stored jobs were briefly unreadable", async () => {
  await using world = await startOnUnknownMountPoint();
  let isFailing = false;
  using _patch = patchDisk(
    world,
    "readFile",
    (original, path, limit) =>
      isFailing && path.endsWith("/wanted")
        ? Promise.reject(new DiskError("EIO", "read", path))
        : original(path, limit),
  );
  await restart(world);
  await world.cluster.peer(2).downloadFolder("f", { follow: true });
  isFailing = true;
  mountDownloads(world, "stick");
  await world.pass(15_000);
  isFailing = false;
  await world.pass(15_000);
  await restart(world);
  assert.deepEqual(await listFollows(world), ["follow:d/", "follow:f/"]);
});

costly.test("a checkpoint keeps the unread write-ahead log of a disk that was just mounted", async () => {
  const files = Object.fromEntries(Array.from({ length: 80 }, (_, i) => [`d/${i}`, `${i}`]));
  await using world = await FoldersWorld.start(files, { watch: false });
  const { cluster } = world;
  const logs = () => cluster.disk(2).files().filter((path) => path.endsWith("/1.log"));
  await cluster.stop(2);
  mountDownloads(world, "stick");
  world.edit(".troupe/1.log", "left by a crash");
  mountDownloads(world, undefined);
  await restart(world);
  await cluster.peer(2).downloadFolder("d");
  assert.equal(logs().length, 1, "the peer has its own log with the same name");
  await world.pass(15_000);
  mountDownloads(world, "stick");
  await world.pass(60_000);
  assert.equal(logs().length, 1);
});
