import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../src/mod.ts";

test("a peer that loses its vote record just before its automatic restart comes back", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7 });
  await cluster.tracker();
  await cluster.crash("peer-1");
  await cluster.world.advance(1);
  await cluster.faults.wipe("peer-1");
  await cluster.world.advance(1_000);
  assert.deepEqual(cluster.view().map(({ up }) => up), [true, true, true]);
});

test("a held peer stays down when it loses its vote record", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7 });
  await cluster.tracker();
  await cluster.crash("peer-1", "terminate", { hold: true });
  await cluster.faults.wipe("peer-1");
  await cluster.world.advance(1_000);
  assert.deepEqual(cluster.view().map(({ up }) => up), [false, true, true]);
});

test("concurrent stop() and restart() calls on one peer are serialized", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7 });
  await cluster.tracker();
  const { faults } = cluster;
  const works = [faults.tear("peer-1"), faults.wipe("peer-1"), cluster.restart("peer-1")];
  await Promise.all(works.map((work) => cluster.time.wait("the peer's return", work)));
  assert.equal(cluster.view()[0]?.up, true);
});

test("crash() with hold keeps down a peer that is restarting", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7 });
  await cluster.tracker();
  const torn = cluster.faults.tear("peer-1");
  const held = cluster.crash("peer-1", "terminate", { hold: true });
  await cluster.time.wait("its end", Promise.all([torn, held]));
  await cluster.world.advance(10_000);
  assert.equal(cluster.view()[0]?.up, false);
});

test("a peer that crashes again while it exits loses its vote record and restarts", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7 });
  await cluster.tracker();
  await cluster.crash("peer-1");
  await cluster.faults.wipe("peer-1");
  assert.deepEqual(cluster.view().map(({ up }) => up), [true, true, true]);
});

test("wiping a simulated peer does not restore a file that was removed", async () => {
  const files = { "peer-1": { "a.txt": new Uint8Array(3), "b.txt": new Uint8Array(4) } };
  await using cluster = await createCluster({ runtime: "simulation", peers: 1, seed: 7, files });
  const { shared } = cluster.folders(1);
  const { direct } = cluster.disk(1);
  await direct.remove(`${shared}/a.txt`);
  await direct.syncDirectory(shared);
  await cluster.faults.wipe(1);
  assert.deepEqual(cluster.disk(1).files(), [`${shared}/b.txt`]);
});

test("a peer that lost its disk reappears in the index of its tracker", async () => {
  const files = { "peer-3": { "a.txt": new Uint8Array(3) } };
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7, files });
  const elect = async (wanted: string) => {
    for (let at = await cluster.tracker(); at.tracker !== wanted;) {
      await cluster.faults.resign(at.tracker);
      at = await cluster.tracker({ above: at.epoch });
    }
    await cluster.world.advance(1_000);
  };
  await cluster.restart(3);
  await elect("peer-1");
  const known = await cluster.peer(2).network();
  await elect("peer-2");
  await cluster.faults.wipe(3);
  await elect("peer-1");
  assert.deepEqual(known.map(({ name, holders }) => [name, holders]), [["a.txt", ["peer-3"]]]);
  assert.deepEqual(await cluster.peer(2).network(), known);
});
