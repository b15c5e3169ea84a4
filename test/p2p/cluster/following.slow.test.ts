// Getting a folder again, and following it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { FoldersWorld } from "./folders_world.ts";
import { bytes } from "./support.ts";

const MIB = 2 ** 20;

test("downloading again replaces unedited files, keeps edits and restores removed files", async () => {
  await using world = await FoldersWorld.start({
    "d/plan": "1",
    "d/mine": "1",
    "d/lost": "1",
    "d/old": "old",
  });
  const peer = world.cluster.peer(2);
  await peer.downloadFolder("d");
  world.edit("d/mine", "my words");
  await world.cluster.disk(2).direct.remove(world.got("d/lost"));
  await world.cluster.disk(1).direct.remove(world.own("d/old"));
  for (const version of ["2", "3"]) {
    for (const name of ["d/plan", "d/mine"]) world.save(name, version);
    const { kept, failed } = await peer.downloadFolder("d", { replace: true });
    assert.deepEqual([kept, failed], [["d/mine"], []]);
  }
  assert.deepEqual(world.downloads(), {
    "d/lost": "1",
    "d/mine": "my words",
    "d/mine (2)": "3",
    "d/old": "old",
    "d/plan": "3",
  });
  assert.deepEqual(world.deleted(), ["d/mine (2): 2", "d/plan: 1", "d/plan: 2"]);
  world.save("d/plan", "4");
  assert.equal((await peer.download("d/plan")).name, "d/plan (2)", "unasked, both are kept");
});

test("a local edit is kept even if the watcher missed it", async () => {
  await using world = await FoldersWorld.start({ "plan": "1" }, { watch: false });
  const peer = world.cluster.peer(2);
  await peer.download("plan");
  world.edit("plan", "x");
  world.save("plan", "2");
  await world.cluster.peer(1).refresh();
  await peer.download("plan", { replace: true });
  assert.deepEqual(world.downloads(), { "plan": "x", "plan (2)": "2" });
});

test("only the changed chunks of a large file are downloaded, and none after a rename", async () => {
  const film = bytes(4 * MIB);
  await using world = await FoldersWorld.start({ "d/film": film, "d/note": "note" });
  const { cluster } = world;
  const peer = cluster.peer(2);
  await peer.downloadFolder("d");
  film[2 * MIB]! ^= 1;
  world.save("d/film", film);
  const changed = await peer.download("d/film", { replace: true });
  assert.deepEqual([changed.from, changed.reused], [{ "peer-1": MIB / 4 }, 4 * MIB - MIB / 4]);
  assert.deepEqual(cluster.disk(2).read(changed.path), film);
  assert.equal(cluster.disk(2).read(changed.replaced!)?.length, 4 * MIB);
  await world.rename("d/film", "d/movie");
  await world.rename("d/note", "d/memo");
  const { files, bytes: came, deleted } = await peer.downloadFolder("d", { replace: true });
  assert.deepEqual(
    [files, came, deleted, Object.keys(world.downloads())],
    [2, 0, undefined, [
      "d/memo",
      "d/movie",
    ]],
  );
  await world.rename("d", "e");
  assert.deepEqual((await peer.download("e/movie")).from, {});
});

test("a file replaces a folder of the same name, and the reverse", async () => {
  await using world = await FoldersWorld.start({ "d/vars": "file", "d/docs/a": "a" });
  const [peer, disk] = [world.cluster.peer(2), world.cluster.disk(1).direct];
  await peer.downloadFolder("d");
  for (const name of ["d/vars", "d/docs/a"]) await disk.remove(world.own(name));
  await disk.removeDirectory!(world.own("d/docs"));
  world.save("d/vars/vars", "inner");
  world.save("d/docs", "now a file");
  await world.pass(3_000);
  assert.deepEqual((await peer.downloadFolder("d", { replace: true })).failed, []);
  assert.deepEqual(world.downloads(), { "d/docs": "now a file", "d/vars/vars": "inner" });
});

