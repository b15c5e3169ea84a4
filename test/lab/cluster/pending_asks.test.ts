import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../src/mod.ts";
import { countPendingAsks } from "../../../src/lab/cluster/recovery.ts";
import { costly } from "../../support/costly.ts";

test("countPendingAsks() counts asks without a timeout, except those that watch the tracker", () => {
  const nodes = [
    { node: "main" as never, untimedAsks: {} },
    { node: "t1" as never, untimedAsks: { outlive: 1 } },
    { node: "t2" as never, untimedAsks: { outlive: 1, bundle: 2, chunk: 1 } },
  ];
  assert.deepEqual(countPendingAsks({ nodes }), { t2: 3 });
});

costly.test("countPendingAsks() attributes an ask to a paused peer to the asking thread", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7 });
  const { tracker } = await cluster.tracker();
  assert.deepEqual(countPendingAsks(await cluster.inspect()), {});
  cluster.faults.pause(tracker);
  cluster.peer(tracker).files().catch(() => {});
  await cluster.world.advance(100);
  assert.deepEqual(countPendingAsks(await cluster.inspect()), { main: 1 });
});
