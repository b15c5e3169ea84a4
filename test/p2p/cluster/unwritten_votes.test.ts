import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../src/mod.ts";

test("a vote that cannot be written elects no tracker", async () => {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 3 });
  const { tracker, epoch } = await cluster.tracker();
  const fault = cluster.faults.disk(cluster.peers.find((id) => id !== tracker)!, { failing: true });
  const winners: string[] = [];
  cluster.on("election.win", ({ data }) => void winners.push(data.peer));
  await cluster.crash(tracker, { hold: true });
  await cluster.time.sleep(3_000);
  assert.deepEqual(winners, []);
  await fault.undo();
  await cluster.tracker({ above: epoch });
});
