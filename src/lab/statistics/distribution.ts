// Computes means, quantiles and bootstrap confidence intervals.

import { Draws } from "../../actors/simulation/draws.ts";

/** The statistics of a {@linkcode Distribution} that can be lower bounds. */
type DistributionStat = "mean" | "min" | "p50" | "p90" | "p99" | "max";

/** Summary statistics of a set of samples, in the samples' unit. */
export interface Distribution {
  /** Number of samples, finished or not. */
  readonly n: number;
  /** Arithmetic mean. */
  readonly mean: number;
  /**
   * 95% bootstrap confidence interval of the mean. Absent if there are fewer than two samples, or
   * if a sample is unfinished.
   */
  readonly ci?: Interval;
  /** Smallest sample. */
  readonly min: number;
  /** Median. */
  readonly p50: number;
  /** 90th percentile. */
  readonly p90: number;
  /** 99th percentile. Present only if there are at least 500 samples. */
  readonly p99?: number;
  /** Largest sample. */
  readonly max: number;
  /** Number of samples that did not finish. Absent if all finished. */
  readonly unfinished?: number;
  /** The statistics that are only lower bounds, because they depend on unfinished samples. */
  readonly lowerBounds?: readonly DistributionStat[];
}

/**
 * Returns undefined if there are no samples. `key` seeds the bootstrap.
 *
 * @param unfinished the lower bounds of further samples that did not finish
 */
export function distributionOf(
  samples: readonly number[],
  key?: string,
  unfinished: readonly number[] = [],
): Distribution | undefined {
  const n = samples.length + unfinished.length;
  if (n === 0) return undefined;
  const low = describeSamples([...samples, ...unfinished]);
  if (unfinished.length === 0) {
    const ci = bootstrapMean(samples, key === undefined ? {} : { key });
    return { n, ...low, ...(ci && { ci }) };
  }
  const high = describeSamples([...samples, ...unfinished.map(() => Infinity)]);
  const lowerBounds = (Object.keys(low) as DistributionStat[]).filter((of) => low[of] !== high[of]);
  return { n, ...low, unfinished: unfinished.length, lowerBounds };
}

function describeSamples(samples: readonly number[]): Pick<Distribution, DistributionStat> {
  const ascending = sorted(samples);
  return {
    mean: mean(ascending),
    min: ascending[0]!,
    p50: quantile(ascending, 0.5),
    p90: quantile(ascending, 0.9),
    ...(samples.length >= MIN_SAMPLES_FOR_P99 && { p99: quantile(ascending, 0.99) }),
    max: ascending.at(-1)!,
  };
}

/** Minimum number of samples for reporting a 99th percentile, so that five samples lie above it. */
const MIN_SAMPLES_FOR_P99 = 500;

export function sorted(samples: readonly number[]): Float64Array {
  return Float64Array.from(samples).sort();
}

/**
 * Returns the `p` quantile (0 <= `p` <= 1), interpolating linearly between samples. Returns NaN if
 * there are no samples.
 *
 * @param ascending the samples in ascending order, as returned by {@linkcode sorted}
 */
export function quantile(ascending: ArrayLike<number>, p: number): number {
  const position = p * (ascending.length - 1);
  const low = Math.floor(position);
  const below = ascending[low];
  if (below === undefined) return NaN;
  const above = ascending[low + 1] ?? below;
  // Interpolating would yield NaN in these cases if a sample is infinite.
  if (position === low || above === below) return below;
  return below + (position - low) * (above - below);
}

/** Returns the arithmetic mean, or NaN if there are no samples. */
export function mean(samples: ArrayLike<number>): number {
  let sum = 0;
  for (let i = 0; i < samples.length; i++) sum += samples[i]!;
  return sum / samples.length;
}

/** A value `x` and the fraction of samples that are at most `x`. */
type EcdfStep = readonly [x: number, part: number];

/** Returns the empirical cumulative distribution: one step per distinct value, ascending. */
export function ecdf(samples: readonly number[]): readonly EcdfStep[] {
  const ascending = sorted(samples);
  const steps: EcdfStep[] = [];
  for (let i = 0; i < ascending.length; i++) {
    if (ascending[i] !== ascending[i + 1]) steps.push([ascending[i]!, (i + 1) / ascending.length]);
  }
  return steps;
}

/** The lower and upper bounds of an interval. */
export type Interval = readonly [low: number, high: number];

