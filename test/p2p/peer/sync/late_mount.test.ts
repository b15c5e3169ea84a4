// Mounts the download disk before each disk call with which a peer saves its state.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { PeerHandle } from "../../../../src/p2p/cluster/mod.ts";
import { costly } from "../../../support/costly.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";
import { patchDisk } from "./patch_disk.ts";

const METHODS = ["open", "stat", "remove", "rename", "makeDirectory"] as const;

/** Creates both state files, appends to the records, and removes the list of follows. */
async function followAndUnfollow(peer: PeerHandle): Promise<void> {
  await peer.downloadFolder("e", { follow: true });
  await peer.download("f");
  await peer.unfollow("e");
}

/** Mounts the disk at call number `call` for `file`. Returns `false` if there were fewer calls. */
async function checkMountAt(file: string, call: number): Promise<boolean> {
  await using world = await FoldersWorld.start({ "d/a": "1", "e/a": "e", "f": "f", "old": "o" });
  const { cluster } = world;
  const mount = (device?: string) => cluster.disk(2).mount(cluster.folders(2).downloads, device);
  mount("stick");
  await cluster.restart(2);
  await cluster.peer(2).downloadFolder("d", { follow: true });
  await cluster.peer(2).download("old");
  await cluster.stop(2);
  mount();
  await world.forgetDownloadDisk();
  let calls = 0;
  for (const method of METHODS) {
    world.patches.push(patchDisk(world, method as "stat", (original, ...args) => {
      if (args[0].startsWith(world.got(`.troupe/${file}`)) && ++calls === call) mount("stick");
      return original(...args);
    }));
  }
  await cluster.restart(2);
  await followAndUnfollow(cluster.peer(2));
  if (calls < call) return false;

  await cluster.restart(2);
  await world.pass(2_000);
  const { transfers } = await cluster.peer(2).status();
  assert.deepEqual(transfers.map(({ id }) => id), ["follow:d/"], `the follows, at call ${call}`);
  const files = await cluster.peer(2).files();
  assert.ok(files.some(({ name }) => name === "old"), `the earlier download, at call ${call}`);
  return true;
}

for (const [file, state] of [["wanted", "follows"], ["came", "download records"]] as const) {
  costly.test(`a disk keeps its ${state} if it is mounted while the peer saves them`, async () => {
    let call = 1;
    while (await checkMountAt(file, call)) call++;
    assert.ok(call > 5, "the peer saved the file");
  });

  test(`a disk keeps its ${state} if it is mounted at one point of that save`, async () => {
    assert.ok(await checkMountAt(file, 4), "the peer saved the file");
  });
}
