// A download returns the owner's current file, or says that it could not.

import assert from "node:assert/strict";
import { test } from "node:test";
import { costly } from "../../../support/costly.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";
import { addCreationTimes, patchDisk } from "../sync/patch_disk.ts";

const FIRST_BUILD = { "site/index": "first", "site/first.js": "1" };
const SECOND_BUILD = { "site/index": "second", "site/second.js": "2" };

/** Lets the second peer download the first build, and then removes the owner's shared folder. */
async function removeBuild(): Promise<FoldersWorld> {
  const world = await FoldersWorld.start({});
  const { cluster } = world;
  world.patches.push(addCreationTimes(world));
  build(world, FIRST_BUILD);
  await cluster.restart(1);
  await world.pass(10_000);
  await cluster.peer(2).downloadFolder("site");
  await world.pass(3_000);
  const { shared } = cluster.folders(1);
  await cluster.disk(1).direct.rename(shared, `${shared}.old`);
  return world;
}

function build(world: FoldersWorld, files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) world.save(name, text);
}

for (const [name, text] of Object.entries(SECOND_BUILD)) {
  costly.test(`download() of ${name} waits for a rebuilt folder, and reports the wait`, async () => {
    await using world = await removeBuild();
    build(world, SECOND_BUILD);
    const notes: unknown[] = [];
    await world.cluster.peer(3).download(name, { onProgress: ({ note }) => notes.push(note) });
    assert.deepEqual(world.downloads(3), { [name]: text });
    assert.match(String(notes[0]), /^waiting for .* peer-1/);
  });
}

for (const folder of ["site", ""]) {
  costly.test(`downloadFolder("${folder}") waits for a rebuilt folder`, async () => {
    await using world = await removeBuild();
    build(world, SECOND_BUILD);
    const { failed } = await world.cluster.peer(3).downloadFolder(folder);
    assert.deepEqual([world.downloads(3), failed], [SECOND_BUILD, []]);
  });

  costly.test(`downloadFolder("${folder}") reports a missing shared folder`, async () => {
    await using world = await removeBuild();
    const { failed } = await world.cluster.peer(3).downloadFolder(folder);
    assert.match(failed.map(({ why }) => why).join(), /unavailable|offline/);
  });
}

for (const [method, name] of [["download", "site/index"], ["downloadFolder", "site"]] as const) {
  costly.test(`${method}() can be cancelled while it waits for a rebuilt folder`, async () => {
    await using world = await removeBuild();
    build(world, SECOND_BUILD);
    const peer = world.cluster.peer(3);
    const rejected = assert.rejects(peer[method](name), /cancelled/);
    await world.pass(1_000);
    const [{ id, note } = assert.fail("no transfer")] = (await peer.status()).transfers;
    assert.match(note!, /^waiting for .*peer-1/);
    assert.equal(await peer.cancel(id), true);
    await rejected;
    assert.deepEqual(world.downloads(3), {});
  });
}

test("download() returns a copy of the last shared version while the folder is missing", async () => {
  await using world = await removeBuild();
  await world.cluster.peer(3).download("site/index");
  assert.deepEqual(world.downloads(3), { "site/index": "first" });
});

/** Replaces the owner's folder with one that cannot be identified, which is therefore offline. */
async function rebuildOnAnotherDisk(): Promise<FoldersWorld> {
  const world = await removeBuild();
  const { shared } = world.cluster.folders(1);
  world.patches.push(patchDisk(world, "stat", async (stat, path) => {
    const found = await stat(path);
    return found && path.startsWith(shared) ? { ...found, device: "another disk" } : found;
  }));
  build(world, SECOND_BUILD);
  await world.cluster.restart(1);
  await world.pass(10_000);
  return world;
}

test("download() names a copy's ID if an offline folder has another version", async () => {
  await using world = await rebuildOnAnotherDisk();
  let id = "";
  for (const peer of [2, 3]) {
    await assert.rejects(world.cluster.peer(peer).download("site/index"), (error: Error) => {
      id = /is unavailable: .* outdated copy has the file ID (\w+)/.exec(error.message)![1]!;
      return true;
    });
  }
  await world.cluster.peer(3).download(id);
  assert.deepEqual(world.downloads(3), { "site/index": "first" });
});

costly.test("download() returns the copy of a chosen holder while the owner rebuilds", async () => {
  await using world = await removeBuild();
  build(world, SECOND_BUILD);
  await world.cluster.peer(3).download("site/index", { holder: "peer-2" });
  assert.deepEqual(world.downloads(3), { "site/index": "first" });
});

