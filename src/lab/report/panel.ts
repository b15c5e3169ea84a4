// Renders a small, self-contained chart as SVG, with its title, axes and legend.

import { largest } from "../../actors/util/largest.ts";
import { sum } from "../core/statistics/descriptive.ts";
import type { Axis, Tick } from "./axes.ts";
import { html, type HtmlChild, type Markup } from "./html.ts";
import { COLORS, type SeriesStyle } from "./palette.ts";

/** Narrow enough to stay legible on a phone. */
export const PANEL_WIDTH_PX = 380;

/** The plot area. `y0` is the bottom edge. */
export const PANEL_PLOT = { x0: 48, x1: 360, y0: 204, y1: 44 } as const;

/** Dashes distinguish the series without color, such as in print. */
const DASHES = ["none", "7 3", "2 2", "9 3 2 3", "4 6", "12 2", "7 2 2 2 2 2"];
const GRID_COLOR = "#d9d5cc";

/** Approximate width of one character of a label. */
const CHAR_WIDTH_PX = 6.6;
const TITLE_SIZE_PX = 12;
/** A longer title gets a smaller font, so that it fits. */
const TITLE_CHARS = 50;
const LINE_HEIGHT_PX = 16;
const KEY_GAP_PX = 5;
/** The outlines of a circle, a square, a diamond, a plus sign and an hourglass. */
const SHAPES = [
  "m-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0 -7 0z",
  "m-3.2 -3.2h6.4v6.4h-6.4z",
  "m0 -4.8l4.8 4.8l-4.8 4.8l-4.8 -4.8z",
  "m-1.5 -4.5h3v3h3v3h-3v3h-3v-3h-3v-3h3z",
  "m-4 -4h8l-8 8h8z",
];
/** The outlines of the hollow triangles that mark lower bounds. */
const TRIANGLES = { up: "m-5 3h10l-5 -10z", right: "m0 -4v8l8 -4z" };

/** Rendered SVG and its height in pixels. */
interface Drawing {
  readonly svg: Markup;
  readonly height: number;
}

export interface Panel extends Drawing {
  readonly title: string;
  /** Returns the CSV lines of the chart's samples. */
  csv(): readonly string[];
}

interface PanelParts extends Pick<Panel, "title" | "csv"> {
  readonly x: Axis;
  readonly y: Axis;
  /** The entries of the legend. */
  readonly series: readonly { readonly name: string; readonly style: SeriesStyle }[];
  /** What the names of the series are values of, such as a setting. */
  readonly legendTitle?: string | undefined;
  /** How the series are drawn, which the legend imitates. Default: as lines. */
  readonly keys?: readonly ("line" | "point" | "bar")[];
  /** Sentences under the legend. */
  readonly notes: readonly string[];
}

/**
 * Returns the CSS class and the color of a style. The color is set as an SVG attribute, so that a
 * chart stays readable without the style sheet, as in a saved file.
 */
export function paintOf({ color }: SeriesStyle): { readonly name: string; readonly color: string } {
  return color === undefined
    ? { name: "series-plain", color: "currentColor" }
    : { name: `series${color}`, color: COLORS[color]!.light };
}

export function renderLine(
  style: SeriesStyle,
  d: string,
  dashes: string = DASHES[style.pattern % DASHES.length]!,
): Markup {
  const { name, color } = paintOf(style);
  return html`
    <path class="line ${name}" fill="none" stroke="${color}" stroke-width="1.6"
      stroke-dasharray="${dashes}" d="${d}" />
  `;
}

export function renderBar(
  style: SeriesStyle,
  x: number,
  y: number,
  width: number,
  height: number,
): Markup {
  const { name, color } = paintOf(style);
  return html`
    <rect class="part ${name}" fill="${color}" x="${px(x)}" y="${px(y)}"
      width="${px(width)}" height="${px(height)}" />
  `;
}

export function withTooltip(tooltip: string, content: Markup): Markup {
  return html`<g><title>${tooltip}</title>${content}</g>`;
}

/** Draws a vertical error bar with caps. */
export function renderErrorBar(style: SeriesStyle, x: number, low: number, high: number): Markup {
  const cap = (y: number): string => `M${px(x - 3)} ${px(y)}h6`;
  const path = `M${px(x)} ${px(low)}V${px(high)}${cap(low)}${cap(high)}`;
  return html`<g class="error-bar" opacity=".7">${renderLine(style, path, "none")}</g>`;
}

/** Draws the series' shape for an exact value, or a triangle that points up or right for a bound. */
export function renderMark(
  style: SeriesStyle,
  [x, y]: readonly [number, number],
  kind: "exact" | "up" | "right",
  tooltip: string,
): Markup {
  const { name, color } = paintOf(style);
  const start = `M${px(x)} ${px(y)}`;
  const mark = kind === "exact"
    ? html`
      <path class="part ${name}" fill="${color}"
        d="${start}${SHAPES[style.pattern % SHAPES.length]}" />
    `
    : renderLine(style, start + TRIANGLES[kind], "none");
  return withTooltip(tooltip, mark);
}

/** Breaks `text` between words into lines that fit into `width` pixels. */
export function wrapText(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const joined = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && CHAR_WIDTH_PX * joined.length <= width) {
      lines[lines.length - 1] = joined;
    } else lines.push(word);
  }
  return lines;
}

