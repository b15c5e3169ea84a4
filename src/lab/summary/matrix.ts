// Compares the results of a matrix, which runs one scenario with many combinations of settings.
// Computes the statistics of each combination, and tests which differences are statistically
// significant.

import { measuredMs, type RunResult } from "../core/results/run_result.ts";
import { sum } from "../core/statistics/descriptive.ts";
import { Difference } from "../core/statistics/difference.ts";
import { type Evidence, rateEvidence } from "../core/statistics/evidence.ts";
import { rateInterval, type Uncertainty } from "../core/statistics/intervals.ts";
import {
  atLowerBounds,
  atUpperBounds,
  countSamples,
  poolSamples,
  type SampleSet,
  type Unit,
} from "../core/statistics/metrics.ts";
import { assignLetters, createLikeness, holm } from "../core/statistics/significance.ts";
import {
  boundsOf,
  isOpenEnded,
  measureStat,
  parseStat,
  type Stat,
} from "../core/statistics/stat.ts";
import { listSamples, readSamples } from "./read_samples.ts";

/**
 * One cell of the table that compares combinations of settings. It holds a metric's value, and
 * letters that show which other cells of the column differ significantly.
 */
export interface MatrixCell extends Uncertainty {
  /** The metric's value. Absent if nothing was measured, for example if no tracker was lost. */
  readonly value?: number;
  /** Set if `value` is only a lower bound, because it depends on unfinished samples. */
  readonly lowerBound?: true;
  /**
   * The number of runs with samples, if some runs have none. The value may then describe only the
   * lucky runs. If another setting has at least twice as many, it has `?` instead of letters.
   */
  readonly sampledRuns?: number;
  /**
   * Compact letter display: two values in a column differ significantly if they share no letter.
   * `a` marks the lowest values. A value without an upper bound that may be among those has `?`
   * instead of letters. Empty if there is no value.
   */
  readonly letters: string;
}

export interface MatrixFigures {
  readonly runs: number;
  /** Number of failovers, finished or not. */
  readonly failovers: number;
  /** Median failover time across all runs, in milliseconds. */
  readonly median: MatrixCell;
  readonly p90: MatrixCell;
  /** Spurious elections (those that no fault caused) per minute. */
  readonly needless: MatrixCell;
  /** Fraction of the time, from 0 to 1, in which no tracker was serving. */
  readonly unavailable: MatrixCell;
  /** The statistics that `measure` selects, by name. */
  readonly measured?: Readonly<Record<string, MatrixCell>>;
}

/** The part of a run's result that a matrix needs. */
export type MatrixRun = Pick<RunResult, "seed" | "stats" | "ms" | "healedAt">;

/**
 * The family-wise significance level: the maximum probability that a column shows any false
 * difference.
 */
export const ALPHA = 0.05;
/** Takes the place of the letters of a value that cannot be ranked. */
export const UNRANKED = "?";
const MINUTE_MS = 60_000;

type Runs = readonly MatrixRun[];

/** A cell before it is compared with the other cells of its column. */
type Figure = Omit<MatrixCell, "letters">;

/** A figure, and the evidence for comparing it with the other figures of its column. */
interface Measurement {
  readonly figure: Figure;
  /** The evidence with unfinished samples at their lower bounds. */
  readonly atLeast: Evidence;
  /** The evidence with unfinished samples at their upper bounds. Absent if the value has none. */
  readonly atMost?: Evidence;
}

/** One statistic in the table that compares combinations of settings. */
interface Column {
  samples(run: MatrixRun): SampleSet;
  /** Called only if a run has samples. Returns undefined if there is still no value. */
  measure(runs: Runs): Measurement | undefined;
}

function statColumn(stat: Stat): Column {
  const { name, unit } = stat.metric;
  const samples = (run: MatrixRun): SampleSet => readSamples(run, name);
  return {
    samples,
    measure(runs) {
      const { value, lowerBound, ci, noInterval, unfinished } = measureStat(
        stat,
        runs.map(samples),
      );
      const figure = {
        value: value!,
        ...(lowerBound && { lowerBound }),
        ...(ci && { ci }),
        ...(noInterval && { noInterval }),
      };
      const evidenceAt = (bound: typeof atUpperBounds): Evidence =>
        stat.evidence(runs.map((run) => ({ seed: run.seed, samples: bound(samples(run), unit) })));
      const atLeast = evidenceAt(atLowerBounds);
      if (unfinished === 0) return { figure, atLeast, atMost: atLeast };
      return isOpenEnded(stat, boundsOf(stat, poolSamples(runs.map(samples))))
        ? { figure, atLeast }
        : { figure, atLeast, atMost: evidenceAt(atUpperBounds) };
    },
  };
}

