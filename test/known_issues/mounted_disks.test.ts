import assert from "node:assert/strict";
import { FoldersWorld } from "../p2p/cluster/folders_world.ts";
import { addCreationTimes } from "../p2p/peer/sync/patch_disk.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue(
  "An exchanged disk can go unnoticed",
  { failsWith: /the first card's photo/ },
  async () => {
    await using world = await FoldersWorld.start({});
    using _times = addCreationTimes(world);
    const { cluster } = world;
    const insert = (card: string): void => {
      cluster.disk(1).mount(world.own("card"), card);
      world.save("card/photo", card);
    };
    cluster.disk(1).makeDirectory(world.own("card"));
    await world.loseCache(1, () => insert("first"));
    await cluster.peer(2).downloadFolder("card", { follow: true });
    await world.loseCache(1, () => insert("second"));
    await world.pass(10_000);
    assert.equal(world.downloads()["card/photo"], "first", "the first card's photo");
  },
);
