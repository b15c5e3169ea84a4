// The tables of docs/reference/performance.md. Each table lies between `<!-- bench: NAME -->` and
// `<!-- /bench -->`, where NAME is a section or `machine`.

import { formatNumber, formatValue } from "../report.ts";
import type { Row } from "../section.ts";

/** The part of a section's results that the page shows. */
export interface Table {
  readonly section: string;
  /** The section's command-line options, by flag. */
  readonly options?: Readonly<Record<string, string>>;
  /** Parts of the names of the rows to show. Default: all rows. */
  readonly rows?: readonly string[];
  /** Parts of the names of the references to show. Default: all references. */
  readonly references?: readonly string[];
}

/** The tables, in the order in which they are measured. */
export const TABLES: readonly Table[] = [
  { section: "actors", references: ["nact", "XState", "Erlang"] },
  { section: "savina", options: { "--part": "nact" } },
  { section: "keyed" },
  { section: "durable-keys" },
  { section: "replicas", options: { "--part": "transactions" }, rows: ["writes"] },
  { section: "sent-messages", options: { "--part": "sql-latency" } },
  { section: "jobs", options: { "--part": "burst" } },
  { section: "queues", options: { "--part": "rate" } },
  { section: "rooms", options: { "--part": "channels" } },
  { section: "tasks", rows: ["100 at a time", "objects"], references: ["piscina"] },
  { section: "idle-pool" },
  { section: "messages", rows: ["main to thread"], references: ["comlink", "raw"] },
  { section: "remote-asks" },
  { section: "observer", rows: ["snapshot"] },
  { section: "singleton", options: { "--rounds": "7" } },
  { section: "singleton-leases", rows: ["postgres", "redis"] },
  { section: "tracker", rows: ["mean", "longest failover"] },
  { section: "search-failover" },
  { section: "live-failover", options: { "--rounds": "20" }, rows: ["median"] },
  {
    section: "machines",
    options: { "--part": "downloads", "--size": "128", "--rounds": "7" },
    rows: ["failover", "a file"],
  },
  { section: "distance" },
  { section: "transfer", options: { "--size": "64" }, references: ["rsync", "cp + openssl"] },
  { section: "small-files", options: { "--part": "download" }, references: ["rsync"] },
  { section: "crowd", rows: ["peers"] },
  {
    section: "start",
    options: { "--rounds": "7" },
    rows: ["one actor", "a clone", "idle peers", "installed package"],
  },
  { section: "large-clusters", options: { "--part": "100" } },
  {
    section: "simulation",
    options: { "--part": "commands,systems" },
    rows: ["time for", "small bank", "virtual seconds"],
  },
];

/** Returns the command-line arguments that measure `table`. `options` override its own. */
export function toArguments(table: Table, options: Readonly<Record<string, string>>): string[] {
  return [table.section, ...Object.entries({ ...table.options, ...options }).flat()];
}

/** Returns the names of the rows whose ratios differ by more than a factor of two between rounds. */
export function listUnsteady(rows: readonly Row[]): string[] {
  const unsteady = rows.filter(({ ratios = [] }) => Math.max(...ratios) > 2 * Math.min(...ratios));
  return [...new Set(unsteady.map(({ name }) => name))];
}

/**
 * Returns the rows that `table` shows. A row without a name continues the row above it.
 *
 * @throws Error if a row or a reference is missing, such as when Erlang is not installed
 */
export function selectRows(table: Table, measured: readonly Row[]): Row[] {
  let name = "";
  const named = measured.map((row) => ({ ...row, name: name = row.name || name }));
  const rows = filterByParts(named, table.rows, (row) => row.name);
  return filterByParts(rows, table.references, (row) => row.reference?.name ?? "");
}

function filterByParts(
  rows: Row[],
  parts: readonly string[] | undefined,
  textOf: (row: Row) => string,
): Row[] {
  if (parts === undefined) return rows;
  const missing = parts.filter((part) => !rows.some((row) => textOf(row).includes(part)));
  if (missing.length > 0) throw new Error(`No result for ${missing.join(", ")}`);
  return rows.filter((row) => parts.some((part) => textOf(row).includes(part)));
}

/** Formats benchmark rows as a Markdown table. */
export function formatResults(rows: readonly Row[]): string {
  const lines = rows.map(({ name, value, unit, reference, ratios = [] }, at) => [
    ...name === rows[at - 1]?.name
      ? ["", ""]
      : [name.charAt(0).toUpperCase() + name.slice(1), formatValue(value, unit)],
    reference ? `${reference.name}: ${formatValue(reference.value, unit)}` : "",
    reference ? formatRatio(value / reference.value, ratios) : "",
  ]);
  const columns = rows.some((row) => row.reference) ? 4 : 2;
  return formatMarkdownTable(
    [["Measurement", "troupe", "Reference", "Ratio"], ...lines].map((line) =>
      line.slice(0, columns)
    ),
  );
}

/** Formats the ratio of the two values in a row, and the range of the ratios of the rounds. */
function formatRatio(ratio: number, ratios: readonly number[]): string {
  if (ratios.length === 0) return "";
  const range = [Math.min(...ratios), Math.max(...ratios)].map(formatNumber).join("–");
  return `${formatNumber(ratio)}×${ratios.length > 1 ? ` (${range})` : ""}`;
}

/** Formats a heading line and rows, padded like the output of `npm run fmt`. */
export function formatMarkdownTable(lines: readonly (readonly string[])[]): string {
  const [headings = [], ...rows] = lines;
  const widths = headings.map((_, column) =>
    Math.max(...lines.map((line) => line[column]?.length ?? 0))
  );
  return [headings, widths.map((width) => "-".repeat(width)), ...rows]
    .map((line) => `| ${line.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join(" | ")} |`)
    .join("\n");
}

/**
 * Returns `page` with `text` as the content of the part `name`.
 *
 * @throws Error if the page has no such part
 */
export function replacePart(page: string, name: string, text: string): string {
  const part = new RegExp(`(?<=<!-- bench: ${name} -->)[^]*?(?=<!-- /bench -->)`);
  if (!part.test(page)) throw new Error(`The page has no marker <!-- bench: ${name} -->`);
  return page.replace(part, () => `\n\n${text}\n\n`);
}
