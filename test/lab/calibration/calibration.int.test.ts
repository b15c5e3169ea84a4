import { AssertionError } from "node:assert";
import { availableParallelism, loadavg } from "node:os";
import { test } from "node:test";
import { calibrate } from "./calibrate.ts";
import { THREAD_SEEDS } from "./seeds.ts";

/** A difference that an overloaded machine causes disappears in a slower run. A defect does not. */
const SCALES = [2, 8];

for (const seed of THREAD_SEEDS) {
  test(`seed ${seed}: the lab delivers the stated faults on real threads`, async (t) => {
    let difference: AssertionError | undefined;
    for (const scale of SCALES) {
      try {
        await calibrate("threads", seed, scale);
        return;
      } catch (error) {
        if (!(error instanceof AssertionError)) throw error;
        difference = error;
        t.diagnostic(`at 1/${scale} speed: ${error.message.split("\n")[0]}`);
      }
    }
    if (loadavg()[0] < 2 * availableParallelism()) throw difference;
    t.skip("the machine is too overloaded to measure real time");
  });
}
