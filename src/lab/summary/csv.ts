// Exports the failovers or the samples of runs as CSV, for spreadsheets and statistics programs.

import { atLowerBounds, type Metric } from "../core/statistics/metrics.ts";
import type { RunResult } from "../core/results/run_result.ts";
import { readSamples } from "./read_samples.ts";

type Cell = string | number | boolean;

const RUN_COLUMNS = [
  "name",
  "seed",
  "mode",
  "verdict",
  "epochs",
  "spurious",
  "unavailableMs",
] as const;
const FAILOVER_COLUMNS = [
  "atMs",
  "lost",
  "next",
  "epoch",
  "detectMs",
  "prevoteMs",
  "voteMs",
  "registerMs",
  "adoptMs",
  "winMs",
  "allMs",
  "failoverEpochs",
  "split",
] as const;
const SAMPLE_COLUMNS = ["name", "seed", "metric", "value", "unit", "finished"] as const;

/**
 * Returns CSV lines (RFC 4180): a header, one row per failover, and one row for each run that had
 * none. A cell is empty if the run did not measure its value. The last column names the cells that
 * are lower bounds.
 *
 * @param settings the values of a matrix setting, each appended as an extra column
 */
export function csvLines(
  results: readonly RunResult[],
  settings: Readonly<Record<string, string>> = {},
): string[] {
  const rows = results.flatMap((result) => {
    const { name, seed, mode, verdict, stats } = result;
    const epochs = stats.system === undefined ? stats.epochs : "";
    const spurious = readSamples(result, "spurious");
    const unavailable = readSamples(result, "unavailable");
    const totals = [spurious, unavailable].map((samples) => atLowerBounds(samples)[0] ?? "");
    const bounds = unavailable.unfinished.length > 0 ? ["unavailableMs"] : [];
    const toRow = (failover: FailoverCells, lowerBounds: readonly string[]): Cell[] => [
      ...[name, seed, mode, verdict, epochs, ...totals],
      ...FAILOVER_COLUMNS.map((column) => failover[column] ?? ""),
      ...Object.values(settings),
      lowerBounds.join(" "),
    ];
    const { unfinished } = readSamples(result, "failover");
    const failovers = [
      ...listFailovers(result).map((failover) => toRow(failover, bounds)),
      ...unfinished.map((allMs) => toRow({ allMs }, [...bounds, "allMs"])),
    ];
    return failovers.length > 0 ? failovers : [toRow({}, bounds)];
  });
  const head = [...RUN_COLUMNS, ...FAILOVER_COLUMNS, ...Object.keys(settings), "lowerBounds"];
  return formatLines(head, rows);
}

type FailoverCells = Partial<Record<(typeof FAILOVER_COLUMNS)[number], Cell>>;

/** For a user's system, only the total time of a failover is known. */
function listFailovers(result: RunResult): FailoverCells[] {
  const { system, failovers } = result.stats;
  if (system !== undefined) {
    return readSamples(result, "failover").values.map((allMs) => ({ allMs }));
  }
  return failovers.map((one) => ({
    atMs: one.at,
    lost: one.lost,
    next: one.next,
    epoch: one.epoch,
    detectMs: one.detect,
    prevoteMs: one.prevote,
    voteMs: one.vote,
    registerMs: one.register,
    adoptMs: one.adopt,
    winMs: one.win,
    allMs: one.all,
    failoverEpochs: one.epochs,
    split: one.split,
  }));
}

/**
 * Returns CSV lines (RFC 4180): a header, and one row for each sample of `metrics`. The value of an
 * unfinished sample is its lower bound. The last column is `peer`, so that the columns of the
 * settings keep their positions in existing spreadsheets.
 *
 * @param settings the values of a matrix setting, each appended as an extra column
 */
export function sampleCsvLines(
  results: readonly Pick<RunResult, "name" | "seed" | "stats">[],
  metrics: readonly Metric[],
  settings: Readonly<Record<string, string>> = {},
): string[] {
  const rows = results.flatMap((result) =>
    metrics.flatMap(({ name, unit }) => {
      const { values, unfinished, peers } = readSamples(result, name);
      return [...values, ...unfinished].map((value, i) => [
        result.name,
        result.seed,
        name,
        value,
        unit,
        i < values.length,
        ...Object.values(settings),
        peers?.[i] ?? "",
      ]);
    })
  );
  return formatLines([...SAMPLE_COLUMNS, ...Object.keys(settings), "peer"], rows);
}

/** Returns CSV lines (RFC 4180): a header, and one line for each row. */
export function formatLines(head: readonly string[], rows: readonly (readonly Cell[])[]): string[] {
  return [head, ...rows].map((row) => row.map(escapeCell).join(","));
}

const NEGATIVE_NUMBER = /^-(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;

/**
 * Escapes a CSV cell. A string that starts like a formula gets a leading apostrophe, so that a
 * spreadsheet does not execute it. A negative number, such as a matrix value, stays a number.
 */
function escapeCell(value: Cell): string {
  const text =
    typeof value === "string" && /^[=+\-@\t\r]/.test(value) && !NEGATIVE_NUMBER.test(value)
      ? `'${value}`
      : String(value);
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
