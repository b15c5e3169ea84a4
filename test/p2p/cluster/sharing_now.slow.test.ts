// Who asks for a name gets what its owner has now, or hears why not.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fileIdOf } from "../../../src/p2p/sharing/mod.ts";
import { hashing } from "../sharing/download_world.ts";
import { FoldersWorld } from "./folders_world.ts";
import { bytes, sha256 } from "./support.ts";

const MIB = 2 ** 20;

test("a download just after a save waits for the new version instead of using another peer's copy", async () => {
  for (const after of [0, 500]) {
    await using world = await FoldersWorld.start({ "menu/today.txt": "soup" }, { peers: 4 });
    const { cluster } = world;
    await cluster.peer(2).download("menu/today.txt");
    await world.pass(2_000);
    world.save("menu/today.txt", "stew");
    await world.pass(after);
    const notes = new Set<string | undefined>();
    const onProgress = ({ note }: { note?: string }): void => void notes.add(note);
    const both = Promise.all([
      cluster.peer(3).download("menu/today.txt", { onProgress }),
      cluster.peer(4).downloadFolder("menu"),
    ]);
    const [, folder] = await cluster.time.wait("both", both);
    assert.deepEqual([folder.files, folder.failed, folder.partial], [1, [], undefined]);
    for (const peer of [3, 4]) {
      assert.deepEqual(world.downloads(peer), { "menu/today.txt": "stew" });
    }
    assert.match([...notes].join(), /waiting for menu\/today.txt, which peer-1 is still scanning/);
  }
});

test("a just-saved file stays listed, and a new file is downloaded with its folder", async () => {
  await using world = await FoldersWorld.start({ "d/a": "a" });
  const { cluster } = world;
  world.save("d/a", "a, again");
  world.save("d/b", "b");
  await world.pass(500);
  for (const files of [await cluster.peer(1).files(), await cluster.peer(2).network()]) {
    assert.deepEqual(files.map(({ name, changing }) => [name, changing]), [["d/a", true]]);
  }
  assert.equal((await cluster.peer(2).downloadFolder("d")).files, 2);
  assert.deepEqual(world.downloads(), { "d/a": "a, again", "d/b": "b" });
});

/** The first peer adds `size` bytes to a file each second. */
async function growing(
  world: FoldersWorld,
  name: string,
  size: number,
  seconds: number,
): Promise<void> {
  await using file = await world.cluster.disk(1).direct.open(world.own(name), "create");
  for (let second = 0; second < seconds; second++) {
    await file.write(new Uint8Array(size).fill(65 + second % 26), second * size);
    world.cluster.disk(1).touch(world.own(name), (await file.stat()).mtime);
    await world.pass(1_000);
  }
}

test("a log file that grows every second downloads as a consistent snapshot", async () => {
  await using world = await FoldersWorld.start({ "logs/readme": "" });
  let came: string | undefined;
  const writing = growing(world, "logs/app.log", 1, 40);
  const done = world.cluster.peer(2).downloadFolder("logs").finally(() =>
    came = world.downloads()["logs/app.log"]
  );
  await writing;
  assert.deepEqual((await done).failed, []);
  assert.match(came ?? "", /^ABCDEFGHIJKLMNOPQRSTUVWXYZ[A-Z]{1,10}$/);
});

test("a file that is being copied is never shared partially, and a folder download reports it", async () => {
  await using world = await FoldersWorld.start({ "films/list": "" });
  const writing = growing(world, "films/long.mkv", 300_000, 125);
  const done = world.cluster.peer(2).downloadFolder("films");
  await writing;
  const { files, failed } = await done;
  assert.deepEqual([files, failed.map(({ name }) => name)], [1, ["films/long.mkv"]]);
  assert.match(failed[0]!.why, /still being written/);
});

test("a longer version with different content never replaces a downloaded file", async () => {
  const first = bytes(300_000);
  await using world = await FoldersWorld.start({ "report": first });
  const { path } = await world.cluster.peer(2).download("report");
  const second = bytes(300_100);
  second[299_999]! ^= 1;
  world.save("report", second);
  await world.pass(20_000);
  assert.deepEqual(world.cluster.disk(2).read(path), first);
});

