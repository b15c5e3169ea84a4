import assert from "node:assert/strict";
import { DiskError } from "../../src/actors/mod.ts";
import { FoldersWorld } from "../p2p/cluster/folders_world.ts";
import { patchDisk } from "../p2p/peer/sync/patch_disk.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A file that moves into an unreadable folder counts as deleted", {
  failsWith: /the follower's copies/,
}, async () => {
  const files = { "d/a": "a", "d/private/b": "b" };
  await using world = await FoldersWorld.start(files);
  await world.cluster.peer(2).downloadFolder("d", { follow: true });
  assert.deepEqual(world.downloads(), files);
  const unreadable = world.own("d/private");
  using _patch = patchDisk(
    world,
    "list",
    (list, path) =>
      path === unreadable ? Promise.reject(new DiskError("EACCES", "list", path)) : list(path),
  );
  await world.cluster.stop(1);
  await world.rename("d/a", "d/private/a");
  await world.cluster.restart(1);
  await world.pass(10_000);
  assert.deepEqual(world.downloads(), files, "the follower's copies");
});
