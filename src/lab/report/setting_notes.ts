// Merges the notes of a matrix's settings, so that a note that many settings share appears once.

import { formatSettings } from "../run_folder/layout.ts";
import type { MatrixRow } from "../run_folder/matrix.ts";
import { shorten } from "./setup.ts";

type Row = Pick<MatrixRow, "settings" | "notes">;

/** If a note occurs with more sets of figures than this, only its first occurrence is quoted. */
const MAX_VARIANTS = 3;

/** A number with the unit or noun that follows it, but not the digits of an ID such as `f1`. */
const FIGURE = /(?<![\p{L}\d])\d[\d.,]*( ?\w+)?/gu;

/** Returns each note after the settings that have it, or alone if all settings have it. */
export function mergeSettingNotes(rows: readonly Row[]): string[] {
  const occurrences = rows.flatMap((row) => (row.notes ?? []).map((note) => ({ row, note })));
  const nameRows = (found: typeof occurrences): string =>
    describeSettings([...new Set(found.map(({ row }) => row))], rows);
  return [...Map.groupBy(occurrences, ({ note }) => note.replace(FIGURE, "#")).values()].flatMap(
    (similar) => {
      const variants = Map.groupBy(similar, ({ note }) => note);
      const { row, note } = similar[0]!;
      if (variants.size > MAX_VARIANTS && similar.some((other) => other.row !== row)) {
        const where = nameRows(similar) || "All settings";
        return `${where}, with the figures of ${formatSettings(row.settings)}: ${note}`;
      }
      return [...variants].map(([text, same]) => [nameRows(same), text].filter(Boolean).join(": "));
    },
  );
}

/**
 * Names `some` of `all` rows by the values that set them apart, such as `peers=20,40`, or else
 * lists them. Returns an empty string for all rows.
 */
function describeSettings(some: readonly Row[], all: readonly Row[]): string {
  if (some.length === all.length) return "";
  const valuesOf = (rows: readonly Row[], key: string): string[] => [
    ...new Set(rows.map(({ settings }) => settings[key]!)),
  ];
  const keys = Object.keys(all[0]!.settings)
    .filter((key) => valuesOf(some, key).length < valuesOf(all, key).length);
  const matches = all.filter(({ settings }) =>
    keys.every((key) => valuesOf(some, key).includes(settings[key]!))
  );
  return matches.length === some.length
    ? formatSettings(Object.fromEntries(keys.map((key) => [key, valuesOf(some, key).join(",")])))
    : shorten(some.map(({ settings }) => formatSettings(settings))).join("; ");
}