test("download() returns a copy if the owner is switched off", async () => {
  await using world = await removeBuild();
  await world.cluster.stop(1);
  await world.pass(10_000);
  await world.cluster.peer(3).download("site/index");
  assert.deepEqual(world.downloads(3), { "site/index": "first" });
});

/** Starts a scan of the owner's folder that takes much longer than a request may. */
async function beginLongScan(otherFiles = {}, symlinks = {}): Promise<FoldersWorld> {
  const world = await FoldersWorld.start({ ...FIRST_BUILD, ...otherFiles });
  const { cluster } = world;
  for (const [name, target] of Object.entries<string>(symlinks)) {
    await cluster.disk(1).direct.makeLink!(world.own(name), target);
  }
  await cluster.peer(2).downloadFolder("site");
  await world.pass(3_000);
  cluster.faults.disk(1, { slow: 50 });
  for (let i = 0; i < 200; i++) world.save(`assets/${i}/file`, String(i));
  await world.pass(500);
  return world;
}

costly.test("download() waits for a file that changed while its owner scans other files", async () => {
  await using world = await beginLongScan();
  world.save("site/index", "second");
  await world.cluster.peer(3).download("site/index");
  assert.deepEqual(world.downloads(3), { "site/index": "second" });
});

test("download() takes the snapshot of a growing log from a slow disk", async () => {
  await using world = await FoldersWorld.start({ log: "start" });
  const { cluster } = world;
  const log = await cluster.disk(1).direct.open(`${cluster.folders(1).shared}/log`, "write");
  let size = 5;
  const appendFor = async (ms: number): Promise<void> => {
    for (const end = cluster.time.now() + ms; cluster.time.now() < end; await world.pass(200)) {
      await log.write(new Uint8Array(1), size++);
    }
  };
  await appendFor(40_000);
  cluster.faults.disk(1, { slow: 300 });
  let isDone = false;
  const downloaded = cluster.peer(3).download("log").finally(() => isDone = true);
  await appendFor(10_000);
  assert.ok(isDone, "the download waits for the log to stop growing");
  assert.ok((await downloaded).size > 5);
});

test("download() of an unchanged file does not wait for the owner's long scan", async () => {
  await using world = await beginLongScan();
  const { time } = world.cluster;
  const startedAt = time.now();
  await world.cluster.peer(3).download("site/index");
  assert.ok(time.now() - startedAt < 3_000, `${time.now() - startedAt} virtual milliseconds`);
});

for (const slow of [400, 900, 1_500, 3_000]) {
  test(`download() waits for an owner whose disk needs ${slow} ms for each operation`, async () => {
    await using world = await FoldersWorld.start({ index: "first" });
    const { cluster } = world;
    await cluster.peer(2).download("index");
    await world.pass(3_000);
    cluster.faults.disk(1, { slow });
    world.save("index", "second");
    await cluster.peer(3).download("index");
    assert.deepEqual(world.downloads(3), { index: "second" });
  });
}

test("download() names an owner whose disk never answers", async () => {
  await using world = await beginLongScan();
  world.cluster.faults.disk(1, { slow: 600_000 });
  const { unconfirmedBy } = await world.cluster.peer(2).download("site/index");
  assert.deepEqual(unconfirmedBy, ["peer-1"]);
});

costly.test("downloadFolder() waits for the owner's long scan, and reports the wait", async () => {
  await using world = await beginLongScan();
  world.save("site/index", "second");
  const notes = new Set();
  const onProgress = ({ note }) => notes.add(note);
  const done = await world.cluster.peer(2).downloadFolder("site", { replace: true, onProgress });
  assert.equal(world.downloads()["site/index"], "second");
  assert.deepEqual([done.partial, done.unconfirmedBy], [undefined, undefined]);
  assert.ok(notes.has("waiting for peer-1 to scan its shared files"));
});

test("downloadFolder() of an unchanged folder does not wait for the owner's long scan", async () => {
  await using world = await beginLongScan();
  const { files, unconfirmedBy, ms } = await world.cluster.peer(3).downloadFolder("site");
  assert.deepEqual([files, unconfirmedBy], [2, undefined]);
  assert.ok(ms < 3_000, `${ms} virtual milliseconds`);
});

const IGNORED_FILES = {
  ".troupeignore": "*.log\ncache/\n",
  "site/.DS_Store": "settings",
  "site/.troupe/part": "part",
  "site/build.log": "log",
  "site/cache/page": "page",
};

test("downloadFolder() does not take ignored entries for changes", async () => {
  await using world = await beginLongScan(IGNORED_FILES);
  const { ms } = await world.cluster.peer(3).downloadFolder("site");
  assert.deepEqual(world.downloads(3), FIRST_BUILD);
  assert.ok(ms < 3_000, `${ms} virtual milliseconds`);
});

