// Physical lines on threads. Load can only make a download slower, so no test has an upper bound.

import assert from "node:assert/strict";
import { test } from "node:test";
import { createFiles, FOLDER, MIB, OWNER } from "../../../support/crowd.ts";
import { testCluster } from "../support.ts";

test("a line limits a download on threads, also after a restart, and ends with its fault", async () => {
  await using bed = await testCluster({ [OWNER]: createFiles(3 * MIB, 3) });
  const { cluster } = bed;
  const measure = async (id: string, file: number): Promise<number> => {
    const start = performance.now();
    await cluster.peer(id).download(`${FOLDER}/${file}`);
    return performance.now() - start;
  };
  await cluster.tracker({ timeout: 60_000 });
  const uplink = cluster.faults.begin("bandwidth", OWNER, { up: 2 * MIB });
  assert.ok(await measure("peer-2", 0) >= 499);
  await cluster.restart(OWNER);
  assert.ok(await measure("peer-2", 1) >= 499);
  await uplink.undo();
  cluster.faults.begin("bandwidth", "peer-3", { down: 2 * MIB });
  assert.ok(await measure("peer-3", 0) >= 499);
  cluster.faults.begin("bandwidth", OWNER, { up: 1 }).after(500);
  assert.ok(await measure("peer-2", 2) >= 400);
});

test("the option lines limits the first download on threads, and outlasts undoAll() and a restart", async () => {
  const lines = [{ up: 1 }, { who: 1, up: 2 * MIB }];
  await using bed = await testCluster({ [OWNER]: createFiles(2 * MIB, 2) }, { lines });
  const { cluster } = bed;
  await cluster.tracker({ timeout: 60_000 });
  for (const file of [0, 1]) {
    const start = performance.now();
    await cluster.peer(2).download(`${FOLDER}/${file}`);
    assert.ok(performance.now() - start >= 499);
    await cluster.faults.undoAll();
    await cluster.restart(OWNER);
  }
});
