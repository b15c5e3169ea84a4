import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { actor, child, createCluster } from "../../../src/mod.ts";

const SIMULATED = { runtime: "simulation", seed: 1, peers: 1 } as const;

function advisesOnOverload(error: Error & { readonly code?: string }): true {
  assert.equal(error.code, "start_failed");
  assert.match(error.message, /not ready within 15000 ms.* may be overloaded\. Use fewer peers/);
  assert.doesNotMatch(inspect(error, { depth: 9 }), /aise startTimeout/);
  return true;
}

test("a slow start of the registry or a peer advises no option that a cluster lacks", async () => {
  for (const slow of [{ startLatency: () => 20_000 }, { disk: { latency: () => 9_000 } }]) {
    await assert.rejects(createCluster({ ...SIMULATED, ...slow }), advisesOnOverload);
  }
  await using cluster = await createCluster(SIMULATED);
  await cluster.stop(1);
  cluster.disk(1).change({ latency: () => 9_000 });
  await assert.rejects(cluster.restart(1), advisesOnOverload);
});

test("a slow start of a user's child advises startTimeout", async () => {
  const start = actor(async (ctx) => {
    await ctx.sleep(20_000);
    return {};
  });
  const children = [child({ id: "slow", start })];
  await assert.rejects(createCluster({ ...SIMULATED, children }), /raise startTimeout/);
});