test("a followed folder stays in sync across restarts until unfollow()", async () => {
  await using world = await FoldersWorld.start({
    "d/a": "1",
    "d/b": "b",
    "d/mine": "1",
    "d/unwanted": "u",
    "d/sub/c": "c",
  });
  const { cluster } = world;
  const peer = cluster.peer(2);
  const named: unknown[] = [];
  cluster.on("file.left_out", ({ data }) => void named.push(data["name"]));
  const notes = async (): Promise<unknown[]> =>
    (await peer.status()).transfers.map(({ name, following, note }) => [name, following, note]);
  assert.equal((await peer.downloadFolder("d", { follow: true })).files, 5);
  await world.pass(3_000);
  assert.deepEqual(await notes(), [["d", true, "up to date"]]);
  world.edit("d/mine", "my words");
  await cluster.disk(2).direct.remove(world.got("d/unwanted"));
  for (const name of ["d/a", "d/mine", "d/new"]) world.save(name, "2");
  await world.pass(5_000);
  assert.deepEqual(
    [named, await notes()],
    [
      ["d/mine"],
      [[
        "d",
        true,
        "1 file edited locally, 1 file deleted locally",
      ]],
    ],
  );

  await cluster.crash(2);
  await cluster.disk(1).direct.remove(world.own("d/b"));
  await world.rename("d/sub", "d/other");
  await world.pass(15_000);
  const now = { "d/a": "2", "d/mine": "my words", "d/new": "2", "d/other/c": "c" };
  assert.deepEqual([world.downloads(), world.deleted()], [now, ["d/a: 1", "d/b: b"]]);
  assert.equal(await cluster.disk(2).direct.stat(world.got("d/sub")), undefined);

  assert.deepEqual(
    [await peer.unfollow("d/"), await peer.unfollow("d"), await notes()],
    [true, false, []],
  );
  await cluster.restart(2);
  world.save("d/a", "3");
  await world.pass(15_000);
  assert.deepEqual(world.downloads(), now);
});

test("a follower keeps its files while the owner or its disk is away, and gets newer versions from other peers", async () => {
  await using world = await FoldersWorld.start({ "d/a": "1", "d/b": "b" }, { peers: 5 });
  const { cluster } = world;
  await cluster.peer(4).downloadFolder("d");
  await cluster.peer(2).downloadFolder("d", { follow: true });
  await cluster.crash(2, "terminate", { hold: true });
  world.save("d/a", "2");
  await world.pass(10_000);
  await cluster.peer(3).downloadFolder("d");
  await cluster.crash(1, "terminate", { hold: true });
  await cluster.restart(2);
  await world.pass(15_000);
  const now = { "d/a": "2", "d/b": "b" };
  assert.deepEqual(world.downloads(), now);
  assert.equal(
    (await cluster.peer(2).status()).transfers[0]?.note,
    "no peer that shares the folder is available",
  );
  cluster.disk(1).mount(cluster.folders(1).shared, "another");
  await cluster.restart(1);
  await cluster.crash(3, "terminate", { hold: true });
  await world.pass(20_000);
  assert.deepEqual(world.downloads(), now);
});

test("deleted files are purged after 30 days", async () => {
  await using world = await FoldersWorld.start({});
  const today = new Date((await world.cluster.disk(2).direct.stat("/"))!.mtime);
  const day = (ago: number): string =>
    new Date(today.getTime() - ago * 86_400_000).toISOString().slice(0, 10);
  for (const folder of [day(29), day(31), `${day(31)} (2)`, "mine"]) {
    world.edit(`.troupe/deleted/${folder}/d/a`, folder);
  }
  await world.cluster.restart(2);
  await world.pass(1_000);
  assert.deepEqual(world.deleted(), [`d/a: ${day(29)}`, "d/a: mine"]);
});

