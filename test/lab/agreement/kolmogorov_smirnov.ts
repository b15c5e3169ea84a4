// The two-sample Kolmogorov-Smirnov test, which compares simulated with real failover times.

import { sorted } from "../../../src/lab/core/statistics/descriptive.ts";

/** The result of a two-sample Kolmogorov-Smirnov test. */
export interface KolmogorovSmirnov {
  /**
   * The largest distance between the two empirical cumulative distributions, from 0 (identical) to
   * 1 (no overlap).
   */
  readonly statistic: number;
  /**
   * Probability of a distance at least this large if both samples come from the same distribution.
   * Uses the asymptotic formula with Stephens' correction, which is accurate from about 8 samples
   * per side.
   */
  readonly pValue: number;
}

/**
 * Runs the two-sample Kolmogorov-Smirnov test. Requires only independent samples of continuous
 * values. Ties make the test conservative.
 *
 * @throws RangeError if a sample is empty or contains NaN
 *
 * @example
 * ```ts
 * const { statistic, pValue } = kolmogorovSmirnov(live, simulated);
 * if (pValue < 0.001) console.log(`they differ: D = ${statistic}`);
 * ```
 */
export function kolmogorovSmirnov(a: readonly number[], b: readonly number[]): KolmogorovSmirnov {
  requireSample("a", a);
  requireSample("b", b);
  const statistic = largestDistance(sorted(a), sorted(b));
  const root = Math.sqrt(a.length * b.length / (a.length + b.length));
  return { statistic, pValue: tail((root + 0.12 + 0.11 / root) * statistic) };
}

function requireSample(name: string, sample: readonly number[]): void {
  if (sample.length === 0) throw new RangeError(`${name} is empty, expected at least one number`);
  if (sample.some(Number.isNaN)) throw new RangeError(`${name} contains NaN, expected numbers`);
}

/**
 * Returns the largest distance between the empirical distributions of two sorted arrays. Tied
 * values are consumed together before the distance is measured.
 */
function largestDistance(a: Float64Array, b: Float64Array): number {
  let [i, j, largest] = [0, 0, 0];
  while (i < a.length && j < b.length) {
    const x = Math.min(a[i]!, b[j]!);
    while (a[i] === x) i++;
    while (b[j] === x) j++;
    largest = Math.max(largest, Math.abs(i / a.length - j / b.length));
  }
  return largest;
}

/** Returns the upper tail probability of the Kolmogorov distribution at `lambda`. */
function tail(lambda: number): number {
  // Near 0, the alternating series converges slowly, and its sum equals 1 to more than ten digits.
  if (lambda < 0.2) return 1;
  let sum = 0;
  for (let k = 1, sign = 1; k <= 100; k++, sign = -sign) {
    const term = Math.exp(-2 * (k * lambda) ** 2);
    sum += sign * term;
    if (term < 1e-16) break;
  }
  return Math.min(1, Math.max(0, 2 * sum));
}
