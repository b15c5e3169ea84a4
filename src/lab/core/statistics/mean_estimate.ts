// Estimates a mean, or the difference of two means, and its error from the variation between runs.

import { sum } from "./descriptive.ts";
import { studentCriticalValue } from "./student.ts";

/** The lower and upper bounds of an interval. */
export type Interval = readonly [low: number, high: number];

/** The contribution of one run to a mean, such as the sum and the number of its samples. */
export interface RunTotal {
  readonly total: number;
  readonly weight: number;
}

/** An estimate, with the variance and third central moment that it would have if it were repeated. */
export interface MeanEstimate {
  readonly value: number;
  readonly variance: number;
  readonly thirdMoment: number;
  readonly degreesOfFreedom: number;
}

/** An estimate that keeps each run's share of its error. */
interface JackknifeEstimate extends MeanEstimate {
  /** How far each run pulls the value, scaled so that the squares add up to `variance`. */
  readonly errors: readonly number[];
}

/** The indexes of two runs with the same seed, in the sets A and B. */
export type Pair = readonly [a: number, b: number];

export function totalOf(samples: readonly number[]): RunTotal {
  return { total: sum(samples), weight: samples.length };
}

/**
 * Estimates the sum of the totals divided by the sum of the weights. The error comes from the
 * jackknife, which omits one whole run at a time.
 *
 * @param runs at least two runs, each with a positive weight
 */
export function estimateMean(runs: readonly RunTotal[]): JackknifeEstimate {
  const n = runs.length;
  const allWeights = sum(runs.map(({ weight }) => weight));
  const value = sum(runs.map(({ total }) => total)) / allWeights;
  const errors = runs.map(({ total, weight }) =>
    Math.sqrt((n - 1) / n) * (total - value * weight) / (allWeights - weight)
  );
  return estimateFromErrors(value, errors, n);
}

function estimateFromErrors(
  value: number,
  errors: readonly number[],
  n: number,
): JackknifeEstimate {
  return {
    value,
    errors,
    variance: sum(errors.map((one) => one ** 2)),
    thirdMoment: sum(errors.map((one) => one ** 3)) * Math.sqrt(n * (n - 1)) / Math.max(1, n - 2),
    degreesOfFreedom: n - 1,
  };
}

/**
 * Estimates `b` minus `a` with a jackknife that omits one seed at a time. Runs without a partner
 * count too, because they are part of the two means.
 */
export function subtractPairedEstimates(
  b: JackknifeEstimate,
  a: JackknifeEstimate,
  pairs: readonly Pair[],
): MeanEstimate {
  const partners = new Map(pairs);
  const errors = [...b.errors];
  for (const [i, error] of a.errors.entries()) {
    const partner = partners.get(i);
    if (partner === undefined) errors.push(-error);
    else errors[partner]! -= error;
  }
  return estimateFromErrors(b.value - a.value, errors, Math.min(a.errors.length, b.errors.length));
}

/**
 * Estimates `b` minus `a` for independent sets of runs. The variance is the larger of Welch's and
 * the pooled variance, because a small set often misses the slow runs that a large set contains.
 */
export function subtractEstimates(b: MeanEstimate, a: MeanEstimate): MeanEstimate {
  const [ofA, ofB] = [a.degreesOfFreedom, b.degreesOfFreedom];
  const welch = a.variance + b.variance;
  const perRun = (a.variance * ofA * (ofA + 1) + b.variance * ofB * (ofB + 1)) / (ofA + ofB);
  const satterthwaite = welch ** 2 / (a.variance ** 2 / ofA + b.variance ** 2 / ofB);
  return {
    value: b.value - a.value,
    variance: Math.max(welch, perRun / (ofA + 1) + perRun / (ofB + 1)),
    thirdMoment: b.thirdMoment - a.thirdMoment,
    degreesOfFreedom: Math.max(Math.min(ofA, ofB), satterthwaite),
  };
}

/**
 * Returns Student's t interval, extended toward the long tail. As in Wilson's score interval, that
 * end uses the variance that the estimate would have there, which grows by `thirdMoment / variance`
 * per unit. The other side is not shortened, because a few runs can show a skew in the wrong
 * direction.
 */
export function intervalAround(
  { value, variance, thirdMoment, degreesOfFreedom }: MeanEstimate,
  confidence: number,
): Interval {
  if (variance === 0) return [value, value];
  const t = studentCriticalValue(confidence, degreesOfFreedom);
  const marginToward = (sign: number): number => {
    const shift = Math.max(0, sign * t ** 2 * thirdMoment / (2 * variance));
    return shift + Math.sqrt(shift ** 2 + t ** 2 * variance);
  };
  return [value - marginToward(-1), value + marginToward(1)];
}

/** Returns whether `amount` is so small that rounding in sums of `magnitude` can explain it. */
export function isRoundingError(amount: number, magnitude: number): boolean {
  return Math.abs(amount) <= 1e-12 * Math.abs(magnitude);
}
