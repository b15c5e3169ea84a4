// Crowds whose peers have physical lines, but no limits.

import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB, OWNER } from "../../../support/crowd.ts";
import { startCrowd } from "./crowd_world.ts";
import { budget } from "../../../support/budget.ts";

const limits = { upBytesPerSecond: Infinity };

for (const count of budget([8], [1, 8])) {
  test(`a crowd on equal lines gets ${count} files in less than twice the time of one copy`, async () => {
    await using crowd = await startCrowd({ peers: 10, mib: 8, count, limits, voters: 1 });
    const { cluster } = crowd;
    for (const id of cluster.peers) cluster.faults.begin("bandwidth", id, { up: MIB });
    const seconds = await crowd.downloadAll();
    assert.ok(seconds < 14, `${seconds} s`);
  });
}

test("a receiver with a slow downlink does not hold up a fast receiver", async () => {
  await using crowd = await startCrowd({ peers: 3, mib: 4, limits, voters: 1 });
  const { cluster } = crowd;
  cluster.faults.begin("bandwidth", OWNER, { up: 2 * MIB });
  cluster.faults.begin("bandwidth", "peer-2", { down: MIB / 16 });
  const slow = crowd.download("peer-2");
  await cluster.time.sleep(1_000);
  const start = cluster.time.now();
  await crowd.download("peer-3");
  assert.ok(cluster.time.now() - start < 2_400, `${cluster.time.now() - start} ms`);
  await slow;
});
