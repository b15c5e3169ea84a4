import assert from "node:assert/strict";
import { test } from "node:test";
import { FoldersWorld } from "../../cluster/folders_world.ts";

test("status() warns of an unfollow until it is saved", async () => {
  await using world = await FoldersWorld.start({ "d/a": "1" });
  const { cluster } = world;
  const mount = (device?: string) => cluster.disk(2).mount(cluster.folders(2).downloads, device);
  const readWarnings = async () => (await cluster.peer(2).status()).warnings?.join() ?? "";
  mount("stick");
  await cluster.restart(2);
  await cluster.peer(2).downloadFolder("d", { follow: true });
  mount();
  cluster.disk(2).change({ readOnly: true });
  await cluster.peer(2).unfollow("d");
  assert.match(await readWarnings(), /a restart may resume it/);
  cluster.disk(2).change({ readOnly: false });
  mount("stick");
  await world.pass(30_000);
  assert.equal(await readWarnings(), "");
});
