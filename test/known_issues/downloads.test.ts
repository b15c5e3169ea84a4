import assert from "node:assert/strict";
import { FoldersWorld } from "../p2p/cluster/folders_world.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("`get` can return the previous version if the owner is slow to scan", {
  failsWith: /the downloaded version/,
}, async () => {
  await using world = await FoldersWorld.start({ index: "first" });
  const { cluster } = world;
  await cluster.peer(2).download("index");
  await world.pass(3_000);
  cluster.faults.disk(1, { slow: 3_000 });
  world.save("index", "second");
  await cluster.peer(3).download("index");
  assert.deepEqual(world.downloads(3), { index: "second" }, "the downloaded version");
});
