// Measures, truncates and pads text by its width on a terminal, and formats tables.

import stringWidth from "fast-string-width";
import { largest } from "../../actors/util/largest.ts";

interface Column {
  readonly title: string;
  /** Default: `left`. Use `right` for numbers. */
  readonly align?: "left" | "right";
}

/**
 * Formats a borderless table with upper-case titles and two spaces between columns, which also
 * suits `grep` and `awk`. The result has no trailing newline.
 */
export function formatTable(
  columns: readonly (Column | string)[],
  rows: readonly (readonly string[])[],
): string {
  const heads = columns.map((column) => typeof column === "string" ? { title: column } : column);
  const titles = heads.map((head) => head.title.toUpperCase());
  const lines = [titles, ...rows];
  const widths = heads.map((_, index) =>
    largest(lines.map((line) => displayWidth(line[index] ?? "")))
  );
  return lines.map((line) =>
    heads.map((head, index) => {
      const [cell, width] = [line[index] ?? "", widths[index] ?? 0];
      return head.align === "right" ? padStart(cell, width) : padEnd(cell, width);
    }).join("  ").trimEnd()
  ).join("\n");
}

let segmenter: Intl.Segmenter | undefined;

/** The segmenter is created lazily, because that takes longer than a short command. */
function splitGraphemes(text: string): Iterable<{ readonly segment: string }> {
  segmenter ??= new Intl.Segmenter(undefined, { granularity: "grapheme" });
  return segmenter.segment(text);
}

/** Returns the number of terminal columns that `text` occupies, ignoring colour codes. */
export function displayWidth(text: string): number {
  // macOS stores Korean names as separate letters, which a terminal draws as one syllable.
  return stringWidth(text.normalize());
}

/** Marks the cut with `…`. The text must not contain colour codes. */
export function truncateToWidth(text: string, columns: number): string {
  if (displayWidth(text) <= columns) return text;
  if (columns < 1) return "";
  let kept = "";
  let width = 0;
  for (const { segment } of splitGraphemes(text)) {
    width += displayWidth(segment);
    if (width > columns - 1) break;
    kept += segment;
  }
  return `${kept}…`;
}

export function padEnd(text: string, columns: number): string {
  return text + " ".repeat(Math.max(0, columns - displayWidth(text)));
}

export function padStart(text: string, columns: number): string {
  return " ".repeat(Math.max(0, columns - displayWidth(text))) + text;
}
