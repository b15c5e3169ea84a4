// Another directory at the path of a shared folder keeps syncing, but must not empty the followers.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runLine } from "../../../../src/cli/console/run_line.ts";
import { ConsoleSession, type SessionOptions } from "../../../../src/cli/console/session.ts";
import { costly } from "../../../support/costly.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";
import { addCreationTimes } from "../sync/patch_disk.ts";

const FILES = { "d/a": "a", "d/b": "b", "d/c": "c" };

async function follow(): Promise<FoldersWorld> {
  const world = await FoldersWorld.start(FILES, { peers: 2 });
  await world.cluster.peer(2).downloadFolder("d", { follow: true });
  return world;
}

async function replaceShare(world: FoldersWorld, files: Record<string, string>): Promise<void> {
  const { shared } = world.cluster.folders(1);
  await world.cluster.disk(1).direct.rename(shared, `${shared}.old`);
  for (const [name, text] of Object.entries(files)) world.save(name, text);
}

costly.test("a replaced directory without any former file is offline until the user confirms", async () => {
  await using world = await follow();
  const { cluster } = world;
  const { shared } = cluster.folders(1);
  const reasons: string[] = [];
  cluster.on("file.refused", ({ data }) => void reasons.push(String(data["why"])));
  await replaceShare(world, { "d/x": "stray" });
  for (const restarts of [false, true]) {
    if (restarts) await cluster.restart(1);
    await world.pass(15_000);
    assert.deepEqual(world.downloads(), FILES);
    assert.equal(reasons.length, 1);
    assert.match(reasons.pop()!, /offline.*lacks 3 of 3 files.*share --confirm-deletions \//);
  }
  const options = { cluster, print() {}, printError() {} } as unknown as SessionOptions;
  const refresh = (): Promise<boolean> =>
    runLine(new ConsoleSession(options), "refresh", new AbortController().signal);
  assert.equal(await refresh(), false);
  await cluster.peer(1).share(shared);
  await world.pass(5_000);
  assert.deepEqual(world.downloads(), FILES);

  await cluster.peer(1).share(shared, { confirmDeletions: true });
  await world.pass(5_000);
  assert.deepEqual(world.downloads(), { "d/x": "stray" });
  assert.equal(await refresh(), true);
});

test("an offline folder resumes when its directory returns", async () => {
  await using world = await follow();
  const [{ direct }, { shared }] = [world.cluster.disk(1), world.cluster.folders(1)];
  await replaceShare(world, { "stray": "" });
  await world.pass(15_000);
  await direct.rename(shared, `${shared}.stray`);
  await direct.rename(`${shared}.old`, shared);
  world.save("d/a", "new");
  await world.pass(15_000);
  assert.deepEqual(world.downloads(), { ...FILES, "d/a": "new" });
  assert.deepEqual(world.deleted(), ["d/a: a"]);
});

test("a folder that was copied to a new directory keeps syncing", async () => {
  await using world = await follow();
  await world.cluster.stop(1);
  await replaceShare(world, FILES);
  await world.cluster.restart(1);
  await world.pass(5_000);
  world.save("d/b", "new");
  await world.cluster.disk(1).direct.remove(world.own("d/c"));
  await world.pass(15_000);
  assert.deepEqual(world.downloads(), { "d/a": "a", "d/b": "new" });
});

test("deleting most files of the same directory needs no confirmation after a restart", async () => {
  await using world = await follow();
  await world.cluster.stop(1);
  for (const name of ["d/a", "d/b"]) await world.cluster.disk(1).direct.remove(world.own(name));
  await world.cluster.restart(1);
  await world.pass(15_000);
  assert.deepEqual(world.downloads(), { "d/c": "c" });
});

test("stray files on a mount point inside a shared folder delete nothing", async () => {
  await using world = await follow();
  const [disk, point] = [world.cluster.disk(1), world.own("d/usb")];
  disk.makeDirectory(point);
  disk.mount(point, "stick");
  world.save("d/usb/photo", "photo");
  await world.pass(15_000);
  disk.mount(point);
  for (const name of ["d/usb/1.log", "d/usb/2.log"]) world.save(name, "log");
  await world.pass(25_000);
  assert.equal(world.downloads()["d/usb/photo"], "photo");
  await world.cluster.peer(1).share(point, { confirmDeletions: true });
  await world.pass(5_000);
  assert.deepEqual(world.deleted(), ["d/usb/photo: photo"]);
});

for (const place of ["the system disk", "a mounted disk"]) {
  costly.test(`a folder that is rebuilt on ${place} keeps syncing`, async () => {
    await using world = await FoldersWorld.start({}, { peers: 2 });
    using _times = addCreationTimes(world);
    const [{ cluster }, disk] = [world, world.cluster.disk(1)];
    const build = (text: string): void => {
      for (const name of ["index", text]) {
        disk.put(`/data/dist/${name}`, new TextEncoder().encode(text));
      }
    };
    disk.makeDirectory("/data");
    if (place === "a mounted disk") disk.mount("/data", "first disk");
    build("one");
    await cluster.restart(1);
    await cluster.peer(1).share("/data/dist");
    await world.pass(10_000);
    await cluster.peer(2).downloadFolder("", { follow: true });
    await disk.direct.rename("/data/dist", "/data/old");
    build("two");
    await world.pass(25_000);
    assert.deepEqual(world.downloads(), { index: "two", two: "two" });

    disk.mount("/data", "second disk");
    build("three");
    await world.pass(25_000);
    assert.deepEqual(world.downloads(), { index: "two", two: "two" });
  });
}

test("a restore deletes the missing files only after files have stopped arriving", async () => {
  const names = [..."abcdefghijkl"];
  await using world = await FoldersWorld.start(
    Object.fromEntries(names.map((name) => [name, name])),
    { peers: 2 },
  );
  await world.cluster.peer(2).downloadFolder("", { follow: true });
  await replaceShare(world, {});
  for (const name of names.slice(1)) {
    world.save(name, name);
    await world.pass(2_000);
    assert.deepEqual(world.deleted(), []);
  }
  await world.pass(15_000);
  assert.deepEqual(world.deleted(), ["a: a"]);
});

test("another disk with all names is reported as changed, not as incomplete", async () => {
  await using world = await follow();
  world.cluster.disk(1).mount(world.cluster.folders(1).shared, "card");
  for (const [name, text] of Object.entries({ ...FILES, "d/a": "edited" })) world.save(name, text);
  const { refused } = await world.cluster.peer(1).refresh();
  assert.match(refused[0]!.why, /has other contents in at least 1 of 3 files/);
});