interface BootstrapOptions {
  /** Confidence level of the interval, greater than 0 and less than 1. Default: 0.95. */
  readonly confidence?: number;
  /** Number of resamples. Default: 2,000. */
  readonly resamples?: number;
  /**
   * Seeds the resampling, so that the same samples and key always produce the same interval.
   * Default: `bootstrap`.
   */
  readonly key?: string;
}

const DEFAULT_CONFIDENCE = 0.95;
const DEFAULT_RESAMPLES = 2_000;
/**
 * The highest confidence level that is estimated by resampling. At higher levels, too few of the
 * 2,000 resamples lie in the tails.
 */
const MAX_BOOTSTRAP_CONFIDENCE = 0.99;
/** Larger sets are reduced to group means before they are resampled. */
const MAX_BOOTSTRAP_SAMPLES = 1_000;
/**
 * The sample sizes for which the interval is corrected for skew. Fewer samples do not show their
 * skew, and the mean of more samples is nearly symmetric.
 */
const SKEW_CORRECTION_SAMPLES = { min: 5, max: 200 };

/**
 * Returns a confidence interval for the population mean, using the percentile bootstrap widened by
 * Student's t for small samples, and by the studentized bootstrap for skewed samples. Assumes no
 * particular distribution. Returns undefined for fewer than two samples.
 *
 * @example
 * ```ts
 * bootstrapMean([151, 160, 148, 170]); // approximately [142.7, 172.2]
 * ```
 */
export function bootstrapMean(
  samples: readonly number[],
  options: BootstrapOptions = {},
): Interval | undefined {
  const drawn = reduceToGroupMeans(samples);
  const n = drawn.length;
  const { confidence = DEFAULT_CONFIDENCE } = options;
  const level = bootstrapConfidence(confidence);
  const interval = bootstrap(drawn, mean, { ...options, confidence: level });
  // Resampling underestimates the variance by a factor of (n - 1) / n, so apply Bessel's
  // correction.
  const wideningFactor = Math.sqrt(n / (n - 1)) * studentWideningFactor(confidence, n - 1, level);
  if (interval === undefined) return undefined;
  const [low, high] = widenInterval(interval, mean(samples), wideningFactor);
  if (n < SKEW_CORRECTION_SAMPLES.min || n > SKEW_CORRECTION_SAMPLES.max) return [low, high];
  const skewed = studentizedInterval(drawn, { ...options, confidence: level });
  return [Math.min(low, skewed[0]), Math.max(high, skewed[1])];
}

/**
 * Returns the studentized bootstrap interval of the mean, which reaches further toward a long tail.
 * The interval is limited to the range of the samples, because a resample of nearly equal values
 * would make it arbitrarily wide.
 */
function studentizedInterval(samples: readonly number[], options: BootstrapOptions): Interval {
  const [middle, spread] = [mean(samples), deviation(samples)];
  const [least, most] = [Math.min(...samples), Math.max(...samples)];
  if (spread === 0) return [middle, middle];
  return bootstrap(samples, (resample) => {
    // The ratio is 0 / 0 if every value of the resample equals the mean.
    const t = (mean(resample) - middle) / deviation(resample) || 0;
    return Math.min(most, Math.max(least, middle - t * spread));
  }, options)!;
}

/** Returns the root mean square distance of the samples from their mean. */
function deviation(samples: ArrayLike<number>): number {
  const middle = mean(samples);
  let squares = 0;
  for (let i = 0; i < samples.length; i++) squares += (samples[i]! - middle) ** 2;
  return Math.sqrt(squares / samples.length);
}

/**
 * Caps `confidence` at the highest level that resampling can estimate. If the cap applies, the
 * caller must widen the resulting interval.
 */
export function bootstrapConfidence(confidence: number): number {
  return Math.min(confidence, MAX_BOOTSTRAP_CONFIDENCE);
}

/**
 * Reduces more than 1,000 samples to at most 1,000 group means with the same overall mean and
 * standard error. Bootstrapping a million samples then costs no more than a thousand.
 */
export function reduceToGroupMeans(samples: readonly number[]): readonly number[] {
  const n = samples.length;
  if (n <= MAX_BOOTSTRAP_SAMPLES) return samples;
  // Shuffle first, because adjacent samples may be correlated, for example if the input is sorted.
  const mixed = Float64Array.from(samples);
  const draws = new Draws("groups");
  for (let i = n - 1; i > 0; i--) {
    const j = Math.floor(draws.at(i, 0) * (i + 1));
    [mixed[i], mixed[j]] = [mixed[j]!, mixed[i]!];
  }
  const size = Math.ceil(n / MAX_BOOTSTRAP_SAMPLES);
  const middle = mean(samples);
  const groups = new Array<number>(Math.ceil(n / size)).fill(0);
  for (let i = 0; i < n; i++) groups[Math.floor(i / size)]! += mixed[i]! - middle;
  // Weight each group by its size, because the last group may be smaller.
  return groups.map((sum) => middle + sum * groups.length / n);
}

