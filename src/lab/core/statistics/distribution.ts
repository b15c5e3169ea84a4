// Summarizes the samples of a set of runs: mean, quantiles and their confidence intervals.

import { mean, quantile, sorted } from "./descriptive.ts";
import { meanInterval, quantileInterval, type Uncertainty } from "./intervals.ts";
import type { Interval } from "./mean_estimate.ts";
import {
  atLowerBounds,
  atUpperBounds,
  countSamples,
  poolSamples,
  type SampleSet,
  type Unit,
  withSamples,
} from "./metrics.ts";

const PERCENTILES = { p50: 0.5, p90: 0.9, p99: 0.99 } as const;

/** The statistics of a {@linkcode Distribution} that can be lower bounds. */
type DistributionStat = "mean" | "min" | "p50" | "p90" | "p99" | "max";

/**
 * Summary statistics of a set of samples, in the samples' unit. `ci` and `noInterval` refer to the
 * mean.
 */
export interface Distribution extends Uncertainty {
  /** Number of samples, finished or not. */
  readonly n: number;
  /** Number of runs that have samples. Absent in summaries that an earlier release saved. */
  readonly sampledRuns?: number;
  /** Arithmetic mean. */
  readonly mean: number;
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
  /** The 95% confidence interval of each percentile that has one. */
  readonly intervals?: Readonly<Partial<Record<"p50" | "p90" | "p99", Interval>>>;
  /** Number of samples that did not finish. Absent if all finished. */
  readonly unfinished?: number;
  /** The statistics that are only lower bounds, because they depend on unfinished samples. */
  readonly lowerBounds?: readonly DistributionStat[];
}

/** Summarizes the samples of each run. Returns undefined if there are no samples. */
export function distributionOf(runs: readonly SampleSet[], unit: Unit): Distribution | undefined {
  const sampled = withSamples(runs);
  if (sampled.length === 0) return undefined;
  const pooled = poolSamples(sampled);
  const low = describeSamples(atLowerBounds(pooled));
  const intervals = Object.entries(PERCENTILES).filter(([name]) => name in low)
    .map(([name, p]) => [name, quantileInterval(p, sampled).ci] as const)
    .filter(([, ci]) => ci !== undefined);
  const common = {
    n: countSamples(pooled),
    sampledRuns: sampled.length,
    ...low,
    ...(intervals.length > 0 && { intervals: Object.fromEntries(intervals) }),
  };
  const unfinished = pooled.unfinished.length;
  if (unfinished === 0) {
    return { ...common, ...meanInterval(sampled.map(({ values }) => values), unit) };
  }
  const high = describeSamples(atUpperBounds(pooled));
  const lowerBounds = (Object.keys(low) as DistributionStat[]).filter((of) => low[of] !== high[of]);
  return { ...common, noInterval: "unfinished", unfinished, lowerBounds };
}

function describeSamples(samples: readonly number[]): Pick<Distribution, DistributionStat> {
  const ascending = sorted(samples);
  return {
    mean: mean(ascending),
    min: ascending[0]!,
    p50: quantile(ascending, PERCENTILES.p50),
    p90: quantile(ascending, PERCENTILES.p90),
    ...(samples.length >= MIN_SAMPLES_FOR_P99 && { p99: quantile(ascending, PERCENTILES.p99) }),
    max: ascending.at(-1)!,
  };
}

/** Minimum number of samples for reporting a 99th percentile, so that five samples lie above it. */
const MIN_SAMPLES_FOR_P99 = 500;
