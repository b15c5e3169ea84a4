import assert from "node:assert/strict";
import { test } from "node:test";
import { testSimulatedSeeds } from "./calibrate.ts";
import { listDifferences } from "./expectations.ts";
import { compareLoad } from "./load.ts";
import { QUICK_SEEDS } from "./seeds.ts";

testSimulatedSeeds(QUICK_SEEDS);

for (const seed of [1, 2]) {
  test(`seed ${seed}: the busy share and the wait match a known cost and rate`, async () => {
    const expectations = await compareLoad("sim", seed);
    assert.deepEqual(expectations.map(({ what }) => what), ["peer:busy", "peer:wait"]);
    assert.deepEqual(listDifferences(expectations), []);
  });
}
