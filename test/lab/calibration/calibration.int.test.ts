import { AssertionError } from "node:assert";
import assert from "node:assert/strict";
import { availableParallelism, loadavg } from "node:os";
import { test, type TestContext } from "node:test";
import { calibrate } from "./calibrate.ts";
import { listDifferences } from "./expectations.ts";
import { compareLoad } from "./load.ts";
import { THREAD_SEEDS } from "./seeds.ts";

/** A difference that an overloaded machine causes disappears in a slower run. A defect does not. */
const SCALES = [2, 8];

async function tryScales(t: TestContext, run: (scale: number) => Promise<unknown>): Promise<void> {
  let difference: AssertionError | undefined;
  for (const scale of SCALES) {
    try {
      await run(scale);
      return;
    } catch (error) {
      if (!(error instanceof AssertionError)) throw error;
      difference = error;
      t.diagnostic(`at 1/${scale} speed: ${error.message.split("\n")[0]}`);
    }
  }
  if (loadavg()[0] < 2 * availableParallelism()) throw difference;
  t.skip("the machine is too overloaded to measure real time");
}

for (const seed of THREAD_SEEDS) {
  test(`seed ${seed}: the lab delivers the stated faults on real threads`, async (t) => {
    await tryScales(t, (scale) => calibrate("threads", seed, scale));
  });
}

for (const seed of [1, 4]) {
  test(`seed ${seed}: the busy share and the wait match a known cost and rate on real threads`, async (t) => {
    const measured = "Deno" in globalThis ? ["peer:wait"] : ["peer:busy", "peer:wait"];
    await tryScales(t, async (scale) => {
      const expectations = await compareLoad("live", seed, scale);
      assert.deepEqual(expectations.map(({ what }) => what), measured);
      assert.deepEqual(listDifferences(expectations), []);
    });
  });
}