test("downloadFolder() does not take entries that cannot be shared for changes", async () => {
  await using world = await beginLongScan({ "site/a\nb": "" }, { "site/python": "/bin/python" });
  const { ms } = await world.cluster.peer(3).downloadFolder("site");
  assert.deepEqual(world.downloads(3), FIRST_BUILD);
  assert.ok(ms < 3_000, `${ms} virtual milliseconds`);
});

costly.test("downloadFolder() includes a file that replaced a rejected symlink during a scan", async () => {
  await using world = await beginLongScan({}, { "site/python": "/bin/python" });
  await world.cluster.disk(1).direct.remove(world.own("site/python"));
  world.save("site/python", "copy");
  await world.cluster.peer(3).downloadFolder("site");
  assert.deepEqual(world.downloads(3), { ...FIRST_BUILD, "site/python": "copy" });
});

costly.test("downloadFolder() forgets a rejected file that was deleted during a scan", async () => {
  await using world = await beginLongScan({ "site/a\nb": "" });
  await world.cluster.disk(1).direct.remove(world.own("site/a\nb"));
  const { failed } = await world.cluster.peer(3).downloadFolder("site");
  assert.deepEqual(failed, []);
});

costly.test("downloadFolder() obeys an ignore rule that was added during the owner's long scan", async () => {
  await using world = await beginLongScan();
  world.save(".troupeignore", "*.js\n");
  await world.cluster.peer(3).downloadFolder("site");
  assert.deepEqual(world.downloads(3), { "site/index": "first" });
});

costly.test("downloadFolder() includes a file that was added during the owner's long scan", async () => {
  await using world = await beginLongScan();
  world.save("site/new/page", "new");
  await world.cluster.peer(3).downloadFolder("site");
  assert.deepEqual(world.downloads(3), { ...FIRST_BUILD, "site/new/page": "new" });
});

costly.test("downloadFolder() omits a file that was deleted during the owner's long scan", async () => {
  await using world = await beginLongScan();
  const { cluster } = world;
  await cluster.disk(1).direct.remove(`${cluster.folders(1).shared}/site/first.js`);
  await cluster.peer(3).downloadFolder("site");
  assert.deepEqual(world.downloads(3), { "site/index": "first" });
});

costly.test("downloads that wait for one owner's disk do not delay another owner's file", async () => {
  const names = Array.from({ length: 20 }, (_, i) => `file-${i}`);
  await using world = await FoldersWorld.start(Object.fromEntries(names.map((n) => [n, n])));
  const { cluster } = world;
  world.save("other", "other", 2);
  await world.pass(3_000);
  cluster.faults.disk(1, { slow: 600_000 });
  void Promise.allSettled(names.map((name) => cluster.peer(3).download(name)));
  await world.pass(100);
  const startedAt = cluster.time.now();
  await cluster.peer(3).download("other");
  const ms = cluster.time.now() - startedAt;
  assert.ok(ms < 3_000, `${ms} virtual milliseconds`);
});

costly.test("downloadFolder() names an owner whose scan outlasts the wait, but is not partial", async () => {
  await using world = await beginLongScan();
  world.cluster.faults.disk(1, { slow: 600_000 });
  const { partial, unconfirmedBy } = await world.cluster.peer(2).downloadFolder("site");
  assert.deepEqual([partial, unconfirmedBy], [undefined, ["peer-1"]]);
});

test("downloadFolder() does not wait for a scanning peer that it does not need", async () => {
  await using world = await beginLongScan();
  const { time } = world.cluster;
  const peer = world.cluster.peer(3);
  const startedAt = time.now();
  await peer.downloadFolder("site", { holder: "peer-2" });
  await assert.rejects(peer.downloadFolder("typo"), { code: "not_found" });
  assert.ok(time.now() - startedAt < 4_000, `${time.now() - startedAt} virtual milliseconds`);
});

test("downloadFolder() names a silent owner, and does not wait for it", async () => {
  await using world = await FoldersWorld.start({});
  const { cluster } = world;
  const { tracker } = await cluster.tracker();
  const [owner, reader] = [1, 2, 3].filter((peer) => `peer-${peer}` !== tracker);
  world.save("site/index", "first", owner);
  await cluster.peer(reader).downloadFolder("site");
  cluster.faults.link([owner], [reader], { loss: 1 });
  const { partial, unconfirmedBy, ms } = await cluster.peer(reader).downloadFolder("site");
  assert.deepEqual([partial, unconfirmedBy], [undefined, [`peer-${owner}`]]);
  assert.ok(ms < 2_500, `${ms} virtual milliseconds`);
});
