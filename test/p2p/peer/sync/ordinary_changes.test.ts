// An owner's ordinary changes reach followers without a confirmation.

import assert from "node:assert/strict";
import { test } from "node:test";
import { FoldersWorld } from "../../cluster/folders_world.ts";
import { addCreationTimes } from "./patch_disk.ts";

test("rotated subfolders stay online", async () => {
  await using world = await FoldersWorld.start({});
  const { cluster } = world;
  world.patches.push(addCreationTimes(world));
  world.save("d/previous/log", "1");
  world.save("d/current/log", "22");
  await world.pass(1_000);
  await cluster.restart(1);
  await world.pass(6_000);
  await cluster.peer(2).downloadFolder("d", { follow: true });
  await world.rename("d/current", "d/finished");
  world.save("d/current/log", "333");
  await cluster.disk(1).direct.rename(world.own("d/previous"), "/trash");
  await world.rename("d/finished", "d/previous");
  await world.pass(8_000);
  assert.deepEqual(world.downloads(), { "d/current/log": "333", "d/previous/log": "22" });
});

test("a follower that shares its copy of a folder passes on deletions and renames", async () => {
  await using world = await FoldersWorld.start({ "d/e/a": "a", "d/e/b": "b" });
  const { cluster } = world;
  await cluster.peer(2).downloadFolder("d", { follow: true });
  await cluster.peer(2).share(world.got("d"));
  await cluster.peer(3).downloadFolder("e", { follow: true });
  world.save("d/e/later", "later");
  await world.pass(8_000);
  assert.equal(world.downloads(3)["e/later"], "later");
  for (const name of ["d/e/a", "d/e/later"]) await cluster.disk(1).direct.remove(world.own(name));
  await world.rename("d/e/b", "d/e/c");
  await world.pass(12_000);
  assert.deepEqual(world.downloads(3), { "e/c": "b" });
});

test("an owner that also follows its folder does not copy its own files after a restart", async () => {
  await using world = await FoldersWorld.start({ "d/a": "a" });
  for (const peer of [2, 1]) await world.cluster.peer(peer).downloadFolder("d", { follow: true });
  await world.pass(5_000);
  await world.cluster.restart(1);
  await world.pass(9_000);
  world.save("d/a", "new");
  await world.pass(9_000);
  assert.deepEqual([world.downloads(1), world.downloads(2)], [{}, { "d/a": "new" }]);
});
