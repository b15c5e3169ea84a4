// The result columns of a matrix: the statistics that `measure` selects, or else the default four.

import { pluralize } from "../../actors/util/text.ts";
import type { Matrix, MatrixRow, SelectedStat } from "../run_folder/matrix.ts";
import type { MatrixCell } from "../summary/matrix.ts";
import { formatEstimate, formatValue, markLowerBound } from "../core/statistics/format.ts";
import type { Unit } from "../core/statistics/metrics.ts";
import { formatQuantity } from "./display_units.ts";
import { nameStat } from "./titles.ts";

export interface MatrixColumn {
  /** The heading in a table. */
  readonly title: string;
  /** The title of the column's chart, in words. */
  readonly caption: string;
  readonly unit: Unit;
  /** The metric whose distribution the report shows for this column. */
  readonly metric?: SelectedStat["metric"];
  /** The name of the metric from which a rate is computed. */
  readonly rateOf?: string;
  cell(row: MatrixRow): MatrixCell;
  /** Default: formats the value according to `unit`. */
  format?(value: number): string;
}

const FAILOVER_COLUMN = {
  unit: "ms",
  metric: { name: "failover", unit: "ms" },
  format: (ms: number) => `${ms.toFixed(0)} ms`,
} as const;

const DEFAULT_COLUMNS: readonly MatrixColumn[] = [
  {
    ...FAILOVER_COLUMN,
    title: "median",
    caption: nameStat("failover.p50"),
    cell: (row) => row.median,
  },
  { ...FAILOVER_COLUMN, title: "p90", caption: nameStat("failover.p90"), cell: (row) => row.p90 },
  {
    title: "spurious/min",
    caption: "Spurious elections per minute",
    unit: "count",
    rateOf: "spurious",
    cell: (row) => row.needless,
    format: (count) => count.toFixed(2),
  },
  {
    title: "no tracker",
    caption: "Time without a leader",
    unit: "part",
    rateOf: "unavailable",
    cell: (row) => row.unavailable,
  },
];

/** A system's leader is not called a tracker. */
const SYSTEM_COLUMNS: readonly MatrixColumn[] = DEFAULT_COLUMNS.map((column) => ({
  ...column,
  title: column.title.replace("tracker", "leader"),
}));

export function listColumns({ measure, schedule }: Matrix): readonly MatrixColumn[] {
  return measure?.map(({ stat, unit, metric }) => ({
    title: stat,
    caption: nameStat(stat),
    unit,
    metric,
    cell: ({ measured = {} }) => Object.hasOwn(measured, stat) ? measured[stat]! : { letters: "" },
  })) ?? (schedule?.system === undefined ? DEFAULT_COLUMNS : SYSTEM_COLUMNS);
}

/** Returns the columns for a report, which shows long times in seconds. */
export function listReportColumns(matrix: Matrix): MatrixColumn[] {
  return listColumns(matrix).map((column) =>
    column.unit === "ms" ? { ...column, format: (ms) => formatQuantity(ms, "ms") } : column
  );
}

/** Returns the unit of each metric whose distribution a report shows, by name. */
export function listMetrics(matrix: Matrix): ReadonlyMap<string, Unit> {
  return new Map(
    listColumns(matrix).flatMap(({ metric }) =>
      metric ? [[metric.name, metric.unit] as const] : []
    ),
  );
}

/** Formats the value and interval of a cell. A value that was not measured is `-`. */
export function formatCell(
  { unit, format }: MatrixColumn,
  { value, ci, lowerBound }: MatrixCell,
): string {
  if (value === undefined) return "-";
  const text = formatEstimate(value, ci, format ?? ((one) => formatValue(one, unit)));
  return markLowerBound(text, lowerBound, unit);
}

/** Returns a string such as `20 runs per setting`, or `7 to 20 runs per setting` after a stop. */
export function describeRunsPerSetting(rows: readonly MatrixRow[]): string {
  const counts = rows.map(({ runs }) => runs);
  const [least, most] = [Math.min(...counts), Math.max(...counts)];
  return `${least < most ? `${least} to ` : ""}${pluralize(most, "run")} per setting`;
}
