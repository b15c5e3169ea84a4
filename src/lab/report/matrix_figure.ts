// Renders `matrix.svg`, the standalone figure of a matrix.

import { largest } from "../../actors/util/largest.ts";
import type { Matrix, MatrixRow } from "../run_folder/matrix.ts";
import type { MatrixCell } from "../summary/matrix.ts";
import type { Unit } from "../core/statistics/metrics.ts";
import { scaleFromZero } from "./axes.ts";
import { chooseDisplayUnit } from "./display_units.ts";
import { html, type HtmlChild, type Markup } from "./html.ts";
import {
  hasSignificantDifference,
  listFigureNotes,
  listIntervalNotes,
  listReadingNotes,
  sparseNotes,
} from "./matrix.ts";
import { renderDistributionPanels, renderTrendPanels, variesOneSetting } from "./matrix_charts.ts";
import { Palette } from "./palette.ts";
import { PANEL_WIDTH_PX, px, wrapText } from "./panel.ts";
import { nameSettings } from "./setting_names.ts";

/** Approximate width of one character of a label. */
const CHAR_WIDTH_PX = 7.4;
const ROW_HEIGHT_PX = 28;
/** Vertical distance between two values of one row. */
const VALUE_GAP_PX = 12;
/** Vertical gap between groups of rows that differ in their first setting. */
const GROUP_GAP_PX = 10;
const HEADER_HEIGHT_PX = 54;
const AXIS_HEIGHT_PX = 28;
const NOTE_HEIGHT_PX = 16;
const MARGIN_PX = 12;
/** Leaves room for the significance letters that are printed after the highest value. */
const PANEL_GAP_PX = 46;
const VERDICT_WIDTH_PX = 92;
const CHARTS_PER_ROW = 2;

/** One of the three side-by-side charts in the matrix figure. */
interface Panel {
  readonly title: string;
  readonly unit: Unit;
  /** The text after the unit's symbol, under the title. */
  readonly subtitle: string;
  readonly width: number;
  /** Returns the values to plot for a row. The first is a filled dot, and the second is hollow. */
  figures(row: MatrixRow): readonly MatrixCell[];
}

const PANELS: readonly Panel[] = [
  {
    title: "Failover time",
    unit: "ms",
    subtitle: ": ● median, ○ p90",
    width: 250,
    figures: (row) => [row.median, row.p90],
  },
  {
    title: "Spurious elections",
    unit: "count",
    subtitle: "per minute",
    width: 140,
    figures: (row) => [row.needless],
  },
  {
    title: "Without a tracker",
    unit: "part",
    subtitle: " of the time",
    width: 140,
    figures: (row) => [row.unavailable],
  },
];

/** Renders the matrix as an SVG file with a white background. */
export function renderMatrixFigure(matrix: Matrix): Markup {
  return matrix.measure === undefined ? renderDefaultFigure(matrix) : renderChartGrid(matrix);
}

/** Charts each selected statistic. Adds the distributions if they need only one chart per metric. */
function renderChartGrid(matrix: Matrix): Markup {
  const palette = new Palette();
  const charts = [
    ...renderTrendPanels(matrix, palette),
    ...(variesOneSetting(matrix) ? renderDistributionPanels(matrix, palette) : []),
  ];
  const content: Markup[] = [];
  let top = MARGIN_PX;
  for (let first = 0; first < charts.length; first += CHARTS_PER_ROW) {
    const row = charts.slice(first, first + CHARTS_PER_ROW);
    content.push(
      ...row.map(({ svg }, i) =>
        html`<g transform="translate(${MARGIN_PX + i * PANEL_WIDTH_PX} ${top})">${svg}</g>`
      ),
    );
    top += largest(row.map(({ height }) => height)) + MARGIN_PX;
  }
  const across = Math.max(1, Math.min(CHARTS_PER_ROW, charts.length));
  const notes = [
    ...(charts.length === 0 ? ["Nothing was measured."] : []),
    ...listFigureNotes(matrix),
  ];
  return renderFile(matrix, [across * PANEL_WIDTH_PX + 2 * MARGIN_PX, top], notes, content);
}

