import assert from "node:assert/strict";
import { test } from "node:test";
import { formatStarts } from "../../../src/cli/text/starts.ts";
import { createCluster } from "../../../src/mod.ts";

test("a running peer that has lost its vote record is not said to have 0 starts", async () => {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 3 });
  const readStarts = async () => formatStarts(await cluster.peer("peer-1").status());
  await cluster.tracker();
  await cluster.restart("peer-1");
  assert.equal(await readStarts(), "2");
  await cluster.faults.wipe("peer-1");
  assert.equal(await readStarts(), "unknown");
});
