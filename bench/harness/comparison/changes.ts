// Works out how each row of a section has changed between two checkouts.

import { median } from "../../../test/support/statistics.ts";
import { alignColumns, formatNumber, formatRange, formatValue } from "../report.ts";
import type { Row } from "../section.ts";

/** A row has become worse if it has changed by more than this factor in the wrong direction. */
const TOLERANCE = 1.2;

/** The rows that two checkouts have measured one after the other. */
export interface Pair {
  readonly own: readonly Row[];
  readonly other: readonly Row[];
}

/** One row in both checkouts. A figure is the ratio to the row's reference, or else its value. */
export interface Change {
  readonly row: Row;
  /** The median figure of each checkout. */
  readonly own: number;
  readonly other: number;
  /** This checkout's figure divided by the other's, in each pair. Empty if one lacks the row. */
  readonly factors: readonly number[];
}

/** Returns a change for each row that this checkout has measured in the first pair. */
export function listChanges(pairs: readonly Pair[]): Change[] {
  const indexed = pairs.map(({ own, other }) => [byLabel(own), byLabel(other)] as const);
  return [...indexed[0]?.[0] ?? []].map(([label, row]) => {
    const figures = indexed.flatMap(([own, other]) => {
      const [mine, theirs] = [own.get(label), other.get(label)];
      return mine && theirs ? [[figureOf(mine), figureOf(theirs)] as const] : [];
    });
    if (figures.length === 0) return { row, own: figureOf(row), other: NaN, factors: [] };
    return {
      row,
      own: median(figures.map(([own]) => own)),
      other: median(figures.map(([, other]) => other)),
      factors: figures.map(([own, other]) => own === other ? 1 : own / other),
    };
  });
}

/** Judges a change by the median of its pairs. Whether a plain count should rise is not known. */
export function judge({ row, factors }: Change): "" | "new" | "better" | "WORSE" | "differs" {
  if (factors.length === 0) return "new";
  const factor = median(factors);
  if (factor <= TOLERANCE && factor >= 1 / TOLERANCE) return "";
  if (row.unit === "") return "differs";
  return factor > 1 === row.unit.endsWith("/s") ? "better" : "WORSE";
}

/** Formats changes as a table with a heading, and returns its lines. */
export function formatChanges(changes: readonly Change[]): string[] {
  const lines = changes.map((change) => {
    const { row: { name, unit, reference }, own, other, factors } = change;
    const format = (figure: number): string =>
      reference ? `${formatNumber(figure)} x` : formatValue(figure, unit);
    const comparison = factors.length === 0
      ? ["", ""]
      : [format(other), formatNumber(median(factors))];
    const spread = formatRange(factors, formatNumber);
    return [name, reference?.name ?? "", format(own), ...comparison, spread, judge(change)];
  });
  return alignColumns(
    [["", "reference", "here", "there", "here / there", "spread", ""], ...lines],
    [false, false, true, true, true, false, false],
  );
}

/** A row without a name continues the row above it, and a name can occur more than once. */
function byLabel(rows: readonly Row[]): Map<string, Row> {
  const labeled = new Map<string, Row>();
  let name = "";
  for (const row of rows) {
    name = row.name || name;
    let label = `${name}\n${row.reference?.name}`;
    while (labeled.has(label)) label += "\n";
    labeled.set(label, { ...row, name });
  }
  return labeled;
}

function figureOf({ value, reference }: Row): number {
  return reference === undefined ? value : value / reference.value;
}
