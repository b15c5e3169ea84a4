// Computes the confidence interval of a mean or a quantile from whole runs, or says why there is
// none. The samples of one run may be related, so only runs count as independent evidence.

import { exactInterval, outerRank } from "./binomial.ts";
import { quantile, sorted, sum } from "./descriptive.ts";
import {
  estimateMean,
  type Interval,
  intervalAround,
  isRoundingError,
  type RunTotal,
  totalOf,
} from "./mean_estimate.ts";
import { atLowerBounds, atUpperBounds, poolSamples, type SampleSet, type Unit } from "./metrics.ts";
import { studentCriticalValue } from "./student.ts";

/** The confidence level of summaries and matrices. */
const CONFIDENCE = 0.95;
/** The number of standard deviations within which `CONFIDENCE` of a normal distribution lies. */
const NORMAL_CRITICAL_VALUE = 1.96;
/** Fewer runs too often miss the slow runs of a skewed distribution. */
export const MIN_RUNS_FOR_INTERVAL = 10;
/** Fewer runs too often hide that the samples in a tail are related. */
const MIN_RUNS_FOR_TAIL = 20;
/** The fewest independent samples whose range contains their median with `CONFIDENCE`. */
const MIN_EFFECTIVE_SAMPLES = 6;

/** The confidence interval of a statistic, or the reason why it has none. */
export interface Uncertainty {
  /** 95% confidence interval, computed from whole runs. */
  readonly ci?: Interval;
  /**
   * The reason why `ci` is absent: too few runs have samples, the interval depends on unfinished
   * samples, or all runs had the same result, which does not show how much a rare run could differ.
   */
  readonly noInterval?: "too few runs" | "unfinished" | "no variation";
}

/** Returns whether each sample is a yes or a no. A time or a size of 0 or 1 is neither. */
export function isBinary(samples: readonly number[], unit: Unit): boolean {
  return (unit === "count" || unit === "part") && samples.every((one) => one === 0 || one === 1);
}

/** @param runs the samples of each run that has any */
export function meanInterval(runs: readonly (readonly number[])[], unit: Unit): Uncertainty {
  const totals = runs.map(totalOf);
  // A count that is always 1 could as well be 2 in another run, so it is no proportion.
  const isProportion = runs.every((run) => isBinary(run, unit)) &&
    (unit === "part" || runs.some((run) => run.includes(0)));
  if (runs.length < MIN_RUNS_FOR_INTERVAL || !isProportion) {
    return rateInterval(totals, unit);
  }
  const proportion = estimateMean(totals).value;
  return { ci: exactInterval(proportion, countIndependentSamples(totals), CONFIDENCE) };
}

/** The interval includes no negative value unless a run has one, and no fraction above 1. */
export function rateInterval(runs: readonly RunTotal[], unit: Unit): Uncertainty {
  if (runs.length < MIN_RUNS_FOR_INTERVAL) return { noInterval: "too few runs" };
  const estimate = estimateMean(runs);
  if (isRoundingError(Math.sqrt(estimate.variance), estimate.value)) {
    return { noInterval: "no variation" };
  }
  const [low, high] = intervalAround(estimate, CONFIDENCE);
  const least = runs.every(({ total }) => total >= 0) ? 0 : -Infinity;
  const isFraction = unit === "part" && runs.every(({ total, weight }) => total <= weight);
  return { ci: [Math.max(least, low), Math.min(isFraction ? 1 : Infinity, high)] };
}

/**
 * Returns the interval of the `p` quantile between two order statistics, which assumes no
 * particular distribution.
 *
 * @param runs the samples of each run that has any
 */
export function quantileInterval(p: number, runs: readonly SampleSet[]): Uncertainty {
  if (runs.length < MIN_RUNS_FOR_INTERVAL) return { noInterval: "too few runs" };
  const pooled = poolSamples(runs);
  const lows = sorted(atLowerBounds(pooled));
  const value = quantile(lows, p);
  const n = countIndependentSamples(runs.map((run) => countUpTo(value, atLowerBounds(run))));
  const trusted = runs.length < MIN_RUNS_FOR_TAIL ? Math.min(runs.length, n) : n;
  if (outerRank(trusted, Math.min(p, 1 - p), CONFIDENCE) === 0) {
    return { noInterval: "too few runs" };
  }
  const [low] = orderInterval(lows, p, n, CONFIDENCE);
  const [, high] = orderInterval(sorted(atUpperBounds(pooled)), p, n, CONFIDENCE);
  return high === Infinity ? { noInterval: "unfinished" } : { ci: [low, high] };
}

/**
 * Returns the two samples that enclose the `p` quantile. If the samples do not reach far enough
 * into a tail, that end is the most extreme sample.
 *
 * @param n the effective sample size
 */
export function orderInterval(
  ascending: Float64Array,
  p: number,
  n: number,
  confidence: number,
): Interval {
  const countBeyond = (share: number): number =>
    Math.floor(Math.max(0, outerRank(n, share, confidence) - 1) * ascending.length / n);
  return [ascending[countBeyond(p)]!, ascending.at(-1 - countBeyond(1 - p))!];
}

/** Returns a run's contribution to the share of samples that are at most `value`. */
export function countUpTo(value: number, samples: readonly number[]): RunTotal {
  return totalOf(samples.map((sample) => sample <= value ? 1 : 0));
}

/**
 * Returns the effective sample size: the number of independent samples that would estimate a share
 * as precisely as the runs do. It is lowest if each run repeats one sample (Kish's size), and is
 * then below the number of runs if a few runs supply most samples.
 */
export function countIndependentSamples(runs: readonly RunTotal[]): number {
  if (runs.length < 2) return runs.length;
  const sampleCount = sum(runs.map(({ weight }) => weight));
  const kishSize = Math.round(sampleCount ** 2 / sum(runs.map(({ weight }) => weight ** 2)));
  const least = Math.max(kishSize, Math.min(runs.length, MIN_EFFECTIVE_SAMPLES));
  const { value: share, variance, degreesOfFreedom } = estimateMean(runs);
  if (share === 0 || share === 1) return least;
  // The variance is itself an estimate from few runs.
  const widening = studentCriticalValue(CONFIDENCE, degreesOfFreedom) / NORMAL_CRITICAL_VALUE;
  const effective = Math.floor(share * (1 - share) / (variance * widening ** 2));
  return Math.min(sampleCount, Math.max(least, effective));
}
