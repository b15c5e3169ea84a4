// Measures, truncates and pads text by its width on a terminal, and formats tables.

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
  const plain = text.replace(ANSI, "");
  if (/^[\x20-\x7e]*$/.test(plain)) return plain.length;
  let width = 0;
  for (const { segment } of splitGraphemes(plain)) width += widthOfSegment(segment);
  return width;
}

/** Marks the cut with `…`. The text must not contain colour codes. */
export function truncateToWidth(text: string, columns: number): string {
  if (displayWidth(text) <= columns) return text;
  if (columns < 1) return "";
  let kept = "";
  let width = 0;
  for (const { segment } of splitGraphemes(text)) {
    width += widthOfSegment(segment);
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

/** Returns 0 for an invisible grapheme, 2 for wide characters and emoji, and otherwise 1. */
function widthOfSegment(segment: string): number {
  if (/^[\p{Cc}\p{Mn}\p{Me}\p{Cf}]+$/u.test(segment)) return 0;
  return WIDE.test(segment) || /\p{Emoji_Presentation}|\ufe0f/u.test(segment) ? 2 : 1;
}

// deno-lint-ignore no-control-regex -- an escape sequence begins with a control character
const ANSI = /\x1b\[[0-9;?]*[a-zA-Z]/g;

/** Matches the East Asian wide and full-width characters, which occupy two columns. */
const WIDE =
  /^[\u1100-\u115f\u2e80-\u303e\u3041-\u33ff\u3400-\u4dbf\u4e00-\u9fff\ua000-\ua4cf\ua960-\ua97f\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\uffe0-\uffe6\u{16fe0}-\u{18aff}\u{1b000}-\u{1b2ff}\u{20000}-\u{3fffd}]/u;
