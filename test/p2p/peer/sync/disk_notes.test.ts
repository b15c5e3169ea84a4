import assert from "node:assert/strict";
import { test } from "node:test";
import { FoldersWorld } from "../../cluster/folders_world.ts";

function mount({ cluster }: FoldersWorld, device?: string): void {
  cluster.disk(2).mount(cluster.folders(2).downloads, device);
}

/** Restarts the second peer with or without its download disk, and returns its status. */
async function restartWith(world: FoldersWorld, device?: string) {
  await world.cluster.stop(2);
  mount(world, device);
  await world.cluster.restart(2);
  await world.pass(4_000);
  return await world.cluster.peer(2).status();
}

test("an unfollow without the download disk outlasts restarts, and so does a new follow", async () => {
  await using world = await FoldersWorld.start({ "d/a": "1" });
  const peer = world.cluster.peer(2);
  await restartWith(world, "stick");
  await peer.downloadFolder("d", { follow: true });
  mount(world);
  await assert.rejects(peer.downloadFolder("d", { follow: true }));
  assert.equal(await peer.unfollow("d"), true);
  assert.doesNotMatch(String((await peer.status()).warnings), /a restart may resume it/);
  for (const device of [undefined, "stick", "stick"]) {
    assert.deepEqual((await restartWith(world, device)).transfers, []);
  }
  await peer.downloadFolder("d", { follow: true });
  assert.equal((await restartWith(world, "stick")).transfers.length, 1);
});

test("a peer that starts without its download disk warns until the disk returns", async () => {
  await using world = await FoldersWorld.start({ a: "1" });
  const { cluster } = world;
  const reported: unknown[] = [];
  cluster.on("files.unmounted", ({ data }) => void reported.push(data.mountPoint));
  assert.equal((await restartWith(world)).warnings, undefined);
  assert.equal((await restartWith(world, "stick")).warnings, undefined);
  for (const _ of [1, 2]) {
    assert.match(String((await restartWith(world)).warnings), /in the empty mount point/);
  }
  assert.deepEqual(reported, new Array(2).fill(cluster.folders(2).downloads));
  mount(world, "stick");
  await cluster.peer(2).download("a");
  assert.equal((await cluster.peer(2).status()).warnings, undefined);
});

test("deleting the file that the warning names accepts that the disk is gone", async () => {
  await using world = await FoldersWorld.start({ a: "1" });
  await restartWith(world, "stick");
  const [, path] = /delete (\S+)/.exec(String((await restartWith(world)).warnings))!;
  await world.cluster.disk(2).direct.remove(path!);
  assert.equal((await restartWith(world)).warnings, undefined);
  await world.cluster.peer(2).download("a");
});

test("a download into the empty mount point fails, and succeeds when the disk returns", async () => {
  await using world = await FoldersWorld.start({ a: "1", b: "2" });
  const peer = world.cluster.peer(2);
  await restartWith(world, "stick");
  await peer.download("a");
  for (const _ of [1, 2]) {
    await restartWith(world);
    await assert.rejects(peer.download("b"), /The disk is not mounted/);
    await assert.rejects(peer.downloadFolder("/", { follow: true }), /The disk is not mounted/);
    assert.deepEqual(world.downloads(), {});
  }
  mount(world, "stick");
  await peer.download("b");
  assert.deepEqual(world.downloads(), { a: "1", b: "2" });
});

test("a former mount point that has records of downloads stays in use", async () => {
  await using world = await FoldersWorld.start({ a: "1", b: "2" });
  const peer = world.cluster.peer(2);
  await peer.download("a");
  await restartWith(world, "stick");
  assert.match(String((await restartWith(world)).warnings), /in the former mount point/);
  await peer.download("b");
  assert.deepEqual(world.downloads(), { a: "1", b: "2" });
});
