import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../src/mod.ts";

const SIMULATED = { runtime: "simulation", seed: 1, peers: 3 } as const;

test("startLatency delays the start of a simulated cluster", async () => {
  await using cluster = await createCluster({ ...SIMULATED, peers: 1, startLatency: () => 700 });
  assert.ok(cluster.time.now() >= 700);
});

test("the profile turbo replaces a tracker within its longest timeout of 30 ms", async () => {
  await using cluster = await createCluster({ ...SIMULATED, profile: "turbo" });
  const { epoch } = await cluster.tracker();
  await cluster.crash("tracker", { hold: true });
  const crashedAt = cluster.time.now();
  await cluster.tracker({ above: epoch });
  assert.ok(cluster.time.now() - crashedAt < 30);
});
