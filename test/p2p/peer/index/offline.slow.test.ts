// Files that the owner cannot see are offline, not deleted, and `status` says so.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runLine } from "../../../../src/cli/console/run_line.ts";
import { ConsoleSession, type SessionOptions } from "../../../../src/cli/console/session.ts";
import { FolderStates } from "../../../../src/p2p/peer/index/folder_states.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";

/** Starts an owner with `files` and one photo on each of `disks`, and a follower of everything. */
async function follow(files: string[], disks: string[] = []): Promise<FoldersWorld> {
  const world = await FoldersWorld.start(Object.fromEntries(files.map((name) => [name, name])));
  for (const name of disks) {
    mount(world, name);
    world.save(`${name}/sub/photo`, name);
  }
  await world.pass(15_000);
  await world.cluster.peer(2).downloadFolder("", { follow: true });
  return world;
}

function mount(world: FoldersWorld, name: string, device: string = name): void {
  world.cluster.disk(1).makeDirectory(world.own(name));
  world.cluster.disk(1).mount(world.own(name), device);
}

async function eject(world: FoldersWorld, name: string): Promise<void> {
  world.cluster.disk(1).mount(world.own(name));
  await world.cluster.disk(1).direct.removeDirectory!(world.own(name));
}

async function warnings({ cluster }: FoldersWorld, peer: number = 1): Promise<string> {
  return (await cluster.peer(peer).status()).warnings?.join("\n") ?? "";
}

for (const files of [["a"], []]) {
  test(`the suggested command deletes only the disk that it names (${files.length} other files)`, async () => {
    await using world = await follow(files, ["old 'usb", "usb"]);
    const { cluster } = world;
    for (const name of ["old 'usb", "usb"]) await eject(world, name);
    await world.pass(15_000);
    await cluster.peer(1).share(cluster.folders(1).shared, { confirmDeletions: true });
    await cluster.restart(1);
    await world.pass(15_000);
    assert.deepEqual(world.deleted(), []);
    const [command] = /share --confirm-deletions .*old.*/.exec(await warnings(world))!;
    const options = { cluster, cwd: "/", print() {}, printError() {} } as unknown as SessionOptions;
    await runLine(new ConsoleSession(options), command, new AbortController().signal);
    await world.pass(15_000);
    assert.deepEqual(world.deleted(), ["old 'usb/sub/photo: old 'usb"]);
    await assert.rejects(cluster.peer(1).share(world.own("typo"), { confirmDeletions: true }));
    await cluster.restart(1);
    mount(world, "usb");
    world.save("usb/new", "new");
    await world.pass(25_000);
    assert.equal(world.downloads()["usb/new"], "new");
    assert.equal(await warnings(world), "");
  });
}

test("a disk that hides or replaces files neither deletes nor overwrites them", async () => {
  await using world = await follow(["plain/a", "plain/b"], ["usb"]);
  const before = world.downloads();
  mount(world, "plain");
  world.save("plain/a", "stray");
  await eject(world, "usb");
  mount(world, "usb", "another");
  for (const name of ["usb/x", "usb/y"]) world.save(name, "stray");
  await world.pass(90_000);
  assert.deepEqual(world.downloads(), before);
  assert.equal((await warnings(world)).match(/another disk is mounted/g)?.length, 2);
});

test("a disk stays offline if its parent folder disappears, but ordinary files are deleted", async () => {
  await using world = await follow(["a", "media/b"], ["media/usb"]);
  await eject(world, "media/usb");
  await world.cluster.disk(1).direct.rename(world.own("media"), "/trash");
  await world.pass(25_000);
  assert.deepEqual(world.deleted(), ["media/b: media/b"]);
});

