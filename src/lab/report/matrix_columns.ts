// The result columns of a matrix: the statistics that `measure` selects, or else the default four.

import type { Matrix, MatrixRow, SelectedStat } from "../run_folder/matrix.ts";
import { formatValue, markLowerBound, type MatrixCell, type Unit } from "../statistics/mod.ts";

export interface MatrixColumn {
  readonly title: string;
  readonly unit: Unit;
  /** The metric whose distribution the report shows for this column. */
  readonly metric?: SelectedStat["metric"];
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
  { ...FAILOVER_COLUMN, title: "median", cell: (row) => row.median },
  { ...FAILOVER_COLUMN, title: "p90", cell: (row) => row.p90 },
  {
    title: "spurious/min",
    unit: "count",
    cell: (row) => row.needless,
    format: (count) => count.toFixed(2),
  },
  { title: "no tracker", unit: "part", cell: (row) => row.unavailable },
];

export function listColumns({ measure }: Matrix): readonly MatrixColumn[] {
  return measure?.map(({ stat, unit, metric }) => ({
    title: stat,
    unit,
    metric,
    cell: ({ measured = {} }) => Object.hasOwn(measured, stat) ? measured[stat]! : { letters: "" },
  })) ?? DEFAULT_COLUMNS;
}

/** Formats the value of a cell without its letters. A value that was not measured is `-`. */
export function formatCell(
  { unit, format }: MatrixColumn,
  { value, lowerBound }: MatrixCell,
): string {
  if (value === undefined) return "-";
  return markLowerBound(format?.(value) ?? formatValue(value, unit), lowerBound);
}
