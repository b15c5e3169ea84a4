// Renders a small, self-contained line chart as SVG, with its title, axes and legend.

import { largest } from "../../actors/util/largest.ts";
import { COLORS, dashesOf, GRID_COLOR, px, type Scale, scaleFromZero } from "./charts.ts";
import { html, type HtmlChild, type Markup } from "./html.ts";

/** Narrow enough to stay legible on a phone. */
export const PANEL_WIDTH_PX = 380;

/** The plot area. `y0` is the bottom edge. */
export const PANEL_PLOT = { x0: 48, x1: 360, y0: 204, y1: 44 } as const;

/** Approximate width of one character of a label. */
const CHAR_WIDTH_PX = 6.6;
const TITLE_SIZE_PX = 12;
/** A longer title gets a smaller font, so that it fits. */
const TITLE_CHARS = 50;
const LINE_HEIGHT_PX = 16;
const KEY_WIDTH_PX = 36;
/** Values that span a greater ratio get a logarithmic axis. */
const MAX_LINEAR_RATIO = 50;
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

export interface Tick {
  /** Position in pixels. */
  readonly at: number;
  readonly label: string;
}

export interface Axis {
  readonly title: string;
  readonly ticks: readonly Tick[];
}

/** A rendered chart and its height in pixels. */
export interface Panel {
  readonly svg: Markup;
  readonly height: number;
}

interface PanelParts {
  readonly title: string;
  readonly x: Axis;
  readonly y: Axis;
  /** The names of the series, in the order of their indexes. */
  readonly series: readonly string[];
  /** Whether the series have points, whose shapes the legend then shows. */
  readonly hasPoints?: boolean;
  /** Sentences under the legend. */
  readonly notes: readonly string[];
}

/** Returns whether `values` are positive and span several orders of magnitude. */
export function needsLogScale(values: readonly number[]): boolean {
  const most = largest(values);
  return values.every((value) => value > 0) &&
    values.some((value) => most / value > MAX_LINEAR_RATIO);
}

/**
 * Returns a scale that covers `values`, and its axis. A linear scale includes 0.
 *
 * @param margins further values to cover, which do not decide whether the scale is logarithmic
 */
export function fitAxis(
  values: readonly number[],
  title: string,
  from: number,
  to: number,
  margins: readonly number[] = [],
): Axis & { readonly scale: Scale } {
  const isLog = needsLogScale(values);
  const all = [...values, ...margins.filter((value) => !isLog || value > 0)];
  const least = all.reduce((low, value) => Math.min(low, value), Infinity);
  const scale = isLog
    ? logScale(least, largest(all), from, to)
    : linearScale(Math.min(0, least), Math.max(0, largest(all)), from, to);
  const most = largest(scale.ticks.map(Math.abs));
  return {
    scale,
    title: isLog ? `${title}, log scale` : title,
    ticks: scale.ticks.map((tick) => ({
      at: scale(tick),
      label: formatTick(tick, isLog ? tick : most),
    })),
  };
}

function logScale(least: number, most: number, from: number, to: number): Scale {
  const [low, high] = [Math.floor(Math.log10(least)), Math.ceil(Math.log10(most))];
  const scale = (value: number): number =>
    from + Math.max(0, Math.log10(value) - low) / (high - low) * (to - from);
  const ticks = Array.from({ length: high - low + 1 }, (_, i) => 10 ** (low + i));
  return Object.assign(scale, { ticks });
}

/** The range from `least` to `most` includes 0, which is always a tick. */
function linearScale(least: number, most: number, from: number, to: number): Scale {
  const step = scaleFromZero(most - least, from, to).ticks[1]!;
  const first = Math.floor(least / step);
  const steps = Math.max(1, Math.ceil(most / step) - first);
  const scale = (value: number): number => from + (value / step - first) / steps * (to - from);
  const ticks = Array.from({ length: steps + 1 }, (_, i) => (first + i) * step);
  return Object.assign(scale, { ticks });
}

/** `magnitude` chooses the suffix, so that all ticks of a linear axis can share it. */
function formatTick(value: number, magnitude: number): string {
  const round = (number: number): number => Number(number.toPrecision(6));
  if (value === 0 || magnitude < 1e4) return String(round(value));
  return magnitude >= 1e6 ? `${round(value / 1e6)}M` : `${round(value / 1e3)}k`;
}

/** Draws the path `d` in the color and dashes of the series with index `k`. */
export function renderLine(
  k: number,
  d: string,
  dashes: string = dashesOf(k),
): Markup {
  const color = k % COLORS.length;
  return html`
    <path class="line series${color}" fill="none" stroke="${COLORS[color]}" stroke-width="1.6"
      stroke-dasharray="${dashes}" d="${d}" />
  `;
}

