import assert from "node:assert/strict";
import { FoldersWorld } from "../p2p/cluster/folders_world.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A peer that starts without its download disk saves into the empty mount point", {
  failsWith: /the downloads in the mount point/,
}, async () => {
  await using world = await FoldersWorld.start({ a: "1", b: "2" });
  const { cluster } = world;
  const mount = (device?: string) => cluster.disk(2).mount(cluster.folders(2).downloads, device);
  mount("stick");
  await cluster.restart(2);
  await cluster.peer(2).download("a");
  await cluster.stop(2);
  mount();
  await cluster.restart(2);
  await Promise.allSettled([cluster.peer(2).download("b")]);
  assert.deepEqual(world.downloads(), {}, "the downloads in the mount point");
});