/** Scales an interval around `middle` by the given factor. */
export function widenInterval([low, high]: Interval, middle: number, factor: number): Interval {
  return [middle - factor * (middle - low), middle + factor * (high - middle)];
}

/**
 * Returns the plain percentile bootstrap interval of `statistic`, or undefined for fewer than two
 * samples. The interval is too narrow for fewer than about 20 samples.
 */
export function bootstrap(
  samples: readonly number[],
  statistic: (resample: ArrayLike<number>) => number,
  { confidence = DEFAULT_CONFIDENCE, resamples = DEFAULT_RESAMPLES, key = "bootstrap" }:
    BootstrapOptions = {},
): Interval | undefined {
  const n = samples.length;
  if (n < 2) return undefined;
  const draws = new Draws(key);
  const values = Float64Array.from(samples);
  const resample = new Float64Array(n);
  const found = new Float64Array(resamples);
  for (let round = 0; round < resamples; round++) {
    drawResample(values, resample, draws, round);
    found[round] = statistic(resample);
  }
  found.sort();
  const tail = (1 - confidence) / 2;
  return [quantile(found, tail), quantile(found, 1 - tail)];
}

/** This loop sees only one kind of array, so V8 compiles it once for all statistics. */
function drawResample(from: Float64Array, into: Float64Array, draws: Draws, round: number): void {
  const n = from.length;
  for (let i = 0; i < n; i++) into[i] = from[Math.floor(draws.at(round * n + i, 0) * n)]!;
}

/**
 * Degrees of freedom from which Student's t distribution is treated as normal. The two then differ
 * by about 0.1%.
 */
const NORMAL_DEGREES_OF_FREEDOM = 1_000;
const BISECTION_STEPS = 50;

/**
 * Returns the factor by which to widen the interval of a mean whose variance was estimated from
 * `degrees` + 1 samples: the t quantile divided by the normal quantile. At 95%, the factor is 6.5
 * for two samples and approaches 1 for many.
 *
 * @param confidence the desired confidence level, greater than 0 and less than 1
 * @param degrees degrees of freedom, at least 1; rounded down
 * @param intervalConfidence the confidence level of the interval to widen
 */
export function studentWideningFactor(
  confidence: number,
  degrees: number,
  intervalConfidence: number,
): number {
  const known = Math.min(Math.max(1, Math.floor(degrees)), NORMAL_DEGREES_OF_FREEDOM);
  return studentCriticalValue(confidence, known) /
    studentCriticalValue(intervalConfidence, NORMAL_DEGREES_OF_FREEDOM);
}

/**
 * Returns the two-sided critical value t of Student's distribution, such that the fraction `p` lies
 * between -t and t.
 */
function studentCriticalValue(p: number, degrees: number): number {
  // Bisect on the arctangent of t, which is bounded even for the heavy tails of one degree of
  // freedom.
  let [low, high] = [0, Math.PI / 2];
  for (let i = 0; i < BISECTION_STEPS; i++) {
    const middle = (low + high) / 2;
    if (studentCentralProbability(middle, degrees) < p) low = middle;
    else high = middle;
  }
  return Math.tan(high) * Math.sqrt(degrees);
}

/**
 * Returns the probability between -t and t under Student's distribution, where `angle` is atan(t /
 * sqrt(degrees)). Uses the finite series for integer degrees of freedom.
 */
function studentCentralProbability(angle: number, degrees: number): number {
  const isOdd = degrees % 2 === 1;
  const [sine, cosine] = [Math.sin(angle), Math.cos(angle)];
  let term = isOdd ? cosine : 1;
  let sum = 0;
  for (let k = isOdd ? 3 : 2; k <= degrees; k += 2) {
    sum += term;
    term *= (k - 1) / k * cosine ** 2;
  }
  return isOdd ? 2 / Math.PI * (angle + sine * sum) : sine * sum;
}

/** Returns the normal distribution's two-sided tail probability beyond `z` standard deviations. */
export function normalTails(z: number): number {
  return Math.max(
    0,
    1 -
      studentCentralProbability(
        Math.atan(z / Math.sqrt(NORMAL_DEGREES_OF_FREEDOM)),
        NORMAL_DEGREES_OF_FREEDOM,
      ),
  );
}
