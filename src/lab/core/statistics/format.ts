// Formats values, their confidence intervals, and the evidence on which they rest.

import { pluralize } from "../../../actors/util/text.ts";
import { formatBytes } from "../../../actors/util/units.ts";
import type { Uncertainty } from "./intervals.ts";
import type { Interval } from "./mean_estimate.ts";
import type { Unit } from "./metrics.ts";

/** Formats a value with its unit, such as `2.6 ms`, `1500 ms`, `1.0 MiB` or `12.5 %`. */
export function formatValue(value: number, unit: Unit): string {
  if (unit === "bytes" && value >= 0) return formatBytes(value);
  if (unit === "part") return `${(100 * value).toFixed(1)} %`;
  const rounded = Math.abs(value) >= 100 ? Math.round(value) : Number(value.toPrecision(3));
  return unit === "ms" ? `${rounded} ms` : String(rounded);
}

/** Marks a lower bound. An unfinished time exceeds its bound, but a count may already be final. */
export function markLowerBound(
  text: string,
  isLowerBound: boolean | undefined,
  unit: string = "ms",
): string {
  if (isLowerBound !== true) return text;
  return unit === "ms" ? `> ${text}` : `>= ${text}`;
}

/** Returns a string such as `20 samples` or `3 of 20 unfinished`. */
export function describeSampleCount(n: number, unfinished: number): string {
  if (unfinished > 0) return `${unfinished} of ${n} unfinished`;
  return n === 1 ? "1 sample" : `${n} samples`;
}

/** Returns a string such as `20 runs` or `only 12 of 20 runs`. */
export function describeRunCount(sampledRuns: number, runs: number): string {
  return sampledRuns < runs ? `only ${sampledRuns} of ${runs} runs` : pluralize(runs, "run");
}

/**
 * Returns a string such as `40 samples from 20 runs` or `9 samples from only 9 of 20 runs, 2 of 9
 * unfinished`.
 */
export function describeEvidence(
  { n, unfinished = 0, sampledRuns }: {
    readonly n: number;
    readonly unfinished?: number;
    readonly sampledRuns?: number;
  },
  runs: number,
): string {
  if (n === 0) return "no samples";
  const source = sampledRuns === undefined ? "" : ` from ${describeRunCount(sampledRuns, runs)}`;
  const rest = unfinished === 0 ? "" : `, ${describeSampleCount(n, unfinished)}`;
  return `${pluralize(n, "sample")}${source}${rest}`;
}

type Format = (value: number) => string;

/** Formats a value and its interval, such as `143 ms (138..150)`, without repeating the unit. */
export function formatEstimate(value: number, ci: Interval | undefined, format: Format): string {
  const text = format(value);
  if (ci === undefined) return text;
  const ends = ci.map(format);
  const unitOf = (formatted: string): string => / .*/.exec(formatted)?.[0] ?? "";
  const unit = unitOf(text);
  const shown = ends.every((end) => unitOf(end) === unit)
    ? ends.map((end) => end.slice(0, end.length - unit.length))
    : ends;
  return `${text} (${shown.join("..")})`;
}

/** The reasons why a value has no confidence interval. */
export const NO_INTERVAL_REASONS: Readonly<Record<NonNullable<Uncertainty["noInterval"]>, string>> =
  {
    "too few runs": "too few runs",
    "unfinished": "unfinished samples",
    "no variation": "same result in every run",
  };

/**
 * Returns a string such as `95% interval 138 ms to 150 ms` or `no interval: too few runs`. Returns
 * an empty string for a statistic that never has an interval, such as a maximum.
 */
export function describeUncertainty({ ci, noInterval }: Uncertainty, format: Format): string {
  if (ci !== undefined) return `95% interval ${format(ci[0])} to ${format(ci[1])}`;
  return noInterval === undefined ? "" : `no interval: ${NO_INTERVAL_REASONS[noInterval]}`;
}