/** Renders the SVG root around `content`, which has the given size, and puts `notes` below it. */
function renderFile(
  { scenario }: Matrix,
  [width, top]: readonly [width: number, height: number],
  notes: readonly string[],
  ...content: readonly HtmlChild[]
): Markup {
  const lines = notes.flatMap((note) => wrapText(note, width - 2 * MARGIN_PX));
  const height = top + lines.length * NOTE_HEIGHT_PX;
  return html`
    <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" role="img"
      aria-label="${scenario}: the results of each setting" style="color:#000" fill="currentColor"
      font-family="system-ui, 'DejaVu Sans', sans-serif" font-size="12">
    <rect width="${width}" height="${height}" fill="#fff" />
    ${content}${lines.map((line, i) => text(MARGIN_PX, top + (i + 0.5) * NOTE_HEIGHT_PX, line))}
    </svg>
  `;
}

/**
 * Renders one row per combination of settings, showing failover time, spurious elections and time
 * without a tracker.
 */
function renderDefaultFigure(matrix: Matrix): Markup {
  const { rows } = matrix;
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
  const labels = [...nameSettings(matrix).values()].map((title, k) => {
    const values = rows.map(({ settings }) => settings[keys[k]!]!);
    const x = take(
      CHAR_WIDTH_PX * Math.max(title.length + 1, ...values.map(({ length }) => length)) + 14,
    );
    return [
      text(x, HEADER_HEIGHT_PX - 10, title, "start", 700),
      values.map((value, i) => text(x, ys[i]! + 4, value)),
    ];
  });
  const verdicts = rows.some((row) => row.verdict !== "pass") &&
    renderVerdicts(rows, ys, take(VERDICT_WIDTH_PX));
  take(10);
  const labelOf = ({ letters, lowerBound }: MatrixCell): string =>
    `${lowerBound ? ">" : ""}${hasSignificantDifference(matrix) ? letters : ""}`;
  const panels = PANELS.map((panel) =>
    renderPanel(panel, rows, labelOf, ys, take(panel.width + PANEL_GAP_PX), bottom)
  );
  const width = Math.ceil(left);
  const stripes = ys.map((y, i) =>
    i % 2 === 0 &&
    html`<rect x="${MARGIN_PX / 2}" y="${y - ROW_HEIGHT_PX / 2}" width="${
      width - MARGIN_PX
    }" height="${ROW_HEIGHT_PX}" opacity=".05" />`
  );
  const notes = [
    ...listFigureNotes(matrix),
    ...listIntervalNotes(matrix, "Error bars"),
    ...listReadingNotes(matrix),
    ...sparseNotes(matrix),
  ];
  return renderFile(
    matrix,
    [width, bottom + AXIS_HEIGHT_PX],
    notes,
    stripes,
    labels,
    verdicts,
    panels,
  );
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

/** Renders one chart of the matrix figure, with a dot and an error bar for each value. */
function renderPanel(
  { title, unit, subtitle, width, figures }: Panel,
  rows: readonly MatrixRow[],
  labelOf: (cell: MatrixCell) => string,
  ys: readonly number[],
  left: number,
  bottom: number,
): Markup {
  const reachOf = ({ value = 0, ci }: MatrixCell): number => ci?.[1] ?? value;
  const most = Math.max(0, ...rows.flatMap(figures).map(reachOf));
  const { symbol, convert } = chooseDisplayUnit(unit, [most]);
  const x = scaleFromZero(convert(most), left, left + width, width / 50);
  const grid = x.ticks.map((tick) => [
    html`<path d="M${px(x(tick))} ${HEADER_HEIGHT_PX - 2}V${
      bottom + 2
    }" stroke="currentColor" opacity="${tick === 0 ? 1 : 0.2}" />`,
    text(x(tick), bottom + 16, String(Number(tick.toPrecision(6))), "middle"),
  ]);
  const marks = rows.map((row, i) => {
    const cells = figures(row);
    if (cells[0]!.value === undefined) return text(left + 6, ys[i]! + 4, "none");
    return cells.map((cell, k) => {
      const y = ys[i]! + VALUE_GAP_PX * (k - (cells.length - 1) / 2);
      const [low, high] = cell.ci?.map((end) => px(x(convert(end)))) ?? [];
      return [
        low !== undefined &&
        html`
          <path class="error-bar" d="M${low} ${y}H${high}m0 -3v6M${low} ${y - 3}v6"
            stroke="currentColor" />
        `,
        html`<circle cx="${px(x(convert(cell.value!)))}" cy="${y}" r="3.5" fill="${
          k === 0 ? "currentColor" : "#fff"
        }" stroke="currentColor" />`,
        text(x(convert(reachOf(cell))) + 7, y + 4, labelOf(cell)),
      ];
    });
  });
  return html`${text(left, HEADER_HEIGHT_PX - 27, title, "start", 700)}${
    text(left, HEADER_HEIGHT_PX - 10, symbol + subtitle)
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