test("an incomplete restore to another disk stays offline until the user confirms", async () => {
  const names = [..."abcdefgh"];
  await using world = await follow(names);
  const { cluster } = world;
  let reports = 0;
  cluster.on("file.refused", () => void reports++);
  cluster.disk(1).mount(cluster.folders(1).shared, "new");
  for (const name of names.slice(1)) {
    world.save(name, name);
    await world.pass(20_000);
  }
  assert.deepEqual(world.deleted(), []);
  assert.equal(reports, 1);
  await world.cluster.peer(1).share(world.cluster.folders(1).shared, { confirmDeletions: true });
  await world.pass(5_000);
  assert.deepEqual(world.deleted(), ["a: a"]);
});

test("the owner, the follower and a download report a share that is empty at startup", async () => {
  await using world = await follow(["a", "b", "c"]);
  const { cluster } = world;
  await cluster.stop(1);
  for (const name of "abc") await cluster.disk(1).direct.remove(world.own(name));
  await cluster.restart(1);
  await world.pass(25_000);
  assert.match(await warnings(world), /offline, because it was found empty.*--confirm-deletions/);
  assert.match(await warnings(world, 2), /is not syncing \/: no peer that shares/);
  assert.equal((await cluster.peer(3).downloadFolder("")).noOwner, true);
  for (const name of "abc") {
    world.save(name, name);
    await world.pass(3_000);
  }
  await world.pass(15_000);
  assert.deepEqual(world.deleted(), []);
  assert.deepEqual([await warnings(world), await warnings(world, 2)], ["", ""]);
  assert.equal((await cluster.peer(3).downloadFolder("")).noOwner, undefined);
  await cluster.disk(1).direct.rename(cluster.folders(1).shared, "/elsewhere");
  await world.pass(15_000);
  assert.match(await warnings(world), /Mount its disk or restore the folder/);
});

for (const first of ["d/a", ".a.partial"]) {
  test(`a restore into an empty share deletes nothing if it pauses after ${first}`, async () => {
    const names = ["d/a", "d/b", "d/c"];
    await using world = await follow(names);
    await world.cluster.stop(1);
    await world.cluster.disk(1).direct.rename(world.own("d"), "/backup");
    await world.cluster.restart(1);
    await world.pass(15_000);
    world.save(first, first);
    await world.pass(40_000);
    assert.deepEqual(world.deleted(), []);
    world.save("d/a", "d/a");
    await world.cluster.peer(1).share(world.cluster.folders(1).shared, { confirmDeletions: true });
    await world.pass(5_000);
    assert.deepEqual(world.deleted(), ["d/b: d/b", "d/c: d/c"]);
  });
}

test("a disk stays offline if it was ejected while its folder was not shared", async () => {
  await using world = await follow(["a", "b"], ["usb"]);
  const { cluster } = world;
  const { shared } = cluster.folders(1);
  await cluster.peer(1).unshare(shared);
  await eject(world, "usb");
  await cluster.disk(1).direct.remove(world.own("b"));
  await cluster.restart(1);
  // Sharing and unsharing many files compacts the stored index.
  for (let i = 0; i < 150; i++) cluster.disk(1).put(`/other/${i}`, new Uint8Array());
  await cluster.peer(1).share("/other");
  await cluster.peer(1).unshare("/other");
  await cluster.restart(1);
  await cluster.peer(1).share(shared);
  await world.pass(25_000);
  assert.deepEqual(world.deleted(), ["b: b"]);
  assert.match(await warnings(world), /usb: it is offline/);
});

test("a disk stays offline while overlapping folders are shared and unshared", async () => {
  await using world = await follow(["a", "media/b"], ["media/usb"]);
  const [owner, media] = [world.cluster.peer(1), world.own("media")];
  await owner.share(media);
  await world.pass(15_000);
  await eject(world, "media/usb");
  for (
    const step of [() => owner.refresh(), () => owner.unshare(media), () => owner.share(media)]
  ) {
    await step();
    await world.pass(15_000);
    assert.equal(world.downloads()["media/usb/sub/photo"], "media/usb");
  }
});

