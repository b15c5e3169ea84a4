// The significance test of `compare` and the matrix. Two values of a statistic differ if the
// confidence interval of their difference excludes 0.

import { exactInterval } from "./binomial.ts";
import { sum } from "./descriptive.ts";
import type { Evidence } from "./evidence.ts";
import {
  estimateMean,
  type Interval,
  intervalAround,
  isRoundingError,
  type Pair,
  subtractEstimates,
  subtractPairedEstimates,
} from "./mean_estimate.ts";

/**
 * A single sample can move a quantile across a gap between the samples. With a higher correlation,
 * such a jump could be significant although each interval contains the other value.
 */
const MAX_QUANTILE_CORRELATION = 0.5;

/** The difference of a statistic between two sets of runs: B minus A. */
export class Difference {
  /** Whether most runs of each set, and at least two, share their seed with the other set. */
  readonly isPaired: boolean;
  /** Whether the sets have the same seeds, and the same mean for every seed. */
  readonly isIdentical: boolean;
  /** The number of seeds that have samples in both sets. */
  readonly pairCount: number;
  /** The number of pairs, or the number of runs in the smaller set if the sets are not paired. */
  readonly runCount: number;
  readonly #a: Evidence;
  readonly #b: Evidence;
  readonly #pairs: readonly Pair[];

  constructor(a: Evidence, b: Evidence) {
    const pairs = pairBySeed(a, b);
    const mostRuns = Math.max(a.runs.length, b.runs.length);
    this.#a = a;
    this.#b = b;
    this.#pairs = pairs;
    this.pairCount = pairs.length;
    this.isPaired = pairs.length >= 2 && 2 * pairs.length > mostRuns;
    this.runCount = this.isPaired ? pairs.length : Math.min(a.runs.length, b.runs.length);
    this.isIdentical = pairs.length === mostRuns && isRoundingError(b.value - a.value, a.value) &&
      pairs.every(([i, k]) => meanOfRun(a, i) === meanOfRun(b, k));
  }

  /** Returns the set whose value is significantly lower, if any. */
  findLower(confidence: number): "a" | "b" | undefined {
    if (isRoundingError(this.#b.value - this.#a.value, this.#a.value)) return undefined;
    const [low, high] = this.intervalAt(confidence) ?? [0, 0];
    if (low > 0) return "a";
    return high < 0 ? "b" : undefined;
  }

  /** Returns undefined if there are too few runs to detect any difference. */
  intervalAt(confidence: number): Interval | undefined {
    const [a, b] = [this.#a, this.#b];
    const chance = this.isPaired
      ? minPairedPValue(this.pairCount)
      : minUnpairedPValue(a.runs.length, b.runs.length);
    if (this.runCount < 2 || chance > 1 - confidence) return undefined;
    if (this.isIdentical) return [0, 0];
    if (a.kind === "quantile" && b.kind === "quantile") {
      return this.#combineIntervals(
        a.intervalAt(confidence, unlikelyStreak(a, b, confidence)),
        b.intervalAt(confidence, unlikelyStreak(b, a, confidence)),
        Math.min(MAX_QUANTILE_CORRELATION, this.#estimateCorrelation()),
      );
    }
    if (a.kind === "proportion" && b.kind === "proportion") {
      return this.#combineIntervals(
        exactInterval(a.value, a.runs.length, confidence),
        exactInterval(b.value, b.runs.length, confidence),
        this.#estimateCorrelation(),
      );
    }
    const [ofA, ofB] = [estimateMean(a.runs), estimateMean(b.runs)];
    const estimate = this.isPaired
      ? subtractPairedEstimates(ofB, ofA, this.#pairs)
      : subtractEstimates(ofB, ofA);
    return intervalAround(estimate, confidence);
  }

  /** Returns the lowest `runCount` at which a difference can be significant. */
  countRunsNeeded(confidence: number): number {
    let n = 2;
    while ((this.isPaired ? minPairedPValue(n) : minUnpairedPValue(n, n)) > 1 - confidence) n++;
    return n;
  }

  /** Adds the facing margins of two intervals like standard errors (Newcombe's method). */
  #combineIntervals(
    [lowA, highA]: Interval,
    [lowB, highB]: Interval,
    correlation: number,
  ): Interval {
    const [a, b] = [this.#a.value, this.#b.value];
    const addMargins = (x: number, y: number): number =>
      x + y === Infinity ? Infinity : Math.sqrt((x - y) ** 2 + 2 * (1 - correlation) * x * y);
    return [b - a - addMargins(highA - a, b - lowB), b - a + addMargins(a - lowA, highB - b)];
  }

  /** Returns the correlation between the two values that results from their common seeds. */
  #estimateCorrelation(): number {
    const [a, b] = [estimateMean(this.#a.runs), estimateMean(this.#b.runs)];
    if (!this.isPaired || a.variance === 0 || b.variance === 0) return 0;
    const products = this.#pairs.map(([i, k]) => a.errors[i]! * b.errors[k]!);
    return sum(products) / Math.sqrt(a.variance * b.variance);
  }
}

function meanOfRun({ runs }: Evidence, index: number): number {
  return runs[index]!.total / runs[index]!.weight;
}

/** A seed that a set repeats is paired only once. */
function pairBySeed(a: Evidence, b: Evidence): Pair[] {
  const unpaired = new Map(b.runs.map(({ seed }, k) => [seed, k]));
  const pairs: Pair[] = [];
  for (const [i, { seed }] of a.runs.entries()) {
    const k = unpaired.get(seed);
    if (k !== undefined) pairs.push([i, k]);
    unpaired.delete(seed);
  }
  return pairs;
}

/** Returns how many of the most extreme runs must belong to `own` before chance is ruled out. */
function unlikelyStreak(own: Evidence, other: Evidence, confidence: number): number {
  const share = own.runs.length / (own.runs.length + other.runs.length);
  return Math.ceil(Math.log((1 - confidence) / 2) / Math.log(share));
}

/**
 * Returns the smallest two-sided p-value that `n` pairs can reach: the probability that all pairs
 * differ in the same direction by chance.
 */
function minPairedPValue(n: number): number {
  return 2 ** (1 - n);
}

/**
 * Returns the smallest two-sided p-value that unpaired sets of `a` and `b` runs can reach: the
 * probability that one set lies entirely below the other by chance.
 */
function minUnpairedPValue(a: number, b: number): number {
  let chance = 2;
  for (let i = 1; i <= Math.min(a, b); i++) chance *= i / (Math.max(a, b) + i);
  return chance;
}
