// Compares the results of a matrix, which runs one scenario with many combinations of settings.
// Computes four metrics for each combination, and tests which differences are statistically
// significant.

import type { RunResult } from "../results/run_result.ts";
import { mean, quantile, sorted } from "./distribution.ts";
import { holm, signedRank } from "./significance.ts";

/**
 * One cell of the table that compares combinations of settings. It holds a metric's value, and
 * letters that show which other cells of the column differ significantly.
 */
export interface MatrixCell {
  /** The metric's value. Absent if nothing was measured, for example if no tracker was lost. */
  readonly value?: number;
  /**
   * Compact letter display: two values in a column differ significantly if they share no letter.
   * `a` marks the lowest values. Empty if there is no value.
   */
  readonly letters: string;
}

export interface MatrixFigures {
  readonly runs: number;
  readonly failovers: number;
  /** Median failover time across all runs, in milliseconds. */
  readonly median: MatrixCell;
  readonly p90: MatrixCell;
  /** Spurious elections (those that no fault caused) per minute. */
  readonly needless: MatrixCell;
  /** Fraction of the time, from 0 to 1, in which no tracker was serving. */
  readonly unavailable: MatrixCell;
}

export interface RunMeasurements {
  readonly seed: string;
  /** Duration of each failover, in milliseconds. */
  readonly failovers: readonly number[];
  readonly needless: number;
  readonly unavailable: number;
  readonly ms: number;
}

/** Extracts what the matrix table needs, so that the full result need not stay in memory. */
export function extractMeasurements({ seed, stats, ms }: RunResult): RunMeasurements {
  const { failovers, spurious: needless, unavailable } = stats;
  return { seed, failovers: failovers.map(({ all }) => all), needless, unavailable, ms };
}

/**
 * The family-wise significance level: the maximum probability that a column shows any false
 * difference.
 */
export const ALPHA = 0.05;
const MINUTE_MS = 60_000;

type Runs = readonly RunMeasurements[];

/**
 * One metric in the table that compares combinations of settings. `value` computes the metric from
 * the runs of one combination. `createScorer` takes the runs of two combinations, and returns a
 * function that reduces a run to one number for the significance test. Both numbers are NaN if
 * there is no data.
 */
interface Column {
  value(runs: Runs): number;
  createScorer(both: Runs): (run: RunMeasurements) => number;
}

/**
 * Creates the table column for the `p` quantile of failover time. To compare two settings, the
 * quantile is first computed over the runs of both. Each run is then scored by the fraction of its
 * failovers that took longer. The significance test thus compares this quantile, and not the mean.
 */
function quantileColumn(p: number): Column {
  const value = (runs: Runs): number => quantile(sorted(runs.flatMap((run) => run.failovers)), p);
  return {
    value,
    createScorer(both) {
      const limit = value(both);
      return ({ failovers }) => mean(failovers.map((ms) => ms > limit ? 1 : 0));
    },
  };
}

/** The rate is the total of `of(run)` divided by the total duration of the runs. */
function rateColumn(of: (run: RunMeasurements) => number): Column {
  const value = (runs: Runs): number => mean(runs.map(of)) / mean(runs.map(({ ms }) => ms));
  return { value, createScorer: () => (run) => value([run]) };
}

/**
 * Computes the metrics of each setting from its runs. Settings are compared with Wilcoxon's
 * signed-rank test, with Holm's correction across all pairs in a column. Runs are paired by seed,
 * because the failovers within a run are not independent and a seed generates the same faults in
 * every setting.
 */
export function computeMatrixFigures(settings: readonly Runs[]): MatrixFigures[] {
  const median = computeColumn(settings, quantileColumn(0.5));
  const p90 = computeColumn(settings, quantileColumn(0.9));
  const needless = computeColumn(settings, rateColumn((run) => run.needless * MINUTE_MS));
  const unavailable = computeColumn(settings, rateColumn((run) => run.unavailable));
  return settings.map((runs, i) => ({
    runs: runs.length,
    failovers: runs.reduce((sum, run) => sum + run.failovers.length, 0),
    median: median[i]!,
    p90: p90[i]!,
    needless: needless[i]!,
    unavailable: unavailable[i]!,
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
  const rows = settings.map((runs) => ({ runs, value: column.value(runs), letters: "" }));
  const ranked = rows.filter(({ value }) => Number.isFinite(value)).sort((a, b) =>
    a.value - b.value
  );
  const pairs = ranked.flatMap((_, j) => ranked.slice(0, j).map((_, i) => [i, j] as const));
  const differ = holm(
    pairs.map(([i, j]) => pairedPValue(ranked[i]!.runs, ranked[j]!.runs, column)),
    ALPHA,
  );
  // For each row, in order of value, find the last later row from which it does not differ
  // significantly. All rows in that range get the same letter, and so are shown as equal. This can
  // hide a real difference inside the range, but never shows a false one.
  const rangeEnds = ranked.map((_, i) => i);
  for (const [pair, [i, j]] of pairs.entries()) {
    if (!differ[pair]) rangeEnds[i] = j;
  }
  let [covered, letter] = [-1, 0];
  for (const [from, to] of rangeEnds.entries()) {
    if (to <= covered) continue;
    for (const row of ranked.slice(from, to + 1)) row.letters += letterOf(letter);
    [covered, letter] = [to, letter + 1];
  }
  return rows.map(({ value, letters }) => ({ ...(Number.isFinite(value) && { value }), letters }));
}

/** Uses only the seeds that have a score in both settings. */
function pairedPValue(a: Runs, b: Runs, column: Column): number {
  const scoreRun = column.createScorer([...a, ...b]);
  const bySeed = new Map(b.map((run) => [run.seed, scoreRun(run)]));
  return signedRank(
    a.map((run) => scoreRun(run) - (bySeed.get(run.seed) ?? NaN)).filter(Number.isFinite),
  );
}

/** Returns the significance letter with index `i`: `a` to `z`, then `a1`, `b1` and so on. */
function letterOf(i: number): string {
  return String.fromCharCode(97 + i % 26) + (i < 26 ? "" : Math.floor(i / 26));
}