test("a resumable download continues after a restart, unless it was cancelled", async () => {
  const files = { "film": bytes(4 * MIB), "d/a": bytes(4 * MIB, 2), "other": bytes(4 * MIB, 3) };
  await using world = await FoldersWorld.start(files, { limits: { downBytesPerSecond: 2 * MIB } });
  const { cluster } = world;
  const peer = cluster.peer(2);
  const resume = { resume: true };
  const all = Promise.allSettled([
    peer.download("film", resume),
    peer.downloadFolder("d", resume),
    peer.download("other", resume),
  ]);
  await world.pass(2_000);
  await peer.cancel((await peer.status()).transfers.find(({ name }) => name === "other")!.id);
  await world.pass(100);
  await cluster.crash(2);
  await cluster.time.wait("their ends", all);
  await world.pass(20_000);
  assert.deepEqual(Object.keys(world.downloads()), ["d/a", "film"]);
  assert.deepEqual((await peer.status()).transfers, []);
  assert.equal(cluster.disk(2).read(world.got(".troupe/wanted")), undefined);
});

test("a pattern downloads matching files from any subfolder", async () => {
  await using world = await FoldersWorld.start({ "a.jpg": "a", "d/B.JPG": "b", "e/c.txt": "c" });
  await world.cluster.peer(2).downloadFolder("", { matching: "*.jpg" });
  assert.deepEqual(world.downloads(), { "a.jpg": "a", "d/B.JPG": "b" });
  await assert.rejects(world.cluster.peer(2).downloadFolder("", { matching: "*.png" }), {
    code: "not_found",
  });
});

test("a file saved under a numbered name is reported as such, not as edited, missing or deleted", async () => {
  await using world = await FoldersWorld.start({ "d/c": "first" });
  const { cluster } = world;
  const told: string[] = [];
  for (const kind of ["file.beside", "file.left_out"]) {
    cluster.on(kind, ({ data }) => void told.push(`${data["name"]}: ${data["as"] ?? data["why"]}`));
  }
  await cluster.peer(2).downloadFolder("d", { follow: true });
  world.save("d/c", "second", 3);
  await world.pass(10_000);
  world.edit("d/clash", "mine");
  world.save("d/clash", "theirs");
  await world.pass(10_000);
  assert.deepEqual(told, ["d/c: d/c (2)", "d/clash: d/clash (2)"]);
  const gone = (await cluster.peer(1).network()).filter(({ gone }) => gone);
  assert.deepEqual(gone, []);
});

for (
  const [remover, left, away] of [
    [1, { "d/c": "second" }, "d/c: first"],
    [3, { "d/c": "first" }, "d/c (2): second"],
  ] as const
) {
  test(`with two owners of a name, the copy from peer-${remover} is deleted on removal but not on absence`, async () => {
    await using world = await FoldersWorld.start({ "d/c": "first" }, { peers: 5 });
    const { cluster } = world;
    await cluster.peer(2).downloadFolder("d", { follow: true });
    world.save("d/c", "second", 3);
    await world.pass(10_000);
    await cluster.crash(remover, "terminate", { hold: true });
    await world.pass(20_000);
    assert.deepEqual(world.downloads(), { "d/c": "first", "d/c (2)": "second" });
    await cluster.restart(remover);
    await world.pass(10_000);
    await cluster.disk(remover).direct.remove(world.own("d/c", remover));
    await world.pass(10_000);
    assert.deepEqual([world.downloads(), world.deleted()], [left, [away]]);
  });
}

for (
  const [what, name, more] of [
    ["that an owner has a file of, too", "d/c", ["d/c (2)"]],
    ["for which the name is cut", `d/${"c".repeat(253)}`, []],
  ] as const
) {
  test(`a numbered copy is left unchanged ${what}`, async () => {
    await using world = await FoldersWorld.start({ [name]: "first" });
    await world.cluster.peer(2).downloadFolder("d", { follow: true });
    world.save(name, "second", 3);
    await world.pass(10_000);
    for (const other of more) world.save(other, other);
    await world.pass(20_000);
    assert.deepEqual(
      [Object.values(world.downloads()).sort(), world.deleted()],
      [[...more, "first", "second"], []],
    );
  });
}

