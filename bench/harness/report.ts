import { availableParallelism, cpus } from "node:os";
import process from "node:process";
import { RUNTIME, RUNTIME_VERSION } from "../../src/actors/runtime/mod.ts";
import type { Row, Unit } from "./section.ts";

const HEADINGS = ["", "value", "reference", "", "ratio", "spread", "aim"];
/** Whether each column is right-aligned. */
const IS_RIGHT_ALIGNED: readonly boolean[] = [false, true, true, false, true, false, false];

/** Describes the CPU, operating system and runtime in one line. */
export function describeMachine(): string {
  const model = cpus()[0]?.model.trim();
  const cores = `${availableParallelism()} cores${model ? ` (${model})` : ""}`;
  const name = RUNTIME === "deno" ? "Deno" : "Node";
  return `${cores}, ${process.platform} ${process.arch}, ${name} ${RUNTIME_VERSION}`;
}

/** Formats benchmark rows as a table with a heading, and returns its lines. */
export function formatTable(rows: readonly Row[]): string[] {
  return alignColumns([HEADINGS, ...rows.map(formatCells)], IS_RIGHT_ALIGNED);
}

/** Pads the cells of each column to one width, and returns the lines. */
export function alignColumns(
  cells: readonly (readonly string[])[],
  isRightAligned: readonly boolean[],
): string[] {
  const widths = isRightAligned.map((_, column) =>
    Math.max(...cells.map((line) => line[column]?.length ?? 0))
  );
  return cells.map((line) =>
    line.map((cell, column) =>
      isRightAligned[column] ? cell.padStart(widths[column] ?? 0) : cell.padEnd(widths[column] ?? 0)
    ).join("  ").trimEnd()
  );
}

function formatCells(row: Row): string[] {
  const { reference, ratios = [], samples = [] } = row;
  return [
    row.name,
    formatValue(row.value, row.unit),
    reference === undefined ? "" : formatValue(reference.value, row.unit),
    reference?.name ?? "",
    reference && ratios.length > 0 ? `${formatNumber(row.value / reference.value)} x` : "",
    ratios.length > 1
      ? formatRange(ratios, formatNumber)
      : formatRange(samples, (value) => formatValue(value, row.unit)),
    row.aim ?? "",
  ];
}

export function formatRange(values: readonly number[], form: (value: number) => string): string {
  if (values.length < 2) return "";
  return `${form(Math.min(...values))} to ${form(Math.max(...values))}`;
}

/** Formats a value with its unit. */
export function formatValue(value: number, unit: Unit): string {
  switch (unit) {
    case "/s":
      if (value < 1e3) return `${formatNumber(value)}/s`;
      return value >= 1e6 ? `${formatNumber(value / 1e6)} M/s` : `${formatNumber(value / 1e3)} k/s`;
    case "B/s":
      return `${formatNumber(value / 1e6)} MB/s`;
    case "B":
      return `${formatNumber(value / 2 ** 20)} MiB`;
    case "ms":
    case "µs":
      return `${formatNumber(value)} ${unit}`;
    case "":
      return formatNumber(value);
  }
}

/** Formats a number with about three significant digits. */
export function formatNumber(value: number): string {
  if (value >= 100) return value.toFixed(0);
  return value >= 10 ? value.toFixed(1) : value.toFixed(2);
}
