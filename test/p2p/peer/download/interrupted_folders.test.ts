// The only holder of a folder crashes, stops, hangs or deletes files during the folder's download.

import assert from "node:assert/strict";
import { test } from "node:test";
import { nextEvent } from "../../../../src/mod.ts";
import { costly } from "../../../support/costly.ts";
import { createFiles, FOLDER, MIB } from "../../../support/crowd.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";

/** peer-1 is the tracker, and peer-3 owns `files`. */
function start(files): Promise<FoldersWorld> {
  const limits = { upBytesPerSecond: MIB };
  return FoldersWorld.start({}, { voters: 1, watch: false, limits, files: { "peer-3": files } });
}

costly.test("the small files of a folder wait for their holder's restart", async () => {
  await using world = await start(createFiles(3_500_000, 35));
  const download = world.cluster.peer(2).downloadFolder(FOLDER);
  await world.cluster.time.sleep(1_500);
  await world.cluster.crash(3);
  const { files, failed } = await download;
  assert.deepEqual([files, failed], [35, []]);
});

costly.test("the files of a folder that have not begun wait for their holder's restart", async () => {
  await using world = await start(createFiles(6_000_000, 22));
  const { cluster } = world;
  // A file is then still being saved at the crash, and the next file begins without a holder.
  cluster.faults.disk(2, { slow: 30 });
  const download = cluster.peer(2).downloadFolder(FOLDER);
  await nextEvent(cluster, "download.done");
  await cluster.crash(3);
  const { files, failed } = await download;
  assert.deepEqual([files, failed], [22, []]);
});

for (const [size, downloads] of [[100_000], [270_000], [270_000, 1]]) {
  const where = downloads ? " in one slot" : "";
  costly.test(`files of ${size} bytes${where} share one wait for a holder that does not return`, async () => {
    await using world = await start(createFiles(60 * size, 60));
    if (downloads) await world.cluster.peer(2).limit({ downloads });
    const download = world.cluster.peer(2).downloadFolder(FOLDER);
    await world.cluster.time.sleep(1_500);
    await world.cluster.stop(3);
    const { files, failed, ms } = await download;
    assert.equal(files + failed.length, 60);
    assert.ok(failed.length > 32 && ms < 8_000, `${failed.length} files failed after ${ms} ms`);
  });
}

for (const size of [10, 270_000]) {
  costly.testIf(size > 10)(
    `files of ${size} bytes share one wait for a holder that hangs`,
    async () => {
      await using world = await start(createFiles(20 * size, 20));
      const pause = world.cluster.faults.pause(3);
      const { failed, ms } = await world.cluster.peer(2).downloadFolder(FOLDER);
      assert.equal(failed.length, 20);
      for (const { why } of failed) assert.match(why, /peer-3 did not send .* within 35\d{3} ms/);
      assert.ok(ms > 105_000 && ms < 125_000, `failed after ${ms} ms`);
      await pause.undo();
      assert.equal((await world.cluster.peer(2).downloadFolder(FOLDER)).files, 20);
    },
  );
}

test("a folder download outlasts a holder that hangs for 100 s", async () => {
  await using world = await start(createFiles(30, 3));
  world.cluster.faults.pause(3).after(100_000);
  const { files, failed } = await world.cluster.peer(2).downloadFolder(FOLDER);
  assert.deepEqual([files, failed], [3, []]);
});

for (const [count, mode] of [[10, "replace"], [40, "replace"], [10, "follow"], [40, "follow"]]) {
  costly.test(`an interrupted update of ${count} files with ${mode} lists the old files as failed`, async () => {
    await using world = await start(createFiles(10 * count, count));
    const { cluster } = world;
    await cluster.peer(2).downloadFolder(FOLDER);
    const edited = createFiles(3_500_000, count);
    for (const [name, bytes] of Object.entries(edited)) world.save(name, bytes, 3);
    const listOld = (): string[] =>
      Object.keys(edited).filter((name) => cluster.disk(2).read(world.got(name)).length === 10);
    await world.pass(5_000);
    await cluster.peer(3).refresh();

    const update = cluster.peer(2).downloadFolder(FOLDER, { [mode]: true });
    await cluster.time.sleep(1_500);
    await cluster.stop(3);
    const { failed, already } = await update;
    assert.notDeepEqual(listOld(), []);
    assert.deepEqual([failed.map(({ name }) => name).sort(), already], [listOld().sort(), 0]);

    await cluster.restart(3);
    await world.pass(15_000);
    if (mode === "replace") await cluster.peer(2).downloadFolder(FOLDER, { replace: true });
    assert.deepEqual(listOld(), []);
  });
}

for (const mode of ["replace", "follow"]) {
  costly.test(`an update with ${mode} lists a file as failed if its owner leaves while hashing it`, async () => {
    await using world = await start(createFiles(10, 1));
    const { cluster } = world;
    const name = `${FOLDER}/0`;
    await cluster.peer(2).downloadFolder(FOLDER);
    world.save(name, new Uint8Array(4 * MIB), 3);
    await world.pass(5_000);
    const slowDisk = cluster.faults.disk(3, { slow: 1_000 });
    cluster.peer(3).refresh().catch(() => {});
    for (let i = 0; !(await cluster.peer(1).search(name)).some(({ changing }) => changing); i++) {
      assert.ok(i < 100, "the owner did not announce that it hashes the file");
      await cluster.time.sleep(200);
    }

    const update = cluster.peer(2).downloadFolder(FOLDER, { [mode]: true });
    await cluster.time.sleep(100);
    await cluster.stop(3);
    const { failed, already } = await update;
    assert.deepEqual([failed.map((file) => file.name), already], [[name], 0]);

    await slowDisk.undo();
    await cluster.restart(3);
    await world.pass(15_000);
    if (mode === "replace") await cluster.peer(2).downloadFolder(FOLDER, { replace: true });
    assert.equal(cluster.disk(2).read(world.got(name)).length, 4 * MIB);
  });
}

costly.test("small files that their owner deletes meanwhile do not wait for a holder", async () => {
  const all = createFiles(3_500_000, 175);
  await using world = await start(all);
  const { cluster } = world;
  const download = cluster.peer(2).downloadFolder(FOLDER);
  await cluster.time.sleep(200);
  for (const name of Object.keys(all).slice(75)) {
    await cluster.disk(3).direct.remove(world.own(name, 3));
  }
  await cluster.peer(3).refresh();
  const { failed, ms } = await download;
  assert.ok(failed.length === 0 && ms < 5_000, `${failed.length} files failed after ${ms} ms`);
});
