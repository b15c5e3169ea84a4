import assert from "node:assert/strict";
import { FoldersWorld } from "../p2p/cluster/folders_world.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("An `unfollow` can be forgotten while the download disk is absent", {
  failsWith: /the follows after the restart/,
}, async () => {
  await using world = await FoldersWorld.start({ "d/a": "1" });
  const { cluster } = world;
  const mount = (device?: string) => cluster.disk(2).mount(cluster.folders(2).downloads, device);
  mount("stick");
  await cluster.restart(2);
  await cluster.peer(2).downloadFolder("d", { follow: true });
  mount();
  assert.equal(await cluster.peer(2).unfollow("d"), true);
  await cluster.stop(2);
  mount("stick");
  await cluster.restart(2);
  await world.pass(4_000);
  assert.deepEqual((await cluster.peer(2).status()).transfers, [], "the follows after the restart");
});
