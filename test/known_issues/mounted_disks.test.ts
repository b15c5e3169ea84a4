import assert from "node:assert/strict";
import { FoldersWorld } from "../p2p/cluster/folders_world.ts";
import { addCreationTimes, patchDisk } from "../p2p/peer/sync/patch_disk.ts";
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

knownIssue("Mounting the download disk during a download can overwrite its records", {
  failsWith: /the disk's follow/,
}, async () => {
  await using world = await FoldersWorld.start({ "d/a": "a", "e/b": "b" });
  const { cluster } = world;
  const mount = (device?: string) => cluster.disk(2).mount(cluster.folders(2).downloads, device);
  mount("usb");
  await cluster.restart(2);
  await cluster.peer(2).downloadFolder("d", { follow: true });
  await cluster.stop(2);
  mount();
  using _patch = patchDisk(world, "open", (open, path, mode) => {
    if (path.includes("/wanted") && mode !== "read") mount("usb");
    return open(path, mode);
  });
  await cluster.restart(2);
  await cluster.peer(2).downloadFolder("e", { follow: true });
  await cluster.restart(2);
  await world.pass(10_000);
  const { transfers } = await cluster.peer(2).status();
  assert.ok(transfers.some(({ id }) => id.startsWith("follow:d")), "the disk's follow");
});
