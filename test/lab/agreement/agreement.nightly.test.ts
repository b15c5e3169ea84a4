import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { mean, quantile, sorted } from "../../../src/lab/core/statistics/descriptive.ts";
import { type KolmogorovSmirnov, kolmogorovSmirnov } from "./kolmogorov_smirnov.ts";
import { liveFailovers } from "./live_failovers.ts";
import { simulatedFailovers } from "./simulated_failovers.ts";

const LIVE = 40;
/** Ms: a machine that lags may spoil as many again. */
const PATIENCE = 40_000;
const SIMULATED = 1_000;
/**
 * Two samples of one distribution are so far apart once in a thousand. How often so many find a
 * simulation that is wrong, measured on simulated samples: by 10 ms in 16 of 100 tests, by 20 ms in
 * 73, by 25 ms in 93, by 40 ms in all; twice the spread in 33, three times in 71.
 */
const ALPHA = 0.001;
/** Ms by which a simulation is wrong that must be found here and now. */
const WRONG = 60;

describe("simulated failover with five peers", () => {
  it(`has the same time distribution as on real threads, over ${LIVE} crashes`, async (t) => {
    const live = await liveFailovers(LIVE, PATIENCE);
    const { failovers, latencies, writes, lateness, lagged } = live;
    if (failovers.length < LIVE) {
      const why = `the machine lagged in ${lagged} failovers, and not in ${failovers.length}`;
      t.diagnostic(`NOT DECIDED: ${why}`); // A runtime may show what was skipped as passed.
      return t.skip(why);
    }
    const simulated = simulatedFailovers(SIMULATED, live);
    // How late this machine's timers are is the precision of all that is measured with them.
    const precision = quantile(sorted(lateness), 0.99);
    const { statistic, pValue } = closest(failovers, simulated, precision);
    const found = [
      `D ${statistic.toFixed(3)}, p ${pValue.toFixed(4)} within ${precision.toFixed(2)} ms`,
      `${lagged} failovers left out, in which the machine lagged`,
      line("live", failovers),
      line("simulated", simulated),
      line("latency", latencies),
      line("write", writes),
      line("lateness", lateness),
    ];
    for (const text of found) t.diagnostic(text);
    assert.ok(pValue >= ALPHA, found.join("\n"));
    // The test is not passed for want of samples.
    const wrong = simulated.map((ms) => ms + WRONG);
    assert.ok(closest(failovers, wrong, precision).pValue < ALPHA);
  });
});

/** The comparison that is kindest to two samples, one of which may be off by `precision`. */
function closest(a: readonly number[], b: readonly number[], precision: number): KolmogorovSmirnov {
  const shifts = [-1, -0.5, 0, 0.5, 1].map((part) => part * precision);
  const results = shifts.map((shift) => kolmogorovSmirnov(a, b.map((x) => x + shift)));
  return results.reduce((best, next) => next.statistic < best.statistic ? next : best);
}

function line(name: string, samples: readonly number[]): string {
  const [p50, p99] = [0.5, 0.99].map((part) => quantile(sorted(samples), part).toFixed(2));
  return `${name}: n ${samples.length}, mean ${
    mean(samples).toFixed(2)
  } ms, p50 ${p50}, p99 ${p99}`;
}
