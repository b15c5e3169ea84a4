import assert from "node:assert/strict";
import { test } from "node:test";
import { FoldersWorld } from "../../cluster/folders_world.ts";

const REPOSITORY = { "d/.git/HEAD": "1", "d/.git/refs/main": "2", "d/a": "a" };

/** Starts a follower of a repository whose owner includes `.git`. */
async function followRepository(): Promise<FoldersWorld> {
  const world = await FoldersWorld.start({ ...REPOSITORY, ".troupeignore": "!.git/" });
  await world.cluster.peer(2).downloadFolder("d", { follow: true });
  assert.deepEqual(world.downloads(), REPOSITORY);
  return world;
}

async function confirmDeletions(world: FoldersWorld): Promise<void> {
  await world.cluster.peer(1).share(world.cluster.folders(1).shared, { confirmDeletions: true });
  await world.pass(8_000);
}

test("hidden entries are counted instead of shared, unless included or shared by name", async () => {
  await using world = await FoldersWorld.start({
    ".env": "secret",
    ".github/.token": "secret",
    ".github/ci.yaml": "ci",
    ".listed": "excluded by the owner",
    ".ssh/key": "secret",
    ".troupeignore": "!.github/\n.listed",
    "src/.config/b.txt": "b",
    "src/a.txt": "a",
  });
  const owner = world.cluster.peer(1);
  const { files, hidden } = await owner.refresh();
  assert.deepEqual(files.map(({ name }) => name), [".github/ci.yaml", "src/a.txt"]);
  assert.equal(hidden, 5);
  await assert.rejects(world.cluster.peer(2).download(".env"), { code: "not_found" });
  await owner.share(world.own("src/.config"));
  await owner.share(world.own(".env"));
  const listed = (await world.cluster.peer(2).network()).map(({ name }) => name);
  assert.deepEqual(listed, [".env", ".github/ci.yaml", "b.txt", "src/a.txt"]);
  await world.cluster.disk(1).direct.remove(world.own(".github/.token"));
  assert.equal((await owner.refresh()).hidden, 4);
});

test("a follower of an included .git receives its changes and deletions", async () => {
  await using world = await followRepository();
  world.save("d/.git/HEAD", "3");
  await world.cluster.disk(1).direct.remove(world.own("d/.git/refs/main"));
  await world.pass(10_000);
  assert.deepEqual(world.downloads(), { "d/.git/HEAD": "3", "d/a": "a" });
});

test("a follower keeps the copies that only a default rule excludes", async () => {
  await using world = await followRepository();
  await world.cluster.stop(1);
  await world.cluster.disk(1).direct.remove(world.own(".troupeignore"));
  await world.cluster.restart(1);
  await world.pass(10_000);
  assert.deepEqual((await world.cluster.peer(1).files()).map(({ name }) => name), ["d/a"]);
  assert.match(`${(await world.cluster.peer(2).status()).warnings}`, /keeping hidden files in d/);
  await confirmDeletions(world);
  assert.deepEqual(world.downloads(), REPOSITORY);

  world.save(".troupeignore", ".git/");
  await confirmDeletions(world);
  assert.deepEqual(world.downloads(), { "d/a": "a" });
});

test("a follower deletes the hidden copies that the owner's own rule excludes", async () => {
  await using world = await followRepository();
  world.save(".troupeignore", ".git/");
  await world.pass(10_000);
  assert.deepEqual(world.downloads(), { "d/a": "a" });
});

test("a follower keeps the hidden copies that only a wildcard would include", async () => {
  await using world = await followRepository();
  await world.cluster.stop(1);
  world.save(".troupeignore", "*\n!*/\n!HEAD\n!main\n!a");
  await world.cluster.restart(1);
  await world.pass(10_000);
  assert.deepEqual((await world.cluster.peer(1).files()).map(({ name }) => name), ["d/a"]);
  assert.deepEqual(world.downloads(), REPOSITORY);
});
