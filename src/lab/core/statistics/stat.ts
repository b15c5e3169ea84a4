// Parses statistic names such as `failover.p99`, and computes their values.

import { InvalidOptionError } from "../../../actors/mod.ts";
import { nearest } from "../../../actors/util/text.ts";
import { mean, quantile, sorted, sum } from "./descriptive.ts";
import { type Evidence, meanEvidence, quantileEvidence, type SeededSamples } from "./evidence.ts";
import { meanInterval, quantileInterval, type Uncertainty } from "./intervals.ts";
import type { Interval } from "./mean_estimate.ts";
import {
  atLowerBounds,
  atUpperBounds,
  countSamples,
  listMetricNames,
  lookUpMetric,
  type Metric,
  PEER_METRICS,
  poolSamples,
  type RecordedUnits,
  type SampleSet,
  STAT_NAME,
  type Unit,
  withSamples,
} from "./metrics.ts";

/** A statistic of a metric, by a name such as `failover.p99`, `failover.win.mean` or `spurious`. */
export interface Stat {
  /** The metric's name with the suffix, such as `spurious.max` for `spurious`. */
  readonly name: string;
  readonly metric: Metric;
  /** Unit of the statistic: the metric's unit, or `count` for the sample count `.n`. */
  readonly unit: Unit;
  /** Set if the statistic is a quantile: 0 for the minimum, and 1 for the maximum. */
  readonly quantile?: number;
  /** Computes the statistic. Returns NaN if there are no samples, except for `sum` and `n`. */
  of(samples: readonly number[]): number;
  /** Computes the interval from the samples of each run. A minimum or maximum has none. */
  interval?(runs: readonly SampleSet[]): Uncertainty;
  /** Prepares the runs for the significance test. At least one run must have samples. */
  evidence(runs: readonly SeededSamples[]): Evidence;
}

/**
 * The value of a statistic over a set of runs. A minimum or maximum has neither `ci` nor
 * `noInterval`.
 */
export interface StatValue extends Uncertainty {
  /** The statistic's name, such as `download.time.p50`. */
  readonly stat: string;
  /** The unit of `value`. `part` is a fraction from 0 to 1. */
  readonly unit: Unit;
  /** Number of samples, finished or not. */
  readonly n: number;
  /** Number of runs that have samples. Absent in summaries that an earlier release saved. */
  readonly sampledRuns?: number;
  /** Number of samples that did not finish. */
  readonly unfinished: number;
  /** The value, with each unfinished sample at its lower bound. Absent if nothing was measured. */
  readonly value?: number;
  /** Set if `value` is only a lower bound, because it depends on unfinished samples. */
  readonly lowerBound?: true;
}

function defineStat(metric: Metric, suffix: string): Stat {
  const stat = { name: `${metric.name}.${suffix}`, metric, unit: metric.unit };
  if (suffix === "mean") {
    const interval = (runs: readonly SampleSet[]): Uncertainty =>
      meanInterval(withSamples(runs).map(({ values }) => values), metric.unit);
    return { ...stat, of: mean, interval, evidence: (runs) => meanEvidence(runs, metric.unit) };
  }
  if (suffix === "sum") return { ...stat, ...defineTotal(sum, metric.unit) };
  if (suffix === "n") return { ...stat, ...defineTotal((all) => all.length, "count") };
  const p = { min: 0, max: 1 }[suffix] ?? Number(suffix.slice(1)) / 100;
  return {
    ...stat,
    quantile: p,
    of: (all) => quantile(sorted(all), p),
    evidence: (runs) => quantileEvidence(runs, p),
    ...(p > 0 && p < 1 && { interval: (runs) => quantileInterval(p, withSamples(runs)) }),
  };
}

/**
 * The interval of a total is that of its expected value in the same number of runs. Totals are
 * compared per run, so that a setting does not differ only because it has more runs.
 */