test("a renamed or removed file does not return through other peers' copies", async () => {
  await using world = await FoldersWorld.start({
    "d/draft": "text",
    "d/junk": "junk",
    "d/old/a": "a",
  });
  const { cluster } = world;
  await cluster.peer(2).downloadFolder("d");
  await world.rename("d/draft", "d/final");
  await world.rename("d/old", "d/new");
  await cluster.disk(1).direct.remove(world.own("d/junk"));
  // Nor does its owner need to remember it.
  await cluster.restart(1);
  await cluster.peer(3).downloadFolder("d");
  assert.deepEqual(world.downloads(3), { "d/final": "text", "d/new/a": "a" });
  assert.equal(await cluster.disk(3).direct.stat(world.got("d/old", 3)), undefined);
  await assert.rejects(cluster.peer(3).download("d/junk"), {
    code: "not_found",
    message: /removed or renamed/,
  });
  const [copy] = await cluster.peer(3).search("d/junk");
  assert.equal(copy?.gone, true);
  assert.equal((await cluster.peer(3).download(copy.fileId)).size, 4);
});

test("a name resolves to the newest copy while its owner is away", async () => {
  await using world = await FoldersWorld.start({ "d/a": "one" }, { peers: 5 });
  const { cluster } = world;
  for (const peer of [2, 3]) await cluster.peer(peer).download("d/a");
  world.save("d/a", "two");
  await cluster.peer(4).download("d/a");
  await cluster.crash(1, "terminate", { hold: true });
  await world.pass(10_000);
  await cluster.peer(5).downloadFolder("d");
  assert.deepEqual(world.downloads(5), { "d/a": "two" });
});

test("a renamed file is not rehashed, even if its peer was down during the rename", async () => {
  await using world = await FoldersWorld.start({ "films/a": bytes(MIB) });
  const { cluster } = world;
  // It was read in the moment in which it was written, and so once more.
  await world.pass(15_000);
  const { fileId } = (await cluster.peer(1).files())[0]!;
  // Who read it would find another content.
  cluster.disk(1).decay(world.own("films/a"), 5);
  const known = async (): Promise<string[][]> =>
    (await cluster.peer(1).files()).map((file) => [file.name, file.fileId]);
  await world.rename("films", "movies");
  await world.pass(300);
  assert.deepEqual(await known(), [["movies/a", fileId]]);
  await cluster.crash(1);
  await world.rename("movies/a", "b");
  await world.pass(5_000);
  assert.deepEqual(await known(), [["b", fileId]]);
});

test("a smaller file is announced long before a huge file, regardless of name order", async () => {
  await using world = await FoldersWorld.start({});
  const { cluster } = world;
  const disk = cluster.disk(1).direct;
  cluster.disk(1).makeDirectory("/media");
  for (const [name, size] of [["a.img", 129 * MIB], ["film", 17 * MIB]] as const) {
    await using file = await disk.open(`/media/${name}`, "create");
    await file.truncate(size);
  }
  const stop = cluster.peer(1).share("/media").catch(() => {});
  let names: string[] = [];
  while (names.length === 0) {
    await world.pass(5);
    names = (await cluster.peer(2).search("m")).map(({ name }) => name);
  }
  assert.deepEqual(names, ["film"]);
  await cluster.crash(1, "terminate", { hold: true });
  await stop;
});

test("the downloads folder shares only unmodified downloads", async () => {
  await using world = await FoldersWorld.start({ "contract": "terms", "map": "map" });
  const { cluster } = world;
  await cluster.peer(2).downloadFolder("");
  world.edit("contract", "terms, and my remarks");
  world.edit("passport", "scan");
  for (const restarts of [false, true]) {
    if (restarts) await cluster.restart(2);
    await world.pass(12_000);
    assert.deepEqual(await world.network(), ["contract peer-1", "map peer-1,peer-2"]);
  }
  await cluster.peer(2).share(cluster.folders(2).downloads);
  assert.deepEqual((await cluster.peer(2).files()).map(({ name }) => name), [
    "contract",
    "map",
    "passport",
  ]);
  // What was fetched is a copy there all the same.
  world.save("map", "new map");
  await cluster.peer(3).downloadFolder("");
  assert.deepEqual(world.downloads(3), { contract: "terms", map: "new map", passport: "scan" });
});

test("an unmounted disk is reported, is not treated as empty, and is detected when it returns", async () => {
  for (const [point, folder] of [["", "d"], ["/d/stick", "d/stick"]] as const) {
    await using world = await FoldersWorld.start({});
    const { cluster } = world;
    const [disk, path] = [cluster.disk(1), `${cluster.folders(1).shared}${point}`];
    disk.makeDirectory(path);
    disk.mount(path, "stick");
    world.save(`${folder}/a`, "a");
    await world.pass(15_000);
    await cluster.peer(2).downloadFolder("d", { follow: true });
    await cluster.peer(2).unfollow("d");
    world.save(`${folder}/b`, "b");
    await world.pass(3_000);
    disk.mount(path);
    for (const restarts of [false, true]) {
      if (restarts) await cluster.restart(1);
      await world.pass(12_000);
      const { failed } = await cluster.peer(3).downloadFolder("d");
      assert.deepEqual(failed.map(({ name }) => name), [
        folder,
        `${folder}/b`,
      ]);
      assert.match(
        failed[0]!.why,
        /^peer-1 cannot share it: its disk or shared folder is unavailable\. Run status on the owner/,
      );
      assert.deepEqual(world.downloads(3), { [`${folder}/a`]: "a" });
    }
    disk.mount(path, "stick");
    await world.pass(12_000);
    assert.equal((await cluster.peer(3).download(`${folder}/b`)).size, 1);
  }
});

