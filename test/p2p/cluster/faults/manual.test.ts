// The differences between a cluster's faults and a system's faults, as docs/reference/faults.md lists them.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Cluster, createCluster } from "../../../../src/mod.ts";

async function start(peers: number): Promise<Cluster> {
  const cluster = await createCluster({ runtime: "simulation", seed: 7, peers });
  await cluster.tracker();
  return cluster;
}

function pass({ time }: Cluster, ms: number): Promise<void> {
  return time.wait("time", new Promise((resolve) => void time.at(time.now() + ms, resolve)));
}

async function isUpAfter(cluster: Cluster, ms: number): Promise<boolean> {
  await pass(cluster, ms);
  return cluster.view()[0]!.up;
}

test("crash() keeps a peer down for 500 ms, or for the given time", async () => {
  await using cluster = await start(1);
  await cluster.crash(1);
  assert.deepEqual([await isUpAfter(cluster, 450), await isUpAfter(cluster, 150)], [false, true]);
  await cluster.crash(1, { for: 3_000 });
  assert.deepEqual([await isUpAfter(cluster, 2_950), await isUpAfter(cluster, 150)], [false, true]);
  await cluster.crash(1, "terminate", { for: 100 });
  assert.equal(await isUpAfter(cluster, 200), true);
  await assert.rejects(cluster.crash(1, { for: -1 }), { code: "invalid_option" });
  assert.equal(await isUpAfter(cluster, 50), true);
});

test("restart() and stop() cancel the restart that crash() scheduled", async () => {
  await using cluster = await start(1);
  await cluster.crash(1, { for: 500 });
  await cluster.restart(1);
  await cluster.crash(1, { hold: true });
  assert.equal(await isUpAfter(cluster, 1_000), false);
  await cluster.restart(1);
  await cluster.crash(1, { for: 500 });
  await cluster.stop(1);
  assert.equal(await isUpAfter(cluster, 1_000), false);
});

test("partition() isolates peers in no group, and the target tracker does not wait", async () => {
  await using cluster = await start(3);
  const { tracker } = await cluster.tracker();
  cluster.faults.partition([[cluster.peers.find((peer) => peer !== tracker)!]]);
  await pass(cluster, 1_000);
  assert.throws(() => cluster.peer("tracker"), /no tracker[^]*await cluster\.tracker\(\)/);
});