/** Draws the title, axes and legend around `content`. */
export function renderPanel(
  parts: PanelParts,
  ...content: readonly HtmlChild[]
): Panel {
  const { title, x, y, notes, csv } = parts;
  const { x0, x1, y0, y1 } = PANEL_PLOT;
  const titleSize = TITLE_SIZE_PX * Math.min(1, TITLE_CHARS / title.length);
  const labels = renderTickLabels(x.ticks);
  const titleY = y0 + labels.height + LINE_HEIGHT_PX;
  const legend = renderLegend(parts, titleY);
  const noteY = titleY + legend.height + LINE_HEIGHT_PX;
  const lines = notes.flatMap((note) => wrapText(note, PANEL_WIDTH_PX));
  const height = noteY + lines.length * LINE_HEIGHT_PX - 6;
  const svg = html`
    <svg class="chart" viewBox="0 0 ${PANEL_WIDTH_PX} ${height}" width="${PANEL_WIDTH_PX}"
      height="${height}" fill="currentColor" font-size="11" role="img" aria-label="${title}">
    <text x="4" y="16" font-size="${px(titleSize)}" font-weight="700">${title}</text>
    <text class="label" x="4" y="${y1 - 11}">${y.title}</text>
    ${y.ticks.map(({ at, label }) => html`
      <path class="grid" stroke="${GRID_COLOR}" d="M${x0} ${px(at)}H${x1}" />
      <text class="tick" text-anchor="end" x="${x0 - 6}" y="${px(at + 4)}">${label}</text>
    `)}
    ${x.ticks.map(({ at }) =>
      html`<path class="grid" stroke="${GRID_COLOR}" d="M${px(at)} ${y0}v4" />`
    )}
    ${labels.svg}
    <text class="label" text-anchor="middle" x="${(x0 + x1) / 2}" y="${titleY}">${x.title}</text>
    ${content}${legend.svg}
    ${lines.map((line, i) =>
      html`<text class="label" x="4" y="${noteY + i * LINE_HEIGHT_PX}">${line}</text>`
    )}
    </svg>
  `;
  return { title, svg, height, csv };
}

/** Slants the labels if they would overlap, and omits a label that would overlap even then. */
function renderTickLabels(ticks: readonly Tick[]): Drawing {
  const widthOf = ({ label }: Tick): number => CHAR_WIDTH_PX * label.length;
  const shown: Tick[] = [];
  for (const tick of ticks) {
    if (tick.at - (shown.at(-1)?.at ?? -Infinity) >= LINE_HEIGHT_PX) shown.push(tick);
  }
  const fits = shown.slice(1).every((tick, i) =>
    tick.at - shown[i]!.at > (widthOf(tick) + widthOf(shown[i]!)) / 2 + 2
  );
  const y = PANEL_PLOT.y0 + LINE_HEIGHT_PX;
  const labels = shown.map(({ at, label }) => html`
    <text class="tick" text-anchor="${fits ? "middle" : "end"}"
      transform="translate(${px(at)} ${y}) rotate(${fits ? 0 : -40})">${label}</text>
  `);
  const slantedHeight = fits ? 0 : Math.round(0.65 * largest(shown.map(widthOf)));
  return { svg: html`${labels}`, height: LINE_HEIGHT_PX + slantedHeight };
}

/** Lays out the names of the series in rows below `top`. A series without a name has no key. */
function renderLegend({ series, legendTitle, keys = ["line"] }: PanelParts, top: number): Drawing {
  const length = keys.includes("line") ? 26 : 10;
  const widthOf = (name: string): number => length + 2 * KEY_GAP_PX + CHAR_WIDTH_PX * name.length;
  let [x, y] = [Infinity, top + KEY_GAP_PX];
  /** Reserves `width` pixels, in a new row if necessary, and returns their left edge. */
  const reserve = (width: number): number => {
    if (x + width > PANEL_WIDTH_PX) [x, y] = [4, y + LINE_HEIGHT_PX];
    x += width + KEY_GAP_PX;
    return x - width - KEY_GAP_PX;
  };
  const heading = legendTitle &&
    html`<text class="label" x="${
      reserve(CHAR_WIDTH_PX * legendTitle.length)
    }" y="${y}">${legendTitle}:</text>`;
  // If the entries do not all fit beside the heading, they start below it.
  if (x + sum(series.map(({ name }) => widthOf(name) + KEY_GAP_PX)) > PANEL_WIDTH_PX) x = Infinity;
  const entries = series.map(({ name, style }) => {
    if (name === "") return undefined;
    const left = reserve(widthOf(name));
    return [
      keys.includes("line") && renderLine(style, `M${px(left)} ${y - 4}h${length}`),
      keys.includes("point") && renderMark(style, [left + length / 2, y - 4], "exact", name),
      keys.includes("bar") && renderBar(style, left, y - 9, length, length),
      html`<text class="series-name" x="${px(left + length + KEY_GAP_PX)}" y="${y}">${name}</text>`,
    ];
  });
  return { svg: html`${heading}${entries}`, height: y - top };
}

/** Formats an SVG coordinate, rounded to a tenth of a pixel to keep the markup short. */
export function px(value: number): string {
  return String(Math.round(value * 10) / 10);
}
