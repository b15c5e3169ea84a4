// The table of run metrics, and the parser for statistic names such as `failover.p99`.

import { InvalidOptionError } from "../../actors/mod.ts";
import type { RunResult } from "../results/run_result.ts";
import { mean, quantile, sorted } from "./distribution.ts";

/** A quantity that is measured in a run. Each run yields zero or more samples. */
interface Metric {
  readonly name: string;
  readonly unit: "ms" | "count" | "bytes" | "part";
  readonly description: string;
  samples(result: RunResult): readonly number[];
}

/**
 * A phase of a failover, or the total time until a peer wins (`win`) or all peers agree (`all`).
 */
export type FailoverPart = "detect" | "prevote" | "vote" | "register" | "adopt" | "win" | "all";

/** The phases in chronological order, followed by the two totals. */
export const FAILOVER_PARTS: readonly FailoverPart[] = [
  "detect",
  "prevote",
  "vote",
  "register",
  "adopt",
  "win",
  "all",
];

const FAILOVER_DESCRIPTIONS: Readonly<Record<FailoverPart, string>> = {
  detect: "time from the loss of a tracker until the first peer detects it",
  prevote: "time from detecting the loss of a tracker until the winner becomes a candidate",
  vote: "time from the winner's candidacy until its win",
  register: "time from the win until the new tracker registers its name",
  adopt: "time from the new tracker's registration until all peers follow it",
  win: "time from the loss of a tracker until a new tracker wins",
  all: "time from the loss of a tracker until all peers agree on a new tracker",
};

const perRunMetric = (
  name: string,
  unit: Metric["unit"],
  description: string,
  value: (result: RunResult) => number,
): Metric => ({ name, unit, description, samples: (result) => [value(result)] });

/** All metrics that can be summarized, compared or used in a scenario's thresholds. */
export const METRICS: readonly Metric[] = [
  {
    name: "failover",
    unit: "ms",
    description: FAILOVER_DESCRIPTIONS.all,
    samples: ({ stats }) => stats.failovers.map(({ all }) => all),
  },
  ...FAILOVER_PARTS.map((part): Metric => ({
    name: `failover.${part}`,
    unit: "ms",
    description: FAILOVER_DESCRIPTIONS[part],
    samples: ({ stats }) => stats.failovers.map((failover) => failover[part]),
  })),
  {
    name: "failover.epochs",
    unit: "count",
    description: "number of epochs per failover",
    samples: ({ stats }) => stats.failovers.map(({ epochs }) => epochs),
  },
  {
    name: "split",
    unit: "part",
    description: "failovers in which an election ended without a winner",
    samples: ({ stats }) => stats.failovers.map(({ split }) => split ? 1 : 0),
  },
  perRunMetric(
    "unavailable",
    "ms",
    "time without a serving tracker",
    ({ stats }) => stats.unavailable,
  ),
  perRunMetric(
    "spurious",
    "count",
    "elections that replaced a tracker although no fault required it",
    ({ stats }) => stats.spurious,
  ),
  perRunMetric("epochs", "count", "number of epochs in a run", ({ stats }) => stats.epochs),
  perRunMetric("messages", "count", "messages between peers", countMessages),
  perRunMetric("downloads", "count", "completed downloads", ({ stats }) => stats.downloads.done),
  perRunMetric(
    "downloads.failed",
    "count",
    "failed downloads",
    ({ stats }) => stats.downloads.failed,
  ),
  perRunMetric("bytes", "bytes", "bytes downloaded", ({ stats }) => stats.downloads.bytes),
  // A run without noticeable delay emits no lag event, which counts as 0.
  perRunMetric("lag", "ms", "largest event loop delay", ({ stats }) => stats.lag ?? 0),
];

function countMessages({ stats }: RunResult): number {
  return Object.values(stats.messages).reduce((sum, count) => sum + count, 0);
}

/** The aggregate functions that a statistic name can end with, by suffix. */
const AGGREGATES: Readonly<Record<string, (samples: readonly number[]) => number>> = {
  mean,
  min: (samples) => quantile(sorted(samples), 0),
  max: (samples) => quantile(sorted(samples), 1),
  sum: (samples) => samples.reduce((sum, sample) => sum + sample, 0),
  n: (samples) => samples.length,
};

/** @throws InvalidOptionError if the metric is unknown; the message lists the known metrics */
export function findMetric(name: string): Metric {
  const metric = METRICS.find((one) => one.name === name);
  if (metric !== undefined) return metric;
  throw new InvalidOptionError(
    "metric",
    name,
    `one of ${METRICS.map((one) => one.name).join(", ")}`,
  );
}

/** A statistic of a metric, by a name such as `failover.p99`, `failover.win.mean` or `spurious`. */
export interface Stat {
  readonly name: string;
  readonly metric: Metric;
  /** Unit of the statistic: the metric's unit, or `count` for the sample count `.n`. */
  readonly unit: Metric["unit"];
  /** Computes the statistic. Returns NaN if there are no samples, except for `sum` and `n`. */
  of(samples: readonly number[]): number;
}

/**
 * Parses a statistic name: a metric, optionally followed by `.mean`, `.min`, `.max`, `.sum`, `.n`
 * or a percentile such as `.p50` or `.p99.9`. The default is `.max`.
 *
 * @throws InvalidOptionError if the name is unknown; the message lists the valid names
 *
 * @example
 * ```ts
 * const { metric, of } = parseStat("failover.p99");
 * of(results.flatMap((result) => metric.samples(result)));
 * ```
 */
export function parseStat(name: string): Stat {
  const whole = METRICS.find((metric) => metric.name === name);
  if (whole !== undefined) {
    return { name, metric: whole, unit: whole.unit, of: AGGREGATES["max"]! };
  }
  const percentile = /^(.+)\.p(\d{1,2}(?:\.\d+)?)$/.exec(name);
  if (percentile !== null) {
    const part = Number(percentile[2]) / 100;
    const metric = findMetric(percentile[1]!);
    return { name, metric, unit: metric.unit, of: (all) => quantile(sorted(all), part) };
  }
  const dot = name.lastIndexOf(".");
  const aspect = AGGREGATES[name.slice(dot + 1)];
  if (dot > 0 && aspect !== undefined) {
    const metric = findMetric(name.slice(0, dot));
    return { name, metric, unit: aspect === AGGREGATES["n"] ? "count" : metric.unit, of: aspect };
  }
  const metrics = METRICS.map((metric) => metric.name).join(", ");
  const expected =
    `one of ${metrics}, optionally followed by .mean, .min, .max, .sum, .n or a percentile ` +
    "such as .p99";
  throw new InvalidOptionError("stat", name, expected);
}
