// A follower renames a folder in one step if all of its entries move unchanged.

import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskError } from "../../../../src/actors/mod.ts";
import { MIN_LOGGED_FILES } from "../../../../src/p2p/sharing/download/write_ahead_log.ts";
import { costly } from "../../../support/costly.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";
import { patchDisk } from "./patch_disk.ts";

function filesIn(folder: string, text: string = "a"): Record<string, string> {
  return { [`${folder}/a`]: text, [`${folder}/same`]: "same", [`${folder}/deep/same`]: "same" };
}

/** Peer 2 follows `d`. `beforeRename` runs before each of its renames out of `d`. */
async function follow(
  files: Record<string, string>,
  beforeRename: (name: string, world: FoldersWorld) => void = () => {},
): Promise<FoldersWorld> {
  const world = await FoldersWorld.start(files);
  world.patches.push(patchDisk(world, "rename", async (rename, from, to) => {
    if (from.startsWith(world.got("d/"))) beforeRename(from.slice(world.got("").length), world);
    await rename(from, to);
  }));
  await world.cluster.restart(2);
  await world.cluster.peer(2).downloadFolder("d", { follow: true });
  await world.pass(3_000);
  return world;
}

async function readNote({ cluster }: FoldersWorld): Promise<string | undefined> {
  return (await cluster.peer(2).status()).transfers[0]?.note;
}

costly.test("a renamed folder takes one rename, and its files stay in sync", async () => {
  const renamed: string[] = [];
  await using world = await follow(filesIn("d/old"), (name) => renamed.push(name));
  await world.rename("d/old", "d/new");
  await world.pass(5_000);
  assert.deepEqual(renamed, ["d/old"]);
  assert.equal(await readNote(world), "up to date");
  assert.deepEqual(await world.network(), [
    "d/new/a peer-1,peer-2",
    "d/new/deep/same peer-1,peer-2",
    "d/new/same peer-1,peer-2",
  ]);
  await world.cluster.restart(2);
  world.save("d/new/a", "changed");
  await world.cluster.disk(1).direct.remove(world.own("d/new/same"));
  await world.pass(8_000);
  assert.deepEqual(world.downloads(), { "d/new/a": "changed", "d/new/deep/same": "same" });
});

test("folders and single files with equal contents can move at the same time", async () => {
  const renamed: string[] = [];
  const files = { ...filesIn("d/x"), ...filesIn("d/y", "y"), "d/b": "same", "d/z": "same" };
  await using world = await follow(files, (name) => renamed.push(name));
  await world.cluster.stop(2);
  world.cluster.disk(1).makeDirectory(world.own("d/all"));
  await world.rename("d/x", "d/all/x");
  await world.rename("d/y", "d/all/y");
  await world.rename("d/b", "d/zz");
  await world.rename("d/z", "d/a");
  await world.pass(5_000);
  await world.cluster.restart(2);
  await world.pass(8_000);
  assert.deepEqual(world.downloads(), {
    ...filesIn("d/all/x"),
    ...filesIn("d/all/y", "y"),
    "d/a": "same",
    "d/zz": "same",
  });
  assert.deepEqual(renamed.sort(), ["d/b", "d/x", "d/y", "d/z"]);
  assert.deepEqual(world.deleted(), []);
  assert.equal(await readNote(world), "up to date");
});

for (const [what, name] of [["edit", "d/old/a"], ["own file", "d/old/deep/mine"]] as const) {
  costly.test(`the user's ${what} in a renamed folder keeps its name`, async () => {
    await using world = await follow(filesIn("d/old"));
    world.edit(name, "mine");
    await world.rename("d/old", "d/new");
    await world.pass(8_000);
    assert.deepEqual(world.downloads(), { ...filesIn("d/new"), [name]: "mine" });
  });
}

test("an edit that no scan has found keeps its name", async () => {
  await using world = await FoldersWorld.start(filesIn("d/old"), { watch: false });
  await world.cluster.peer(2).downloadFolder("d", { follow: true });
  world.edit("d/old/a", "mine");
  await world.rename("d/old", "d/new");
  await world.cluster.peer(1).refresh();
  await world.pass(8_000);
  assert.deepEqual(world.downloads(), { ...filesIn("d/new"), "d/old/a": "mine" });
});

test("an edit just before a folder's rename is kept and reported", async () => {
  await using world = await follow(filesIn("d/old"), (_, world) => world.edit("d/old/a", "mine"));
  await world.rename("d/old", "d/new");
  await world.pass(5_000);
  world.save("d/new/a", "changed");
  await world.pass(8_000);
  assert.deepEqual(world.downloads(), { ...filesIn("d/new"), "d/new/a": "mine" });
  assert.equal(await readNote(world), "1 file edited locally");
});

test("the files move one by one if the disk cannot rename their folder", async () => {
  await using world = await follow(filesIn("d/old"), (name) => {
    if (name === "d/old") throw new DiskError("EPERM", "rename", name);
  });
  await world.rename("d/old", "d/new");
  await world.pass(5_000);
  assert.deepEqual([world.downloads(), world.deleted()], [filesIn("d/new"), []]);
});

for (const delayMs of [0, 1, 3, 10, 30, 1_000]) {
  costly.test(`new downloads survive a power failure ${delayMs} ms into their folder's rename`, async () => {
    const loggedIn = (folder: string): Record<string, string> =>
      Object.fromEntries(
        Array.from({ length: 2 * MIN_LOGGED_FILES }, (_, n) => [`${folder}/${n}`, `file ${n}`]),
      );
    let isRenaming = false;
    await using world = await follow(loggedIn("d/old"), () => isRenaming = true);
    const { cluster } = world;
    await world.rename("d/old", "d/new");
    while (!isRenaming) await world.pass(1);
    await world.pass(delayMs);
    await cluster.crash(2, "terminate", { hold: true });
    cluster.disk(2).crash({ unsynced: "lost" });
    await cluster.restart(2);
    await world.pass(10_000);
    assert.deepEqual([world.downloads(), world.deleted()], [loggedIn("d/new"), []]);
    await cluster.disk(1).direct.remove(world.own("d/new/0"));
    await world.pass(5_000);
    assert.deepEqual(world.deleted(), ["d/new/0: file 0"]);
  });
}
