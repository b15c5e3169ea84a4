// A peer's downloads share its slots and a slow holder, however many files each has.

import assert from "node:assert/strict";
import { test } from "node:test";
import { costly } from "../../../support/costly.ts";
import { createFiles, FOLDER, MIB } from "../../../support/crowd.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";

const limits = { upBytesPerSecond: MIB };
const SINGLE = new Uint8Array(2 * MIB).map((_, i) => i % 251);

for (const [count, size, traceMessages] of [[18, 600_000, true], [10, 2_200_000, false]]) {
  costly.test(`a file gets about half of a holder beside a folder with files of ${size} bytes`, async () => {
    const files = { ...createFiles(count * size, count), single: SINGLE };
    await using world = await FoldersWorld.start(files, { limits, traceMessages });
    const peer = world.cluster.peer(2);
    const folder = peer.downloadFolder(FOLDER);
    await world.cluster.time.sleep(500);
    const { ms } = await peer.download("single");
    assert.ok(ms > 3_000 && ms < 5_500, `${ms} ms`);
    assert.deepEqual((await folder).failed, []);
  });
}

test("a file takes the next free slot of a folder under a limit on concurrent downloads", async () => {
  const files = { ...createFiles(4 * MIB, 12), single: "text" };
  await using world = await FoldersWorld.start(files, { limits: { ...limits, downloads: 2 } });
  const names: string[] = [];
  world.cluster.on("download.done", ({ data }) => names.push(data.name));
  const folder = world.cluster.peer(2).downloadFolder(FOLDER);
  await world.cluster.time.sleep(100);
  await Promise.all([folder, world.cluster.peer(2).download("single")]);
  assert.ok([1, 2, 3].includes(names.indexOf("single")), `the order was ${names}`);
});

for (const name of ["notes/plan", `${FOLDER}/plan`]) {
  costly.test(`an edit of ${name} does not wait for the larger files in ${FOLDER}/`, async () => {
    const files = { ...createFiles(9 * MIB, 16), "notes/plan": "old" };
    await using world = await FoldersWorld.start(files, { limits: { upBytesPerSecond: MIB / 4 } });
    const { cluster } = world;
    await cluster.peer(2).downloadFolder("notes", { follow: true });
    const folder = cluster.peer(2).downloadFolder(FOLDER, { follow: true });
    await cluster.time.sleep(1_000);
    world.save(name, "edited");
    await cluster.time.sleep(4_000);
    assert.equal(world.downloads()[name], "edited");
    assert.deepEqual((await folder).failed, []);
  });
}
