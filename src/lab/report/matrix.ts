// Presents the results of a matrix, which runs one scenario with many combinations of settings.
// Builds a table with notes for the terminal and the HTML report.

import { pluralize } from "../../actors/util/text.ts";
import type { Verdict } from "../core/results/run_result.ts";
import { formatSettings, shortKeys } from "../run_folder/layout.ts";
import type { Matrix, MatrixRow } from "../run_folder/matrix.ts";
import { ALPHA, type MatrixRun, runsNeeded, UNRANKED } from "../summary/matrix.ts";
import { countSamples } from "../core/statistics/metrics.ts";
import {
  describeRunCount,
  describeSampleCount,
  NO_INTERVAL_REASONS,
} from "../core/statistics/format.ts";
import {
  describeRunsPerSetting,
  formatCell,
  listColumns,
  type MatrixColumn,
} from "./matrix_columns.ts";
import { mergeSettingNotes } from "./setting_notes.ts";

/** The matrix table as plain strings, independent of the output format. */
export interface MatrixTable {
  readonly head: readonly string[];
  /** Number of leading columns that hold settings. The remaining columns hold results. */
  readonly settings: number;
  /**
   * The cells of each row. A value may be followed by its interval and by letters, such as
   * `120 (110..135) ab`. Two values in a column differ significantly if they share no letter.
   * Intervals and letters are padded so that the values line up.
   */
  readonly rows: readonly (readonly string[])[];
  /** Sentences that explain how to read the table and which results are missing. */
  readonly notes: readonly string[];
  /** The notes in the summaries of the settings. */
  readonly settingNotes: readonly string[];
}

/** The default columns describe elections, so they say nothing if no run lost its tracker. */
export function chooseMatrixStats(runs: readonly MatrixRun[]): readonly string[] {
  const hasDownloads = runs.some(({ stats }) => stats.samples?.["download.time"] !== undefined);
  const isStable = runs.every(({ stats }) => !stats.unavailable && stats.spurious === 0);
  return hasDownloads && isStable ? ["download.time.mean", "download.time.max"] : [];
}

export function buildMatrixTable(
  matrix: Matrix,
  columns: readonly MatrixColumn[] = listColumns(matrix),
): MatrixTable {
  const { rows } = matrix;
  const keys = Object.keys(rows[0]!.settings);
  const allPassed = rows.every(({ verdict }) => verdict === "pass");
  const countsFailovers = matrix.measure === undefined;
  const figures = columns.map((column) => {
    const cells = rows.map(column.cell);
    const width = hasSignificantDifference(matrix)
      ? Math.max(...cells.map(({ letters }) => letters.length))
      : 0;
    return alignIntervals(cells.map((cell) => formatCell(column, cell)))
      .map((text, i) => text + (width === 0 ? "" : ` ${cells[i]!.letters.padEnd(width)}`));
  });
  return {
    head: [
      ...shortKeys(keys),
      ...(countsFailovers ? ["failovers"] : []),
      ...columns.map(({ title }) => title),
      ...(allPassed ? [] : ["verdict"]),
    ],
    settings: keys.length,
    rows: rows.map((row, i) => [
      ...keys.map((key) => row.settings[key]!),
      ...(countsFailovers ? [formatFailoverCount(row)] : []),
      ...figures.map((column) => column[i]!),
      ...(allPassed ? [] : [row.verdict]),
    ]),
    notes: [
      ...listIntervalNotes(matrix, "Parentheses"),
      ...listReadingNotes(matrix),
      ...unfinishedNotes(matrix),
      ...sparseNotes(matrix),
      ...missingFaultNotes(matrix),
      ...missingNotes(matrix),
    ],
    settingNotes: mergeSettingNotes(rows),
  };
}

