// Presents the results of a matrix, which runs one scenario with many combinations of settings.
// Builds a table with notes for the terminal and the HTML report, and an SVG figure.

import { pluralize } from "../../actors/util/text.ts";
import type { Verdict } from "../results/run_result.ts";
import { formatSettings, shortKeys } from "../run_folder/layout.ts";
import type { Matrix, MatrixRow } from "../run_folder/matrix.ts";
import type { MatrixCell } from "../statistics/mod.ts";
import { ALPHA, runsNeeded } from "../statistics/mod.ts";
import { px, scaleFromZero } from "./charts.ts";
import type { Markup } from "./html.ts";
import { html, section, table } from "./html.ts";

/** The metric columns of the matrix table, each with a formatter for its values. */
const COLUMNS = [
  { key: "median", title: "median", text: (ms: number) => `${ms.toFixed(0)} ms` },
  { key: "p90", title: "p90", text: (ms: number) => `${ms.toFixed(0)} ms` },
  { key: "needless", title: "spurious/min", text: (count: number) => count.toFixed(2) },
  {
    key: "unavailable",
    title: "no tracker",
    text: (part: number) => `${(100 * part).toFixed(1)} %`,
  },
] as const;

/** The matrix table as plain strings, independent of the output format. */
export interface MatrixTable {
  readonly head: readonly string[];
  /** Number of leading columns that hold settings. The remaining columns hold results. */
  readonly settings: number;
  /**
   * The cells of each row. A value may be followed by letters, such as `120 ab`: two values in a
   * column differ significantly if they share no letter. The letters are padded so that the numbers
   * line up.
   */
  readonly rows: readonly (readonly string[])[];
  /** Sentences that explain how to read the table and which results are missing. */
  readonly notes: readonly string[];
}

export function buildMatrixTable(matrix: Matrix): MatrixTable {
  const rows = shownRows(matrix);
  const keys = Object.keys(rows[0]!.settings);
  const allPassed = rows.every(({ verdict }) => verdict === "pass");
  const figures = COLUMNS.map(({ key, text }) => {
    const width = Math.max(...rows.map((row) => row[key].letters.length));
    return rows.map(({ [key]: { value, letters } }) =>
      (value === undefined ? "-" : text(value)) + (width === 0 ? "" : ` ${letters.padEnd(width)}`)
    );
  });
  return {
    head: [
      ...shortKeys(keys),
      "failovers",
      ...COLUMNS.map(({ title }) => title),
      ...(allPassed ? [] : ["verdict"]),
    ],
    settings: keys.length,
    rows: rows.map(({ settings, failovers, verdict }, i) => [
      ...keys.map((key) => settings[key]!),
      String(failovers),
      ...figures.map((column) => column[i]!),
      ...(allPassed ? [] : [verdict]),
    ]),
    notes: [significanceNote(matrix), ...insignificantColumnNotes(matrix), ...missingNotes(matrix)],
  };
}

/** Returns whether any two rows differ significantly in any metric. */
function hasSignificantDifference(rows: readonly MatrixRow[]): boolean {
  return rows.some((row) => COLUMNS.some(({ key }) => row[key].letters.includes("b")));
}

/**
 * Returns the rows to display. Each value carries letters that show which rows differ
 * significantly. If no rows differ, the letters carry no information and are removed.
 */
function shownRows({ rows }: Matrix): readonly MatrixRow[] {
  if (hasSignificantDifference(rows)) return rows;
  return rows.map((row) => ({
    ...row,
    ...Object.fromEntries(COLUMNS.map(({ key }) => [key, { ...row[key], letters: "" }])),
  }));
}

/** Says whether the rows differ significantly, or why that cannot be tested. */
function significanceNote({ rows }: Matrix): string {
  const needed = runsNeeded(rows.length);
  const most = Math.max(...rows.map(({ runs }) => runs));
  if (rows.length === 1) return "There is only one setting, so there is nothing to compare.";
  if (most < needed) {
    return `Too few runs to test for significance: ${pluralize(most, "run")} per setting, but at ` +
      `least ${needed} are needed.`;
  }
  const confidence = `${100 * (1 - ALPHA)} %`;
  return hasSignificantDifference(rows)
    ? `Values in a column differ significantly if they share no letter (${confidence} confidence). The ` +
      "letter a marks the lowest values."
    : `No significant differences were found (${confidence} confidence). More runs can detect ` +
      "smaller differences.";
}

/**
 * Returns a note that lists the columns whose differences are not statistically significant. If no
 * column at all has a significant difference, returns no note.
 */
