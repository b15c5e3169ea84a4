// Reduces a set of runs to the evidence that the significance test needs about one statistic.

import { quantile, sorted } from "./descriptive.ts";
import { countIndependentSamples, countUpTo, isBinary, orderInterval } from "./intervals.ts";
import { estimateMean, type Interval, type RunTotal, totalOf } from "./mean_estimate.ts";
import type { Unit } from "./metrics.ts";

/** The samples of one run, with a bound in place of each unfinished sample. */
export interface SeededSamples {
  readonly seed: string;
  readonly samples: readonly number[];
}

export interface SeededTotal extends RunTotal {
  readonly seed: string;
}

interface MeanEvidence {
  /** A `proportion` is the mean of runs that each have the result 0 or 1. */
  readonly kind: "mean" | "proportion";
  readonly value: number;
  readonly runs: readonly SeededTotal[];
}

interface QuantileEvidence {
  readonly kind: "quantile";
  readonly value: number;
  /** The number of each run's samples up to `value`. */
  readonly runs: readonly SeededTotal[];
  /** Returns the interval, widened until at least `minRuns` runs have a sample within each end. */
  intervalAt(confidence: number, minRuns: number): Interval;
}

/** The value of a statistic, and each run's contribution to it. */
export type Evidence = MeanEvidence | QuantileEvidence;

/** Returns the evidence about the sum of the totals divided by the sum of the weights. */
export function rateEvidence(runs: readonly SeededTotal[]): MeanEvidence {
  return { kind: "mean", value: estimateMean(runs).value, runs };
}

/** Returns the evidence about the mean of the pooled samples. */
export function meanEvidence(all: readonly SeededSamples[], unit: Unit): Evidence {
  const runs = all.filter(({ samples }) => samples.length > 0);
  const evidence = rateEvidence(runs.map(({ seed, samples }) => ({ seed, ...totalOf(samples) })));
  const isProportion = runs.every(({ samples }) => samples.length === 1 && isBinary(samples, unit));
  return isProportion ? { ...evidence, kind: "proportion" } : evidence;
}

/** Returns the evidence about the `p` quantile of the pooled samples. */
export function quantileEvidence(all: readonly SeededSamples[], p: number): Evidence {
  const sampled = all.filter(({ samples }) => samples.length > 0);
  const ascending = sorted(sampled.flatMap(({ samples }) => samples));
  const value = quantile(ascending, p);
  const runs = sampled.map(({ seed, samples }) => ({ seed, ...countUpTo(value, samples) }));
  const n = countIndependentSamples(runs);
  const minima = sorted(sampled.map(({ samples }) => samples.reduce((a, b) => Math.min(a, b))));
  const maxima = sorted(sampled.map(({ samples }) => samples.reduce((a, b) => Math.max(a, b))));
  return {
    kind: "quantile",
    value,
    runs,
    intervalAt(confidence, minRuns) {
      // An extreme is not estimated from the ranks of the other samples.
      const [low, high] = p > 0 && p < 1
        ? orderInterval(ascending, p, n, confidence)
        : [value, value];
      const count = Math.min(minRuns, runs.length);
      return [Math.min(low, maxima.at(-count)!), Math.max(high, minima[count - 1]!)];
    },
  };
}
