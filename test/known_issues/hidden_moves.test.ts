import assert from "node:assert/strict";
import { DiskError } from "../../src/actors/mod.ts";
import { FoldersWorld } from "../p2p/cluster/folders_world.ts";
import { patchDisk } from "../p2p/peer/sync/patch_disk.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A file that moves out of the owner's sight counts as deleted", {
  failsWith: /deleted copies/,
}, async () => {
  await using world = await FoldersWorld.start({ "d/a": "a", "d/shut/b": "b" });
  await world.cluster.peer(2).downloadFolder("d", { follow: true });
  const shut = world.own("d/shut");
  using _patch = patchDisk(
    world,
    "list",
    (list, path) =>
      path === shut ? Promise.reject(new DiskError("EACCES", "list", path)) : list(path),
  );
  await world.cluster.stop(1);
  await world.rename("d/a", "d/shut/a");
  await world.cluster.restart(1);
  await world.pass(10_000);
  assert.deepEqual(world.deleted(), [], "deleted copies");
});