function insignificantColumnNotes({ rows }: Matrix): string[] {
  const titles = COLUMNS.filter(({ key }) =>
    rows.every((row) => !row[key].letters.includes("b")) &&
    new Set(rows.flatMap((row) => row[key].value ?? [])).size > 1
  ).map(({ title }) => title);
  return hasSignificantDifference(rows) && titles.length > 0
    ? [
      `The differences in ${titles.join(" and ")} are not significant. More runs may detect ` +
      "a difference.",
    ]
    : [];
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
function evaluateMatrix(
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

/** Renders the verdict of a whole matrix, and names each failed setting with its run. */
export function renderMatrixHeader(matrix: Matrix): Markup {
  const { verdict, summary } = evaluateMatrix(matrix);
  const failed = matrix.rows.filter((row) => row.verdict === "fail");
  return html`
    <div class="verdict-of">
      <p class="verdict ${verdict}">${verdict.toUpperCase()}</p>
      <h1>${matrix.scenario}</h1>
      <p>${summary}</p>
      ${failed.map(({ settings, run }) =>
        html`<p class="dim">Failed: ${formatSettings(settings)} (run <code>${run}</code>)</p>`
      )}
    </div>
  `;
}

export function renderMatrixSection(matrix: Matrix): Markup {
  const { head, rows, notes } = buildMatrixTable(matrix);
  return section(
    "matrix",
    "Results by setting",
    html`<figure class="wide">${renderMatrixFigure(matrix)}</figure>`,
    table(head, rows),
    notes.map((note) => html`<p>${note}</p>`),
  );
}

/** Approximate width of one character of a label. */
const CHAR_WIDTH_PX = 7.4;
const ROW_HEIGHT_PX = 22;
/** Vertical gap between groups of rows that differ in their first setting. */
const GROUP_GAP_PX = 10;
const HEADER_HEIGHT_PX = 54;
const AXIS_HEIGHT_PX = 28;
const NOTE_HEIGHT_PX = 16;
const MARGIN_PX = 12;
/** Leaves room for the significance letters that are printed after the longest bar. */
const PANEL_GAP_PX = 46;
const VERDICT_WIDTH_PX = 92;

/** One of the three side-by-side charts in the matrix figure. */
interface Panel {
  readonly title: string;
  readonly unit: string;
  readonly width: number;
  /**
   * Returns the values to plot for a row. One value is drawn as a bar, and two values as a filled
   * and a hollow dot joined by a line.
   */
  figures(row: MatrixRow): readonly MatrixCell[];
  readonly times?: number;
}

const PANELS: readonly Panel[] = [
  {
    title: "Failover",
    unit: "ms: ● median, ○ p90",
    width: 250,
    figures: (row) => [row.median, row.p90],
  },
  { title: "Spurious elections", unit: "per minute", width: 140, figures: (row) => [row.needless] },
  {
    title: "Without a tracker",
    unit: "% of the time",
    width: 140,
    figures: (row) => [row.unavailable],
    times: 100,
  },
];

/**
 * Renders the matrix as an SVG figure with one row per combination of settings, showing failover
 * time, spurious elections and time without a tracker. The figure needs no style sheet and uses the
 * surrounding text color.
 *
 * @param isStandalone whether to draw the figure black on white instead, for use as a standalone file
 */
export function renderMatrixFigure(matrix: Matrix, isStandalone = false): Markup {
  const rows = shownRows(matrix);
  const keys = Object.keys(rows[0]!.settings);
  const firsts = rows.map(({ settings }) => settings[keys[0]!]);
  const grouped = new Set(firsts).size < rows.length;
  let below = HEADER_HEIGHT_PX - ROW_HEIGHT_PX / 2;
  const ys = rows.map((_, i) =>
    below += ROW_HEIGHT_PX + (grouped && i > 0 && firsts[i] !== firsts[i - 1] ? GROUP_GAP_PX : 0)
  );
  const bottom = below + ROW_HEIGHT_PX / 2;
  let left = MARGIN_PX;
  const take = (width: number): number => {
    left += width;
    return left - width;
  };
  const labels = shortKeys(keys).map((title, k) => {
    const values = rows.map(({ settings }) => settings[keys[k]!]!);
    const x = take(
      CHAR_WIDTH_PX * Math.max(title.length + 1, ...values.map(({ length }) => length)) + 14,
    );
    return [
      text(x, HEADER_HEIGHT_PX - 10, title, "start", 700),
      values.map((value, i) => text(x, ys[i]! + 4, value)),
    ];
  });
  const { verdict, summary } = evaluateMatrix(matrix);
  const verdicts = rows.some((row) => row.verdict !== "pass") &&
    renderVerdicts(rows, ys, take(VERDICT_WIDTH_PX));
  take(10);
  const panels = PANELS.map((panel) =>
    renderPanel(panel, rows, ys, take(panel.width + PANEL_GAP_PX), bottom)
  );
  const all = matrix.planned + matrix.impossible.length;
  const notes = [
    ...(verdict === "pass" ? [] : [`${verdict.toUpperCase()}: ${summary}`]),
    significanceNote(matrix),
    ...insignificantColumnNotes(matrix),
    ...(rows.length < all ? [`Only ${rows.length} of ${all} settings are shown.`] : []),
  ];
  const [width, height] = [
    Math.ceil(left),
    bottom + AXIS_HEIGHT_PX + notes.length * NOTE_HEIGHT_PX,
  ];
  const style = isStandalone
    ? "color:#000"
    : `width:100%;max-width:${width * 1.2}px;min-width:${width * 0.75}px`;
  return html`
    <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" role="img"
      aria-label="${matrix
        .scenario}: the results of each setting" style="${style}" fill="currentColor"
      font-family="system-ui, 'DejaVu Sans', sans-serif" font-size="12">
    ${isStandalone && html`<rect width="${width}" height="${height}" fill="#fff" />`}
    ${ys.map((y, i) =>
      i % 2 === 0 &&
      html`<rect x="${MARGIN_PX / 2}" y="${y - ROW_HEIGHT_PX / 2}" width="${
        width - MARGIN_PX
      }" height="${ROW_HEIGHT_PX}" opacity=".05" />`
    )}
    ${labels}${verdicts}${panels}${notes.map((note, i) =>
      text(MARGIN_PX, bottom + AXIS_HEIGHT_PX + (i + 0.5) * NOTE_HEIGHT_PX, note)
    )}
    </svg>
  `;
}

/** Renders the column that marks the settings that did not pass. */
function renderVerdicts(rows: readonly MatrixRow[], ys: readonly number[], x: number): Markup {
  const cells = rows.map(({ verdict }, i) =>
    verdict === "fail"
      ? html`<g class="fail" fill="currentColor">${text(x, ys[i]! + 4, "FAIL", "start", 700)}</g>`
      : text(x, ys[i]! + 4, verdict)
  );
  return html`${text(x, HEADER_HEIGHT_PX - 10, "verdict", "start", 700)}${cells}`;
}

/** Renders one chart of the matrix figure, with a bar or a pair of dots for each row. */
function renderPanel(
  { title, unit, width, figures, times = 1 }: Panel,
  rows: readonly MatrixRow[],
  ys: readonly number[],
  left: number,
  bottom: number,
): Markup {
  const most = Math.max(0, ...rows.flatMap(figures).map(({ value = 0 }) => value * times));
  const x = scaleFromZero(most, left, left + width, width / 50);
  const grid = x.ticks.map((tick) => [
    html`<path d="M${px(x(tick))} ${HEADER_HEIGHT_PX - 2}V${
      bottom + 2
    }" stroke="currentColor" opacity="${tick === 0 ? 1 : 0.2}" />`,
    text(x(tick), bottom + 16, String(Number(tick.toPrecision(6))), "middle"),
  ]);
  const marks = rows.map((row, i) => {
    const [first, second] = figures(row) as [MatrixCell, MatrixCell?];
    const y = ys[i]!;
    if (first.value === undefined) return text(left + 6, y + 4, "none");
    const from = x(first.value * times);
    if (second?.value === undefined) {
      return [
        html`<rect x="${px(left)}" y="${y - 5}" width="${px(from - left)}" height="10" />`,
        text(from + 5, y + 4, first.letters),
      ];
    }
    const to = x(second.value);
    return [
      to - 4 > from &&
      html`<path d="M${px(from)} ${y}H${px(to - 4)}" stroke="currentColor" stroke-width="1.5" />`,
      html`
        <circle cx="${px(from)}" cy="${y}" r="4" />
        <circle cx="${px(to)}" cy="${y}" r="4" fill="none" stroke="currentColor"
          stroke-width="1.5" />
      `,
      text(from - 7, y + 4, first.letters, "end"),
      text(to + 8, y + 4, second.letters),
    ];
  });
  return html`${text(left, HEADER_HEIGHT_PX - 27, title, "start", 700)}${
    text(left, HEADER_HEIGHT_PX - 10, unit)
  }${grid}${marks}`;
}

/** Renders an SVG text element, or nothing if the text is empty. */
function text(
  x: number,
  y: number,
  content: string,
  anchor = "start",
  weight = 400,
): Markup | undefined {
  if (content === "") return undefined;
  return html`
    <text x="${px(x)}" y="${y}" text-anchor="${anchor}"
      font-weight="${weight}">${content}</text>
  `;
}