test("nothing is saved at the mount point of a missing downloads disk, and following resumes when it returns", async () => {
  await using world = await FoldersWorld.start({ "d/a": "a", "large": "x".repeat(MIB) });
  const { cluster } = world;
  const [disk, path] = [cluster.disk(2), cluster.folders(2).downloads];
  disk.mount(path, "stick");
  await cluster.restart(2);
  await world.pass(3_000);
  await cluster.peer(2).downloadFolder("d", { follow: true });
  disk.mount(path);
  world.save("d/b", "b");
  await assert.rejects(cluster.peer(2).download("large"), /The disk is not mounted/);
  await assert.rejects(cluster.peer(2).downloadFolder(""), /The disk is not mounted/);
  await world.pass(60_000);
  assert.deepEqual(world.downloads(2), {});
  disk.mount(path, "stick");
  await world.pass(60_000);
  assert.deepEqual(world.downloads(2), { "d/a": "a", "d/b": "b" });
});

test("changes that the watcher missed are found within 15 s", async () => {
  await using world = await FoldersWorld.start({ "d/changed": "1", "d/removed": "1" });
  const disk = world.cluster.disk(1).direct;
  await world.pass(30_000);
  {
    // Of this no watcher hears.
    await using file = await disk.open(world.own("d/changed"), "write");
    await file.write(new Uint8Array(2), 0);
  }
  await world.pass(15_000);
  assert.deepEqual((await world.cluster.peer(2).network()).map(({ size }) => size), [2, 1]);
});

test("ignore patterns take effect as soon as they are saved", async () => {
  const names = [
    ".env",
    "a.txt",
    "a.tmp",
    "~$a.docx",
    ".DS_Store",
    "b.crdownload",
    "web/node_modules/x.js",
    "web/keep.tmp",
    "web/out/a",
    "out/a",
  ];
  await using world = await FoldersWorld.start(
    {
      ...Object.fromEntries(names.map((name) => [name, "x"])),
      "web/.troupeignore": "!keep.tmp\n/out/\n",
    },
    { ignore: ["*.tmp", "node_modules/", "!.env"] },
  );
  const shared = async (): Promise<string[]> =>
    (await world.cluster.peer(2).network()).map(({ name }) => name);
  assert.deepEqual(await shared(), [".env", "a.txt", "out/a"]);
  world.save(".troupeignore", ".*\n");
  world.save("web/node_modules/y.js", "y");
  await world.pass(3_000);
  assert.deepEqual(await shared(), ["a.txt", "out/a"]);
  const { files, failed } = await world.cluster.peer(2).downloadFolder("", { ignore: ["out/"] });
  assert.deepEqual([files, failed], [1, []]);
});

test("hashes from an earlier release stay valid, and its downloads are shared once another peer has the same file", async () => {
  await using world = await FoldersWorld.start({ "song": "la" });
  const { cluster } = world;
  const disk = cluster.disk(2);
  await cluster.crash(2, "terminate", { hold: true });
  const lines = ['troupe-manifests 1 "peer-2"'];
  for (const [name, text] of [["song", "la"], ["scan", "me"], ["own", "it"]] as const) {
    const path = name === "own" ? world.own(name, 2) : world.got(name);
    disk.put(path, new TextEncoder().encode(text));
    const { size, mtime, ctime, inode } = (await disk.direct.stat(path))!;
    const chunks = sha256(text);
    const fileId = fileIdOf(hashing, size, 262_144, Buffer.from(chunks, "hex"));
    // As 830b585 and 78d6c28 wrote them.
    lines.push(
      JSON.stringify({ name, path, size, mtime, ctime, inode, chunkSize: 262_144, fileId, chunks }),
    );
  }
  // Who read it would find another content.
  disk.decay(world.own("own", 2), 0);
  const store = lines.map((line) => `${sha256(line).slice(0, 8)} ${line}\n`).join("");
  disk.put("/troupe/state/peer-2/manifests", new TextEncoder().encode(store));
  await cluster.restart(2);
  await world.pass(15_000);
  assert.deepEqual(await world.network(), ["own peer-2", "song peer-1,peer-2"]);
  assert.ok(store.includes((await cluster.peer(2).files())[0]!.fileId));
});