/** Pads the intervals of a right-aligned column to the same width. */
function alignIntervals(texts: readonly string[]): string[] {
  const widths = texts.map((text) => / \(.*$/.exec(text)?.[0].length ?? 0);
  return texts.map((text, i) => text + " ".repeat(Math.max(...widths) - widths[i]!));
}

/** States the number of runs, what `marks` show, and why some values have no interval. */
export function listIntervalNotes(matrix: Matrix, marks: "Parentheses" | "Error bars"): string[] {
  const columns = listColumns(matrix);
  const hasInterval = columns.some(({ cell }) => matrix.rows.some((row) => cell(row).ci));
  const missing = Object.entries(NO_INTERVAL_REASONS).flatMap(([key, reason]) => {
    const titles = columns
      .filter(({ cell }) => matrix.rows.some((row) => cell(row).noInterval === key))
      .map(({ title }) => title);
    return titles.length === 0 ? [] : [`Intervals are missing in ${titles.join(", ")}: ${reason}.`];
  });
  const meaning = hasInterval ? ` ${marks} show 95% confidence intervals.` : "";
  return [`${describeRunsPerSetting(matrix.rows)}.${meaning}`, ...missing];
}

/** A system that names no leader has neither a count of failovers nor a time without a leader. */
function formatFailoverCount({ failovers, unavailable }: MatrixRow): string {
  return failovers === 0 && unavailable.value === undefined ? "-" : String(failovers);
}

function differsSignificantly({ rows }: Matrix, { cell }: MatrixColumn): boolean {
  return rows.some((row) => cell(row).letters.includes("b"));
}

/** If no rows differ significantly in any column, the letters carry no information. */
export function hasSignificantDifference(matrix: Matrix): boolean {
  return listColumns(matrix).some((column) => differsSignificantly(matrix, column));
}

/** Says whether the rows differ significantly, or why that cannot be tested. */
function significanceNote(matrix: Matrix): string {
  const { rows } = matrix;
  const needed = runsNeeded(rows.length);
  const most = Math.max(...rows.map(({ runs }) => runs));
  if (rows.length === 1) return "There is only one setting, so there is nothing to compare.";
  if (most < needed) {
    return `Too few runs to test for significance: ${pluralize(most, "run")} per setting, but at ` +
      `least ${needed} are needed.`;
  }
  const confidence = `${100 * (1 - ALPHA)}%`;
  return hasSignificantDifference(matrix)
    ? `Values in a column differ significantly if they share no letter (${confidence} confidence). The ` +
      "letter a marks the lowest values."
    : `No significant differences were found (${confidence} confidence). More runs can detect ` +
      "smaller differences.";
}

/**
 * Returns a note that lists the columns whose differences are not statistically significant. If no
 * column at all has a significant difference, returns no note.
 */
function insignificantColumnNotes(matrix: Matrix): string[] {
  const titles = listColumns(matrix).filter((column) =>
    !differsSignificantly(matrix, column) &&
    !matrix.rows.map(column.cell).some(({ lowerBound, letters }) =>
      lowerBound || letters === UNRANKED
    ) &&
    new Set(matrix.rows.flatMap((row) => column.cell(row).value ?? [])).size > 1
  ).map(({ title }) => title);
  return hasSignificantDifference(matrix) && titles.length > 0
    ? [
      `The differences in ${titles.join(" and ")} are not significant. More runs may detect ` +
      "a difference.",
    ]
    : [];
}

/** Warns of significant differences between values whose runs are too few for an interval. */
function fewRunsNotes(matrix: Matrix): string[] {
  const titles = listColumns(matrix).filter((column) =>
    differsSignificantly(matrix, column) &&
    matrix.rows.some((row) => column.cell(row).noInterval === "too few runs")
  ).map(({ title }) => title);
  return titles.length === 0 ? [] : [
    `The letters in ${titles.join(", ")} compare only the samples that occurred. So few runs can ` +
    "miss a tail that would remove the difference.",
  ];
}

/** Explains the marks of lower bounds and of unranked values, if the table has any. */
function markNotes(matrix: Matrix): string[] {
  const cells = listColumns(matrix).flatMap(({ cell }) => matrix.rows.map(cell));
  const isUnranked = cells.some(({ letters }) => letters === UNRANKED);
  return [
    ...(cells.some(({ lowerBound }) => lowerBound)
      ? ["> marks a lower bound, because some samples did not finish."]
      : []),
    ...(isUnranked && hasSignificantDifference(matrix)
      ? [`${UNRANKED} marks a value that cannot be ranked.`]
      : []),
  ];
}

/** Returns one note for each setting in which some runs have no sample. */
export function sparseNotes(matrix: Matrix): string[] {
  return matrix.rows.flatMap((row) => {
    const counts = listColumns(matrix).flatMap(({ title, cell }) => {
      const { sampledRuns } = cell(row);
      return sampledRuns === undefined
        ? []
        : [`${title} from ${describeRunCount(sampledRuns, row.runs)}`];
    });
    return counts.length === 0 ? [] : [`${formatSettings(row.settings)}: ${counts.join(", ")}.`];
  });
}

/** Names the settings whose figures include runs that lacked a planned fault. */
function missingFaultNotes({ rows }: Matrix): string[] {
  return mergeSettingNotes(rows.map(({ settings, runs, runsMissingFault }) => ({
    settings,
    notes: runsMissingFault === undefined
      ? []
      : [`A fault was not injected in ${runsMissingFault} of ${pluralize(runs, "run")}.`],
  })));
}

/** Returns one note for each setting with unfinished samples. */
function unfinishedNotes({ rows }: Matrix): string[] {
  return rows.flatMap(({ settings, samples = {} }) => {
    const counts = Object.entries(samples).filter(([, { unfinished }]) => unfinished.length > 0)
      .map(([name, set]) =>
        `${name} ${describeSampleCount(countSamples(set), set.unfinished.length)}`
      );
    return counts.length === 0 ? [] : [`${formatSettings(settings)}: ${counts.join(", ")}.`];
  });
}

/** Returns notes about the settings that were skipped, did not finish all runs, or are missing. */
function missingNotes({ rows, planned, impossible }: Matrix): string[] {
  const most = Math.max(...rows.map(({ runs }) => runs));
  return [
    ...impossible.map(({ settings, why }) =>
      `Skipped as invalid: ${formatSettings(settings)} (${why}).`
    ),
    ...rows.filter(({ runs }) => runs < most).map(({ settings, runs }) =>
      `Only ${runs} of ${most} runs finished for ${formatSettings(settings)}.`
    ),
    ...(rows.length < planned
      ? [
        `Only ${rows.length} of ${planned} settings are shown. The others did not run or ` +
        "were deleted.",
      ]
      : []),
  ];
}

/**
 * Returns the overall verdict for all combinations of settings in a matrix, with a sentence that
 * explains it. The matrix fails if any combination failed. It passes only if every combination ran
 * and passed.
 */
export function evaluateMatrix(
  { rows, planned, impossible }: Matrix,
): { readonly verdict: Verdict; readonly summary: string } {
  const all = planned + impossible.length;
  const count = (verdict: Verdict): number => rows.filter((row) => row.verdict === verdict).length;
  const settings = pluralize(all, "setting");
  if (count("fail") > 0) {
    return { verdict: "fail", summary: `${count("fail")} of ${settings} failed.` };
  }
  return {
    verdict: count("pass") === all ? "pass" : "inconclusive",
    summary: `${count("pass")} of ${settings} passed.`,
  };
}

/** Returns the notes that a figure needs if it appears without the table. */
export function listFigureNotes(matrix: Matrix): string[] {
  const { verdict, summary } = evaluateMatrix(matrix);
  const [shown, all] = [matrix.rows.length, matrix.planned + matrix.impossible.length];
  return [
    ...(verdict === "pass" ? [] : [`${verdict.toUpperCase()}: ${summary}`]),
    ...(shown < all ? [`Only ${shown} of ${all} settings are shown.`] : []),
    ...missingFaultNotes(matrix),
  ];
}

/** Returns the notes that explain the letters and the lower bounds of the table. */
export function listReadingNotes(matrix: Matrix): string[] {
  return [
    significanceNote(matrix),
    ...insignificantColumnNotes(matrix),
    ...fewRunsNotes(matrix),
    ...markNotes(matrix),
  ];
}