test("a numbered copy is tracked by its original name, even beside two owners of other content", async () => {
  await using world = await FoldersWorld.start({ "d/c.txt": "first" }, { peers: 5 });
  await world.cluster.peer(2).downloadFolder("d", { follow: true, matching: "*c.txt" });
  world.save("d/c.txt", "first", 4);
  world.save("d/c.txt", "second", 3);
  await world.pass(10_000);
  await world.cluster.disk(3).direct.remove(world.own("d/c.txt", 3));
  await world.pass(10_000);
  assert.deepEqual(
    [world.downloads(), world.deleted()],
    [{ "d/c.txt": "first" }, [
      "d/c (2).txt: second",
    ]],
  );
});

test("a follower of one peer's folder applies its deletions and reports its absence", async () => {
  const files = { "d/a": "a", "d/b": "b", "d/sub/c": "c" };
  await using world = await FoldersWorld.start(files, { peers: 5 });
  const { cluster } = world;
  const peer = cluster.peer(2);
  const note = async (): Promise<unknown> => (await peer.status()).transfers[0]?.note;
  for (const name of ["d/b", "d/more"]) world.save(name, "other", 3);
  await world.pass(5_000);
  await peer.downloadFolder("d", { follow: true, holder: "peer-1" });
  await peer.download("d/b", { holder: "peer-3" });
  await cluster.disk(1).direct.remove(world.own("d/a"));
  await world.rename("d/sub", "d/moved");
  await world.pass(10_000);
  assert.deepEqual(
    [world.downloads(), world.deleted(), await note()],
    [{ "d/b": "b", "d/b (2)": "other", "d/moved/c": "c" }, ["d/a: a"], "up to date"],
  );
  await cluster.crash(1, "terminate", { hold: true });
  await world.pass(20_000);
  assert.equal(await note(), "peer-1 is unavailable or does not share the folder");
});

test("a follower of a peer's copies keeps the files that the peer keeps", async () => {
  await using world = await FoldersWorld.start({ "d/a": "a", "d/b": "b" });
  const { cluster } = world;
  await cluster.peer(3).downloadFolder("d");
  await world.pass(3_000);
  await cluster.peer(2).downloadFolder("d", { follow: true, holder: "peer-3" });
  await cluster.disk(1).direct.remove(world.own("d/a"));
  await world.pass(10_000);
  await cluster.crash(3, "terminate", { hold: true });
  await world.pass(20_000);
  assert.deepEqual(world.deleted(), [], "while it is away");
  await cluster.restart(3);
  await world.pass(10_000);
  assert.deepEqual([world.downloads(), world.deleted()], [{ "d/a": "a", "d/b": "b" }, []]);
  await cluster.disk(3).direct.remove(world.got("d/a", 3));
  await world.pass(10_000);
  assert.deepEqual([world.downloads(), world.deleted()], [{ "d/b": "b" }, ["d/a: a"]]);
});

test("removing an edited file and its numbered copy restores the owner's version under its name", async () => {
  await using world = await FoldersWorld.start({ "d/plan": "1" });
  const peer = world.cluster.peer(2);
  await peer.downloadFolder("d", { follow: true });
  world.edit("d/plan", "mine");
  world.save("d/plan", "2");
  await world.pass(10_000);
  const { beside } = await peer.downloadFolder("d", { replace: true });
  assert.deepEqual(beside, [{ name: "d/plan", as: "d/plan (2)" }]);
  for (const name of ["d/plan", "d/plan (2)"]) {
    await world.cluster.disk(2).direct.remove(world.got(name));
  }
  await peer.downloadFolder("d", { replace: true });
  world.save("d/plan", "3");
  await world.pass(10_000);
  assert.deepEqual(world.downloads(), { "d/plan": "3" });
});

test("the trash keeps the first and the last nine versions of one day", async () => {
  await using world = await FoldersWorld.start({ "d/plan": "10" });
  for (let version = 11; version <= 25; version++) {
    await world.cluster.peer(2).downloadFolder("d", { replace: true });
    world.save("d/plan", `${version}`);
  }
  const kept = [10, 15, 16, 17, 18, 19, 20, 21, 22, 23];
  assert.deepEqual(world.deleted(), kept.map((version) => `d/plan: ${version}`));
  const last = world.cluster.disk(2).files().find((path) => path.includes(" (10)/"));
  assert.equal(new TextDecoder().decode(world.cluster.disk(2).read(last!)), "23");
});
