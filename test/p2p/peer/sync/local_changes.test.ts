import assert from "node:assert/strict";
import { test } from "node:test";
import { FoldersWorld } from "../../cluster/folders_world.ts";
import { patchDisk } from "./patch_disk.ts";

const FILES = 100;
const SYNC_MS = 200;

function filesIn(folder: string): Record<string, string> {
  return Object.fromEntries(Array.from({ length: FILES }, (_, n) => [`${folder}/${n}`, `${n}`]));
}

test("renaming a folder of new downloads does not wait for one disk sync after another", async () => {
  await using world = await FoldersWorld.start(filesIn("d/old"));
  const { cluster } = world;
  using _slowSyncs = patchDisk(world, "open", async (open, path, mode) => {
    const file = await open(path, mode);
    if (!path.startsWith(world.got("d/"))) return file;
    const sync = file.sync.bind(file);
    file.sync = async () => {
      await new Promise<void>((resolve) => cluster.time.at(cluster.time.now() + SYNC_MS, resolve));
      await sync();
    };
    return file;
  });
  await cluster.restart(2);
  await cluster.peer(2).downloadFolder("d", { follow: true });
  await world.rename("d/old", "d/new");
  await world.pass(FILES * SYNC_MS / 4);
  assert.deepEqual(world.downloads(), filesIn("d/new"));
});