function defineTotal(
  of: Stat["of"],
  unit: Unit,
): Pick<Stat, "unit" | "of" | "interval" | "evidence"> {
  // A sum of fractions can exceed 1.
  const unitOfRun = unit === "part" ? "count" : unit;
  return {
    unit,
    of,
    interval(runs) {
      const perRun = meanInterval(runs.map((run) => [of(atLowerBounds(run))]), unitOfRun);
      return perRun.ci ? { ci: [perRun.ci[0] * runs.length, perRun.ci[1] * runs.length] } : perRun;
    },
    evidence: (runs) =>
      meanEvidence(runs.map(({ seed, samples }) => ({ seed, samples: [of(samples)] })), unitOfRun),
  };
}

/**
 * Parses a statistic name: a metric, optionally followed by `.mean`, `.min`, `.max`, `.sum`, `.n`
 * or a percentile such as `.p50` or `.p99.9`. The default is `.max`. Returns undefined if the
 * metric is neither built in nor in `recorded`.
 */
export function lookUpStat(name: string, recorded?: RecordedUnits): Stat | undefined {
  const [, metricName = name, suffix = "max"] = STAT_NAME.exec(name) ?? [];
  const metric = lookUpMetric(metricName, recorded);
  return metric && defineStat(metric, suffix);
}

/**
 * Parses a statistic name like {@linkcode lookUpStat}.
 *
 * @throws InvalidOptionError if the name is unknown; the message suggests valid names
 */
export function parseStat(name: string, recorded?: RecordedUnits): Stat {
  const stat = lookUpStat(name, recorded);
  if (stat !== undefined) return stat;
  throw new InvalidOptionError("stat", name, "a statistic", {
    message: describeUnknownStat(name, recorded),
  });
}

/** Returns a message that starts with `unknown statistic` and suggests valid names. */
export function describeUnknownStat(name: string, recorded?: RecordedUnits): string {
  const known = listMetricNames(recorded);
  const unknown = `unknown statistic "${name}"`;
  if (/[()]/.test(name)) {
    return `${unknown}, expected a name such as download.time(2..4+7).mean. These metrics can be ` +
      `restricted to some peers: ${PEER_METRICS.join(", ")}`;
  }
  const metric = STAT_NAME.exec(name)?.[1] ?? name;
  const before = name.replace(/\.[^.]*$/, "");
  if (metric === name && known.includes(before)) {
    const parts = known.filter((one) => one.startsWith(`${before}.`));
    const related = parts.length === 0 ? "" : `; related statistics: ${parts.join(", ")}`;
    return `${unknown}, expected ${before}.mean (or min, max, sum, n or p99 instead of mean)${related}`;
  }
  const near = nearest(metric, known);
  return near === undefined
    ? `${unknown}, expected one of ${known.join(", ")}`
    : `${unknown} - did you mean "${near}"?`;
}

/**
 * Returns the lowest and the highest value that a statistic can have, given that unfinished samples
 * are only lower bounds. The two are equal if the statistic does not depend on unfinished samples.
 */
export function boundsOf(
  { of, metric }: Stat,
  samples: SampleSet,
): readonly [low: number, high: number] {
  return [of(atLowerBounds(samples)), of(atUpperBounds(samples, metric.unit))];
}

/**
 * Returns whether unfinished samples leave a statistic without an interval and without a rank. They
 * can move a quantile only as far as another sample, unless they are the quantile's neighbors.
 */
export function isOpenEnded(stat: Stat, [low, high]: Interval): boolean {
  return stat.quantile === undefined ? high > low : high === Infinity;
}

/** Computes a statistic from its metric's samples in each run, which it pools. */
export function measureStat(stat: Stat, ofRuns: readonly SampleSet[]): StatValue {
  const samples = poolSamples(ofRuns);
  const [low, high] = boundsOf(stat, samples);
  const n = countSamples(samples);
  return {
    stat: stat.name,
    unit: stat.unit,
    n,
    sampledRuns: withSamples(ofRuns).length,
    unfinished: samples.unfinished.length,
    ...(n > 0 && { value: low }),
    ...(high > low && { lowerBound: true }),
    ...(n > 0 && stat.interval &&
      (isOpenEnded(stat, [low, high]) ? { noInterval: "unfinished" } : stat.interval(ofRuns))),
  };
}
