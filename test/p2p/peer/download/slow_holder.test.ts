// A slow holder makes a download slow, but does not fail it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { costly } from "../../../support/costly.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";

/** Lets the third peer, which is not the tracker, share `count` files of `size` bytes. */
async function share(count: number, size: number): Promise<FoldersWorld> {
  const world = await FoldersWorld.start({}, { voters: 1, peers: 4 });
  for (let i = 0; i < count; i++) world.save(`d/${i}`, String(i).padEnd(size, "."), 3);
  await world.pass(10_000);
  return world;
}

for (const [count, size] of [[40, 100], [5, 2_000_000]] as const) {
  for (const part of ["thread", "disk"]) {
    costly.test(`${count} files of ${size} bytes arrive from the only holder, whose ${part} is slow`, async () => {
      await using world = await share(count, size);
      const { cluster } = world;
      if (part === "thread") cluster.faults.slow(3, 200);
      else cluster.faults.disk(3, { slow: 1_000 });
      const { files, failed } = await cluster.peer(2).downloadFolder("d");
      assert.deepEqual([files, failed], [count, []]);
    });
  }
}

costly.test("small files arrive if the threads of both holders are slow", async () => {
  await using world = await share(40, 100);
  const { cluster } = world;
  await cluster.peer(4).downloadFolder("d");
  await world.pass(3_000);
  for (const peer of [3, 4]) cluster.faults.slow(peer, 200);
  const { files, failed } = await cluster.peer(2).downloadFolder("d");
  assert.deepEqual([files, failed], [40, []]);
});

costly.test("a slow holder stays in use while another peer has only part of the file", async () => {
  await using world = await share(2, 2_000_000);
  const { cluster } = world;
  cluster.faults.disk(3, { slow: 5_000 });
  const first = cluster.peer(2).downloadFolder("d");
  await world.pass(20_000);
  const results = await Promise.all([first, cluster.peer(4).downloadFolder("d")]);
  assert.deepEqual(results.map(({ failed }) => failed), [[], []]);
});

test("small files arrive from another holder if a holder's disk hardly responds", async () => {
  await using world = await share(40, 100);
  const { cluster } = world;
  await cluster.peer(4).downloadFolder("d");
  await world.pass(3_000);
  const fault = cluster.faults.disk(3, { slow: 60_000 });
  const { files, ms } = await cluster.peer(2).downloadFolder("d");
  fault.undo();
  assert.equal(files, 40);
  assert.ok(ms < 60_000, `${ms} virtual milliseconds`);
});

for (const size of [100, 2_000_000]) {
  for (const holder of [undefined, "peer-3"]) {
    const outcome = holder === undefined ? "switches to" : "with a chosen holder ignores";
    costly.test(`a slow download of ${size} bytes ${outcome} a holder that starts later`, async () => {
      await using world = await share(1, size);
      const { cluster } = world;
      await cluster.peer(4).downloadFolder("d");
      await cluster.stop(4);
      await world.pass(5_000);
      const fault = cluster.faults.disk(3, { slow: 100_000 });
      const download = cluster.peer(2).downloadFolder("d", { ...(holder && { holder }) });
      await world.pass(15_000);
      await cluster.restart(4);
      await world.pass(45_000);
      assert.deepEqual(Object.keys(world.downloads()), holder === undefined ? ["d/0"] : []);
      fault.undo();
      assert.equal((await download).files, 1);
    });
  }
}