/**
 * The rate is the total of a metric divided by the total duration of the runs that measured it. It
 * describes only that duration, so it is exact even if the total would have grown afterward.
 */
function rateColumn(name: string, unit: Unit, perMs: number): Column {
  const valuesOf = (run: MatrixRun): number[] => atLowerBounds(readSamples(run, name));
  return {
    samples: (run) => ({ values: valuesOf(run), unfinished: [] }),
    measure(runs) {
      const totals = runs.filter((run) => valuesOf(run).length > 0)
        .map((run) => ({
          seed: run.seed,
          total: sum(valuesOf(run)),
          weight: measuredMs(run) / perMs,
        }));
      const evidence = rateEvidence(totals);
      if (!Number.isFinite(evidence.value)) return undefined;
      const figure = { value: evidence.value, ...rateInterval(totals, unit) };
      return { figure, atLeast: evidence, atMost: evidence };
    },
  };
}

/**
 * Computes the statistics of each setting from its runs. Settings are compared with the same test
 * as in `compare`, with Holm's correction across all pairs in a column.
 *
 * @param measure statistics to compute in addition to the four default ones
 */
export function computeMatrixFigures(
  settings: readonly Runs[],
  measure: readonly Stat[] = [],
): MatrixFigures[] {
  const median = computeColumn(settings, statColumn(parseStat("failover.p50")));
  const p90 = computeColumn(settings, statColumn(parseStat("failover.p90")));
  const needless = computeColumn(settings, rateColumn("spurious", "count", MINUTE_MS));
  const unavailable = computeColumn(settings, rateColumn("unavailable", "part", 1));
  const selected = measure.map((stat) => computeColumn(settings, statColumn(stat)));
  return settings.map((runs, i) => ({
    runs: runs.length,
    failovers: countSamples(poolSamples(listSamples(runs, "failover"))),
    median: median[i]!,
    p90: p90[i]!,
    needless: needless[i]!,
    unavailable: unavailable[i]!,
    ...(measure.length > 0 && {
      measured: Object.fromEntries(measure.map(({ name }, k) => [name, selected[k]![i]!])),
    }),
  }));
}

/**
 * Returns how many runs each combination of settings needs before a difference between two
 * combinations can be statistically significant.
 *
 * @param combinationCount the number of combinations that are compared
 */
export function runsNeeded(combinationCount: number): number {
  const pairs = Math.max(1, combinationCount * (combinationCount - 1) / 2);
  return Math.ceil(1 + Math.log2(pairs / ALPHA));
}

/** Assigns letters so that settings with no common letter differ significantly. */
function computeColumn(settings: readonly Runs[], column: Column): MatrixCell[] {
  const sampled = settings.map((runs) =>
    runs.filter((run) => countSamples(column.samples(run)) > 0).length
  );
  const rows = settings.map((runs, i) => {
    const count = sampled[i]!;
    const isPartial = count > 0 && count < runs.length;
    const isSparse = isPartial && 2 * count <= Math.max(...sampled);
    return {
      measurement: count > 0 ? column.measure(runs) : undefined,
      count,
      isPartial,
      isSparse,
    };
  });
  const letters = rank(rows.filter((row) => !row.isSparse).flatMap((row) => row.measurement ?? []));
  return rows.map(({ measurement, count, isPartial }) => ({
    ...measurement?.figure,
    ...(isPartial && { sampledRuns: count }),
    letters: measurement === undefined ? "" : letters.get(measurement) ?? UNRANKED,
  }));
}

/** Returns the letters of the measurements that can be ranked. */
function rank(measurements: readonly Measurement[]): Map<Measurement, string> {
  const ascending = measurements.toSorted((a, b) => a.figure.value! - b.figure.value!);
  const bounded = ascending.filter(({ atMost }) => atMost !== undefined);
  const openEnded = ascending.filter(({ atMost }) => atMost === undefined);
  const [lowest] = bounded;
  if (lowest === undefined) return new Map();
  const rows = [...bounded, ...openEnded];
  // An open-ended value may hide any higher value, so it can never be the lower row of a pair.
  const pairs = bounded.flatMap((low, i) => rows.slice(i + 1).map((high) => ({ low, high })));
  const differences = holm(
    pairs,
    ALPHA,
    ({ low, high }, level) =>
      low.figure.value! < high.figure.value! &&
      new Difference(low.atMost!, high.atLeast).findLower(1 - level) === "a",
  );
  const areAlike = createLikeness(rows, differences);
  return assignLetters(
    [...bounded, ...openEnded.filter((row) => !areAlike(lowest, row))],
    areAlike,
  );
}
