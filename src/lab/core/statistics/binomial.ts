// The binomial distribution: exact intervals of a proportion, and the ranks that bound a quantile.

import type { Interval } from "./mean_estimate.ts";

const BISECTION_STEPS = 50;
/** Keeps a floating-point error from changing a whole number of successes. */
const COUNT_TOLERANCE = 1e-6;

/**
 * Returns the Clopper-Pearson interval of a proportion that `n` independent trials showed. A
 * fractional number of successes is rounded outward.
 */
export function exactInterval(proportion: number, n: number, confidence: number): Interval {
  const lowerEnd = (share: number): number =>
    lowestProbability(Math.floor(share * n + COUNT_TOLERANCE), n, (1 - confidence) / 2);
  return [lowerEnd(proportion), 1 - lowerEnd(1 - proportion)];
}

/** Returns the success rate at which at least `successes` of `n` have the probability `tail`. */
function lowestProbability(successes: number, n: number, tail: number): number {
  if (successes === 0) return 0;
  let logCombinations = 0;
  for (let i = 0; i < Math.min(successes, n - successes); i++) {
    logCombinations += Math.log((n - i) / (i + 1));
  }
  let [low, high] = [0, successes / n];
  for (let step = 0; step < BISECTION_STEPS; step++) {
    const p = (low + high) / 2;
    let term = Math.exp(
      logCombinations + successes * Math.log(p) + (n - successes) * Math.log1p(-p),
    );
    let total = 0;
    for (let k = successes; term > total * Number.EPSILON; k++) {
      total += term;
      term *= (n - k) / (k + 1) * p / (1 - p);
    }
    if (total < tail) low = p;
    else high = p;
  }
  return low;
}

/**
 * Returns the highest rank, counted from 1, at which one of `n` independent samples lies below the
 * `p` quantile with enough confidence. Returns 0 if even the smallest sample may lie above it.
 */
export function outerRank(n: number, p: number, confidence: number): number {
  // Sum the binomial distribution. Its first terms are too small to compute without logarithms.
  let logProbability = n * Math.log(1 - p);
  let tail = 0;
  for (let rank = 0;; rank++) {
    tail += Math.exp(logProbability);
    if (tail > (1 - confidence) / 2) return rank;
    logProbability += Math.log((n - rank) / (rank + 1) * p / (1 - p));
  }
}
