// Parses statistic names such as `failover.p99`, and computes and formats their values.

import { InvalidOptionError } from "../../actors/mod.ts";
import { nearest } from "../../actors/util/text.ts";
import { formatBytes } from "../../actors/util/units.ts";
import { mean, quantile, sorted } from "./distribution.ts";
import {
  atLowerBounds,
  atUpperBounds,
  countSamples,
  listMetricNames,
  lookUpMetric,
  type MeasuredRun,
  type Metric,
  poolSamples,
  type RecordedUnits,
  type SampleSet,
  STAT_NAME,
  type Unit,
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
}

/** The value of a statistic over a set of runs. */
export interface StatValue {
  /** The statistic's name, such as `download.time.p50`. */
  readonly stat: string;
  /** The unit of `value`. `part` is a fraction from 0 to 1. */
  readonly unit: Unit;
  /** Number of samples, finished or not. */
  readonly n: number;
  /** Number of samples that did not finish. */
  readonly unfinished: number;
  /** The value, with each unfinished sample at its lower bound. Absent if nothing was measured. */
  readonly value?: number;
  /** Set if `value` is only a lower bound, because it depends on unfinished samples. */
  readonly lowerBound?: true;
}

function defineStat(metric: Metric, suffix: string): Stat {
  const stat = { name: `${metric.name}.${suffix}`, metric, unit: metric.unit };
  if (suffix === "mean") return { ...stat, of: mean };
  if (suffix === "sum") return { ...stat, of: (all) => all.reduce((sum, one) => sum + one, 0) };
  if (suffix === "n") return { ...stat, unit: "count", of: (all) => all.length };
  const p = { min: 0, max: 1 }[suffix] ?? Number(suffix.slice(1)) / 100;
  return { ...stat, quantile: p, of: (all) => quantile(sorted(all), p) };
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

/** Computes a statistic from the pooled samples of `runs`. */
export function measureStat(stat: Stat, runs: readonly MeasuredRun[]): StatValue {
  const samples = poolSamples(runs.map(stat.metric.samples));
  const [low, high] = boundsOf(stat, samples);
  const n = countSamples(samples);
  return {
    stat: stat.name,
    unit: stat.unit,
    n,
    unfinished: samples.unfinished.length,
    ...(n > 0 && { value: low }),
    ...(high > low && { lowerBound: true }),
  };
}

/** Formats a value with its unit, such as `2.6 ms`, `1500 ms`, `1.0 MiB` or `12.5 %`. */
export function formatValue(value: number, unit: Unit): string {
  if (unit === "bytes" && value >= 0) return formatBytes(value);
  if (unit === "part") return `${(100 * value).toFixed(1)} %`;
  const rounded = Math.abs(value) >= 100 ? Math.round(value) : Number(value.toPrecision(3));
  return unit === "ms" ? `${rounded} ms` : String(rounded);
}

/** Puts `>` before the formatted value of a lower bound. */
export function markLowerBound(text: string, isLowerBound: boolean | undefined): string {
  return isLowerBound === true ? `> ${text}` : text;
}

/** Returns a string such as `20 samples` or `3 of 20 unfinished`. */
export function describeSampleCount(n: number, unfinished: number): string {
  if (unfinished > 0) return `${unfinished} of ${n} unfinished`;
  return n === 1 ? "1 sample" : `${n} samples`;
}
