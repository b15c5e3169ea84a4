// Compares one metric between two sets of runs and tests the difference for statistical
// significance.

import { InvalidOptionError } from "../../actors/mod.ts";
import { checkSpelling } from "../../actors/validate.ts";
import type { RunResult } from "../core/results/run_result.ts";
import { Difference } from "../core/statistics/difference.ts";
import { type Distribution, distributionOf } from "../core/statistics/distribution.ts";
import { type Evidence, meanEvidence } from "../core/statistics/evidence.ts";
import { MIN_RUNS_FOR_INTERVAL } from "../core/statistics/intervals.ts";
import type { Interval } from "../core/statistics/mean_estimate.ts";
import { atLowerBounds, findMetric, listRecorded } from "../core/statistics/metrics.ts";
import { listSamples, readSamples } from "./read_samples.ts";

/** Options of {@linkcode compare}. */
export interface CompareOptions {
  /** Name of a built-in metric, or of samples that the runs recorded. Default: `failover`. */
  readonly metric?: string;
  /** Confidence level, greater than 0 and less than 1. Default: 0.95. */
  readonly confidence?: number;
}

/** The statistical comparison of one metric between two sets of runs, A and B. */
export interface Comparison {
  /** Format version. */
  readonly v: 1;
  /** Name of the metric. */
  readonly metric: string;
  /** Unit of the metric, such as `ms` or `count`. */
  readonly unit: string;
  /** Confidence level of `ci`, such as 0.95. */
  readonly confidence: number;
  /** Distribution of the samples in A. */
  readonly a: Distribution;
  /** Distribution of the samples in B. */
  readonly b: Distribution;
  /** Whether runs with the same seed were compared in pairs, which reduces random variation. */
  readonly paired: boolean;
  /** Number of seeds that have samples in both sets. */
  readonly pairs: number;
  /** `b.mean` minus `a.mean`. */
  readonly difference: number;
  /**
   * Set if samples are unfinished, in which case `difference` uses their lower bounds. The true
   * difference is `at least` that value if only B has unfinished samples, `at most` that value if
   * only A has any, and `unknown` if both have.
   */
  readonly differenceIs?: "at least" | "at most" | "unknown";
  /**
   * Confidence interval of the difference, computed from whole runs. Absent if a sample is
   * unfinished, or if `enough` is false. An interval also needs ten runs with samples in each set,
   * or ten pairs, unless all pairs are equal.
   */
  readonly ci?: Interval;
  /**
   * `true` if the difference is not significant: its interval contains 0, there are too few runs,
   * or unfinished samples could reverse the difference.
   */
  readonly same: boolean;
  /** Whether there are enough runs to detect a difference at this confidence level. */
  readonly enough: boolean;
  /**
   * Minimum number of runs needed to detect a difference. For a paired comparison, this is the
   * number of pairs. Otherwise, it is the number of runs with samples in each set.
   */
  readonly needed: number;
  /** One sentence that says which set was lower, by how much, and whether that is significant. */
  readonly says: string;
}

/**
 * Compares the means of one metric's pooled samples between two sets of runs. The uncertainty comes
 * from the variation between whole runs. If most runs of each set, and at least two, have a run
 * with the same seed in the other set, those runs are paired, which changes only the uncertainty. A
 * set with unfinished samples is never found to be lower.
 *
 * @throws InvalidOptionError if the metric is unknown, or either set has no samples of it.
 */
export function compare(
  a: readonly RunResult[],
  b: readonly RunResult[],
  options: CompareOptions = {},
): Comparison {
  checkSpelling(options, ["metric", "confidence"]);
  const { metric: name = "failover", confidence = 0.95 } = options;
  if (!(confidence > 0 && confidence < 1)) {
    throw new InvalidOptionError(
      "confidence",
      confidence,
      "a number greater than 0 and less than 1",
    );
  }
  const metric = findMetric(name, listRecorded([...a, ...b]));
  const all = distributionOf(listSamples(a, name), metric.unit);
  const others = distributionOf(listSamples(b, name), metric.unit);
  if (all === undefined || others === undefined) {
    const where = all === undefined ? "the first" : "the second";
    throw new InvalidOptionError(
      "metric",
      name,
      `a metric that has samples in ${where} set of runs`,
    );
  }
  const evidenceOf = (results: readonly RunResult[]): Evidence =>
    meanEvidence(
      results.map((run) => ({ seed: run.seed, samples: atLowerBounds(readSamples(run, name)) })),
      metric.unit,
    );
  const difference = new Difference(evidenceOf(a), evidenceOf(b));
  const ci = difference.intervalAt(confidence);
  const lower = difference.findLower(confidence);
  const same = lower === undefined || (lower === "a" ? all : others).unfinished !== undefined;
  // Few runs are enough to detect a difference, but not to bound its size.
  const isBounded = difference.runCount >= MIN_RUNS_FOR_INTERVAL || difference.isIdentical;
  const differenceIs = qualifyDifference(all, others);
  return {
    v: 1,
    metric: name,
    unit: metric.unit,
    confidence,
    a: all,
    b: others,
    paired: difference.isPaired,
    pairs: difference.pairCount,
    difference: others.mean - all.mean,
    ...(differenceIs ? { differenceIs } : ci && isBounded && { ci }),
    same,
    enough: ci !== undefined,
    needed: difference.countRunsNeeded(confidence),
    says: describeComparison(name, metric.unit, all.mean, others.mean, { same, differenceIs }),
  };
}

function qualifyDifference(a: Distribution, b: Distribution): Comparison["differenceIs"] {
  if (a.unfinished === undefined) return b.unfinished === undefined ? undefined : "at least";
  return b.unfinished === undefined ? "at most" : "unknown";
}

/** Says which of the means `a` and `b` is lower, by how much, and whether that may be chance. */
function describeComparison(
  metric: string,
  unit: string,
  a: number,
  b: number,
  { same, differenceIs }: {
    readonly same: boolean;
    readonly differenceIs: Comparison["differenceIs"];
  },
): string {
  const chance = same ? " (not statistically significant)" : "";
  const [less, more, name] = a <= b ? [a, b, "A"] : [b, a, "B"];
  const isBounded = differenceIs !== undefined;
  if (isBounded && (less === more || differenceIs !== (name === "A" ? "at least" : "at most"))) {
    return `${metric}: unfinished samples leave open which mean is lower.`;
  }
  if (less === more) return `A and B have the same mean ${metric}.`;
  const atLeast = isBounded ? "at least " : "";
  if (less <= 0) {
    return `${metric}: ${name} was lower, ${round(less)} compared with ${atLeast}${
      round(more)
    } ${unit}${chance}.`;
  }
  const word = unit === "ms" ? "faster" : "lower";
  return `${metric}: ${name} was ${atLeast}${(more / less).toFixed(2)} x ${word}${chance}.`;
}

function round(value: number): number {
  return Math.round(value * 100) / 100;
}
