// A download succeeds only if every selected name is in the download folder.

import assert from "node:assert/strict";
import { test } from "node:test";
import { FoldersWorld } from "../../cluster/folders_world.ts";

/** Rules that cannot be decoded make their folder unavailable. */
const BAD_RULES = Uint8Array.of(0xc3, 0x28);

async function failures(world: FoldersWorld, folder: string, options = {}): Promise<string[]> {
  const { failed } = await world.cluster.peer(2).downloadFolder(folder, options);
  return failed.map(({ name }) => name).sort();
}

test("a download includes files that equal the downloader's own, but not its other files", async () => {
  const files = { "d/empty": "", "d/large": "x".repeat(300_000), "d/license": "MIT" };
  await using world = await FoldersWorld.start(files);
  for (const [name, text] of Object.entries({ ...files, "d/mine": "1" })) world.save(name, text, 2);
  await world.pass(4_000);
  for (const options of [{}, {}, { follow: true }]) {
    assert.deepEqual(await failures(world, "d", options), []);
    assert.deepEqual(world.downloads(), files);
  }
});

test("a download from holders includes the owner's numbered names, but not theirs", async () => {
  const files = { "d/a": "same", "d/a (2)": "same", "d/b": "1" };
  await using world = await FoldersWorld.start(files);
  await world.cluster.peer(3).downloadFolder("d");
  world.save("d/b", "2");
  await world.pass(4_000);
  await world.cluster.peer(3).downloadFolder("d");
  await world.cluster.stop(1);
  await world.pass(6_000);
  await world.cluster.peer(2).downloadFolder("d");
  assert.deepEqual(world.downloads(), files);
});

test("patterns report an unavailable folder that may match, and ignore refused names", async () => {
  await using world = await FoldersWorld.start({
    "open/a.ogg": "a",
    "open/a\tb.bak": "b",
    "shut/.troupeignore": BAD_RULES,
  });
  assert.deepEqual(await failures(world, "", { matching: "*.ogg" }), ["shut"]);
  assert.deepEqual(await failures(world, "", { matching: "open/*.ogg" }), []);
  assert.deepEqual(await failures(world, "", { ignore: ["shut/", "*.bak"] }), []);
});

for (const [peer, whose] of [[1, "share"], [3, "owner"]] as const) {
  test(`a readable folder does not hide an unavailable namesake of another ${whose}`, async () => {
    await using world = await FoldersWorld.start({ "d/a": "a" });
    world.cluster.disk(peer).put("/other/d/.troupeignore", BAD_RULES);
    await world.cluster.peer(peer).share("/other");
    assert.deepEqual(await failures(world, "d"), ["d"]);
    assert.deepEqual(world.downloads(), { "d/a": "a" });
  });
}

test("a follow is not up to date while the whole folder of one of two owners is offline", async () => {
  await using world = await FoldersWorld.start({ "d/a": "a" });
  world.save("d/b", "b", 3);
  await world.pass(4_000);
  await failures(world, "d", { follow: true });
  world.save(".troupeignore", BAD_RULES, 3);
  await world.pass(6_000);
  assert.match((await world.cluster.peer(2).status()).transfers[0]!.note!, /unavailable/);
  await world.loseCache(3);
  await world.pass(8_000);
  assert.deepEqual(await failures(world, ""), ["*"]);
});