test("a disk stays offline if a symlink or a file takes the place of its mount point", async () => {
  await using world = await follow(["a"], ["link", "file"]);
  for (const name of ["link", "file"]) await eject(world, name);
  await world.pass(15_000);
  await world.cluster.disk(1).direct.makeLink!(world.own("link"), "a");
  world.save("file", "copied to the absent disk");
  await world.pass(25_000);
  assert.deepEqual(world.deleted(), []);
  await world.cluster.peer(1).share(world.own("file"), { confirmDeletions: true });
  await world.pass(15_000);
  assert.deepEqual(world.deleted(), ["file/sub/photo: file"]);
  assert.doesNotMatch(await warnings(world), /file: it is offline/);
});

test("a confirmation applies only once and adds no shared folder", async () => {
  await using world = await follow(["a"], ["usb"]);
  await world.cluster.peer(1).share(world.own("usb"), { confirmDeletions: true });
  await eject(world, "usb");
  await world.pass(25_000);
  assert.deepEqual(world.deleted(), []);
  mount(world, "usb");
  await world.cluster.restart(1);
  await world.pass(15_000);
  assert.deepEqual(world.downloads(), { "a": "a", "usb/sub/photo": "usb" });
});

test("a follower warns while its download disk is unmounted", async () => {
  await using world = await FoldersWorld.start({ a: "a" });
  const { cluster } = world;
  const mountDownloads = (device?: string) =>
    cluster.disk(2).mount(cluster.folders(2).downloads, device);
  mountDownloads("usb");
  await cluster.restart(2);
  await cluster.peer(2).downloadFolder("", { follow: true });
  mountDownloads();
  world.save("b", "b");
  await world.pass(25_000);
  assert.match(await warnings(world, 2), /is not syncing .* Syncing resumes/);
  mountDownloads("usb");
  await world.pass(25_000);
  assert.equal(await warnings(world, 2), "");
});

test("a file that is edited on a bare mount point does not overwrite the followers' copies", async () => {
  await using world = await follow(["a"], ["usb"]);
  world.save("usb/log", "original");
  await world.pass(15_000);
  world.cluster.disk(1).mount(world.own("usb"));
  for (const text of ["stray", "stray again"]) {
    world.save("usb/log", text);
    await world.pass(25_000);
    assert.equal(world.downloads()["usb/log"], "original");
  }
});

for (const old of ["still shared", "unshared", "unshared before a restart"]) {
  test(`a disk stays offline if its shared folder moves and the old path is ${old}`, async (t) => {
    // Followers recognize a moved folder by its creation time, which simulated disks lack.
    t.mock.method(FolderStates.prototype, "identity", () => "the same directory");
    await using world = await follow(["a", "b"], ["usb"]);
    const { cluster } = world;
    const [owner, disk, { shared }] = [cluster.peer(1), cluster.disk(1), cluster.folders(1)];
    await eject(world, "usb");
    if (old.startsWith("unshared")) await owner.unshare(shared);
    await disk.direct.rename(shared, "/moved");
    await disk.direct.remove("/moved/b");
    if (old.endsWith("restart")) await cluster.restart(1);
    // The scan fails while the first shared folder is missing, but the new path is added.
    await owner.share("/moved").catch((error) => assert.equal(old, "still shared", error));
    await world.pass(25_000);
    assert.equal(world.downloads()["usb/sub/photo"], "usb");
    await owner.unshare(shared).catch(() => {});
    await owner.unshare("/moved").catch(() => {});
    await disk.direct.rename("/moved", "/again");
    await owner.share("/again");
    await cluster.restart(1);
    await world.pass(25_000);
    assert.deepEqual(world.downloads(), { "a": "a", "usb/sub/photo": "usb" });
    assert.match(await warnings(world), /again\/usb: it is offline/);
    await owner.share("/again/usb", { confirmDeletions: true });
    await cluster.restart(1);
    await world.pass(25_000);
    assert.deepEqual(world.downloads(), { a: "a" });
    assert.equal(await warnings(world), "");
  });
}