/** Draws a vertical error bar with caps. */
export function renderErrorBar(k: number, x: number, low: number, high: number): Markup {
  const cap = (y: number): string => `M${px(x - 3)} ${px(y)}h6`;
  const path = `M${px(x)} ${px(low)}V${px(high)}${cap(low)}${cap(high)}`;
  return html`<g class="error-bar" opacity=".7">${renderLine(k, path, "none")}</g>`;
}

/** Draws the series' shape for an exact value, or a triangle that points up or right for a bound. */
export function renderMark(
  k: number,
  [x, y]: readonly [number, number],
  kind: "exact" | "up" | "right",
  tooltip: string,
): Markup {
  const color = k % COLORS.length;
  const start = `M${px(x)} ${px(y)}`;
  const mark = kind === "exact"
    ? html`
      <path class="part series${color}" fill="${COLORS[color]}"
        d="${start}${SHAPES[k % SHAPES.length]}" />
    `
    : renderLine(k, start + TRIANGLES[kind], "none");
  return html`<g><title>${tooltip}</title>${mark}</g>`;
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
  { title, x, y, series, hasPoints = false, notes }: PanelParts,
  ...content: readonly HtmlChild[]
): Panel {
  const { x0, x1, y0, y1 } = PANEL_PLOT;
  const titleSize = TITLE_SIZE_PX * Math.min(1, TITLE_CHARS / title.length);
  const labels = renderTickLabels(x.ticks);
  const titleY = y0 + labels.height + LINE_HEIGHT_PX;
  const legend = renderLegend(series, hasPoints, titleY);
  const noteY = titleY + legend.height + LINE_HEIGHT_PX;
  const lines = notes.flatMap((note) => wrapText(note, PANEL_WIDTH_PX));
  const height = noteY + lines.length * LINE_HEIGHT_PX - 6;
  const svg = html`
    <svg class="chart" viewBox="0 0 ${PANEL_WIDTH_PX} ${height}" width="${PANEL_WIDTH_PX}"
      height="${height}" fill="currentColor" font-size="11" role="img" aria-label="${title}">
    <text x="4" y="16" font-size="${px(titleSize)}" font-weight="700">${title}</text>
    <text class="label" x="4" y="${y1 - 11}">${y.title}</text>
    ${y.ticks.map(({ at, label }) =>
      html`
        <path class="grid" stroke="${GRID_COLOR}" d="M${x0} ${px(at)}H${x1}" />
        <text class="tick" text-anchor="end" x="${x0 - 6}" y="${px(at + 4)}">${label}</text>
      `
    )}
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
  return { svg, height };
}

/** Slants the labels if they would overlap, and omits a label that would overlap even then. */
function renderTickLabels(ticks: readonly Tick[]): Panel {
  const widthOf = ({ label }: Tick): number => CHAR_WIDTH_PX * label.length;
  const shown: Tick[] = [];
  for (const tick of ticks) {
    if (tick.at - (shown.at(-1)?.at ?? -Infinity) >= LINE_HEIGHT_PX) shown.push(tick);
  }
  const fits = shown.slice(1).every((tick, i) =>
    tick.at - shown[i]!.at > (widthOf(tick) + widthOf(shown[i]!)) / 2 + 2
  );
  const y = PANEL_PLOT.y0 + LINE_HEIGHT_PX;
  const labels = shown.map(({ at, label }) =>
    html`
      <text class="tick" text-anchor="${fits ? "middle" : "end"}"
        transform="translate(${px(at)} ${y}) rotate(${fits ? 0 : -40})">${label}</text>
    `
  );
  const slantedHeight = fits ? 0 : Math.round(0.65 * largest(shown.map(widthOf)));
  return { svg: html`${labels}`, height: LINE_HEIGHT_PX + slantedHeight };
}

/** Lays out the names of the series in rows below `top`. A series without a name has no key. */
function renderLegend(series: readonly string[], hasPoints: boolean, top: number): Panel {
  let [x, y] = [Infinity, top];
  const keys = series.map((name, k) => {
    if (name === "") return undefined;
    const width = KEY_WIDTH_PX + CHAR_WIDTH_PX * name.length + 10;
    if (x + width > PANEL_WIDTH_PX) [x, y] = [PANEL_PLOT.x0, y + LINE_HEIGHT_PX];
    const left = x;
    x += width;
    const length = KEY_WIDTH_PX - 6;
    return [
      renderLine(k, `M${px(left)} ${y - 4}h${length}`),
      hasPoints && renderMark(k, [left + length / 2, y - 4], "exact", name),
      html`<text x="${px(left + KEY_WIDTH_PX)}" y="${y}">${name}</text>`,
    ];
  });
  return { svg: html`${keys}`, height: y - top };
}
