import assert from "node:assert/strict";
import { test } from "node:test";
import { openSimulatedStage } from "../../../src/lab/cluster/simulated_stage.ts";
import { initialFiles, planPeerIds } from "../../../src/lab/cluster/stage.ts";
import type { SimulatedCluster } from "../../../src/mod.ts";

test("a simulated stage notices damage to one of two downloads that share their blocks", async () => {
  const plan = { peers: 3, files: { perPeer: 1, size: 300_000 } };
  const files = initialFiles(plan, planPeerIds(plan), "1");
  const options = { plan, files, seed: "1", onEvent() {}, skipsShutdown: true };
  await using stage = await openSimulatedStage(options);
  const cluster = stage.cluster as SimulatedCluster;
  const { name, content } = files.get("peer-1-1.bin")!;
  const second = await cluster.peer(2).download(name);
  const third = await cluster.peer(3).download(name);
  const holds = async (...args: Parameters<typeof stage.prepareCheck>) =>
    (await stage.prepareCheck(...args))();
  assert.ok(await holds("peer-2", second.path, content));
  assert.ok(await holds("peer-3", third.path, content));

  cluster.disk(3).decay(third.path, 70_001);
  assert.ok(!await holds("peer-3", third.path, content));
  assert.ok(await holds("peer-2", second.path, content));
  assert.ok(!await holds("peer-2", second.path, files.get("peer-3-1.bin")!.content));
  assert.ok(!await holds("peer-2", `${second.path}.missing`, content));
});
