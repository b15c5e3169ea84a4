// Parses the `--set`, `--matrix` and `--pair` options of `troupe run`, and formats the result table
// of a matrix.

import type * as Yaml from "yaml";
import { pluralize, printable } from "../../actors/util/text.ts";
import type { MatrixTable } from "../../lab/report/matrix.ts";
import type { MatrixSettings } from "../../lab/run_folder/layout.ts";
import type { Axis } from "../../lab/sweep/plan.ts";
import { UsageError } from "../errors.ts";
import type { Style } from "../io.ts";
import { formatTable } from "../text/columns.ts";
import { formatNote } from "./summary_lines.ts";

/** @throws UsageError unless `text` has the form `key=value` */
function parseAssignment(option: string, text: string): readonly [key: string, value: string] {
  const at = text.indexOf("=");
  if (at > 0) return [text.slice(0, at).trim(), text.slice(at + 1).trim()];
  throw new UsageError(
    `${option} is "${text}", expected key=value, such as ${option} cluster.peers=7`,
  );
}

/** @throws UsageError if a value is not an assignment */
export function parseSetOptions(sets: readonly string[]): MatrixSettings {
  return Object.fromEntries(sets.map((text) => parseAssignment("--set", text)));
}

/**
 * Reads `text` as the items of a YAML list, and returns the text of each.
 *
 * @throws UsageError if the list is empty or invalid
 */
function splitValues(yaml: typeof Yaml, option: string, text: string): string[] {
  const list = `[${text}]`;
  const { contents, errors } = yaml.parseDocument<Yaml.YAMLSeq.Parsed>(list);
  if (errors.length > 0 || !yaml.isSeq(contents) || contents.items.length === 0) {
    throw new UsageError(
      `${option} has "${text}", expected YAML values between commas, such as 3,5 or [1,2],[3]`,
    );
  }
  // The items of a flow sequence are nodes. The range of a node starts after its tag or anchor.
  const ends = (contents.items as Yaml.ParsedNode[]).map(({ range }) => range[1]);
  return ends.map((end, i) => list.slice(ends[i - 1] ?? 1, end).replace(/^\s*,/, "").trim());
}

/** @throws UsageError if a key is repeated, or the `--pair` lists cannot be zipped */
export async function parseAxes(
  matrix: readonly string[],
  pair: readonly string[],
): Promise<Axis[]> {
  const yaml = await import("yaml");
  const keys = new Set<string>();
  const listOf = (option: string, text: string): Axis => {
    const [key, values] = parseAssignment(option, text);
    if (keys.has(key)) {
      throw new UsageError(
        `${option} ${key} is given twice. List all its values in one option, such as a,b.`,
      );
    }
    keys.add(key);
    return splitValues(yaml, option, values).map((value) => ({ [key]: value }));
  };
  const axes = matrix.map((text) => listOf("--matrix", text));
  const paired = pair.map((text) => listOf("--pair", text));
  const [first] = paired;
  if (first === undefined) return axes;
  if (paired.length === 1) {
    throw new UsageError(
      "--pair is given only once. Repeat it for each list of values that vary together.",
    );
  }
  if (paired.some(({ length }) => length !== first.length)) {
    const counts = paired.map((list) =>
      `${pluralize(list.length, "value")} for ${Object.keys(list[0]!)}`
    ).join(" and ");
    throw new UsageError(`--pair has ${counts}. All lists must have the same length.`);
  }
  return [...axes, first.map((_, i) => Object.assign({}, ...paired.map((list) => list[i])))];
}

export function matrixLines(
  { head, settings, rows, notes, settingNotes }: MatrixTable,
  style: Style,
): string[] {
  const columns = head.map((title, i) => ({
    title: printable(title),
    align: i < settings ? "left" as const : "right" as const,
  }));
  const cells = rows.map((row) => row.map((cell) => printable(cell)));
  return [
    formatTable(columns, cells),
    "",
    ...notes.map((note) => printable(note)),
    ...settingNotes.map((note) => formatNote(note, style)),
  ];
}
