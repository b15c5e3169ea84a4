// Renders the SVG charts of a report: step lines over time, stacked bars and a cumulative
// distribution.

import { largest } from "../../actors/util/largest.ts";
import { pluralize } from "../../actors/util/text.ts";
import { ecdf } from "../statistics/mod.ts";
import { html, type HtmlChild, type Markup } from "./html.ts";

interface Box {
  readonly x0: number;
  readonly x1: number;
  readonly y0: number;
  readonly y1: number;
}

const WIDTH_PX = 640;
const HEIGHT_PX = 240;

/** The plot area, in SVG coordinates. `x0` is the left edge and `y0` is the bottom edge. */
const PLOT: Box = { x0: 52, x1: WIDTH_PX - 12, y0: HEIGHT_PX - 34, y1: 24 };

/**
 * The colors of chart series and bar segments. They are set as SVG attributes, so that charts stay
 * readable if a content security policy blocks the style sheet.
 */
export const COLORS: readonly string[] = [
  "#1f66d6",
  "#c2470a",
  "#4c1d95",
  "#0e7490",
  "#8a6a00",
  "#5c0a24",
  "#18714a",
  "#5d6370",
];
/** Dashes distinguish the series without color, such as in print. */
const DASHES = ["none", "7 3", "2 2", "9 3 2 3", "4 6", "12 2", "7 2 2 2 2 2"];
export const GRID_COLOR = "#d9d5cc";
const FAULT_COLOR = "#b8232a";

/** Returns the dash pattern of the series with index `k`. */
export function dashesOf(k: number): string {
  return DASHES[k % DASHES.length]!;
}

function renderLegend(names: readonly string[], renderKey: (k: number) => Markup): Markup {
  const entries = names.map((name, k) => html`<span>${renderKey(k)}${name}</span>`);
  return html`<p class="legend">${entries}</p>`;
}

function renderBarKey(k: number): Markup {
  const color = k % COLORS.length;
  return html`
    <svg class="key series${color}" width="12" height="12" fill="${COLORS[color]}"
      aria-hidden="true">
      <rect width="100%" height="100%" />
    </svg>
  `;
}

function renderLineKey(k: number): Markup {
  const color = k % COLORS.length;
  return html`
    <svg class="line-key series${color}" width="28" height="10" stroke="${COLORS[color]}"
      aria-hidden="true">
      <path d="M0 5h28" stroke-width="2" stroke-dasharray="${dashesOf(k)}" />
    </svg>
  `;
}

/** Draws axes and grid lines around `content`. `title` is the label for screen readers. */
function renderChart(
  { title, x, y, xLabel, yLabel }: {
    readonly title: string;
    readonly x: Scale;
    readonly y: Scale;
    readonly xLabel: string;
    readonly yLabel: string;
  },
  ...content: readonly HtmlChild[]
): Markup {
  return html`
    <svg class="chart" viewBox="0 0 ${WIDTH_PX} ${HEIGHT_PX}" width="${WIDTH_PX}" fill="currentColor"
      font-size="11" role="img" aria-label="${title}">
    ${y.ticks.map((tick) =>
      html`
        <line class="grid" stroke="${GRID_COLOR}" x1="${PLOT.x0}" x2="${PLOT.x1}" y1="${px(
          y(tick),
        )}"
          y2="${px(
            y(tick),
          )}" />
        <text class="tick" text-anchor="end" x="${PLOT.x0 - 6}" y="${px(y(tick) + 4)}">${formatTick(
          tick,
        )}</text>
      `
    )}
    ${x.ticks.map((tick) =>
      html`<text class="tick" text-anchor="middle" x="${px(x(tick))}" y="${PLOT.y0 + 15}">${
        formatTick(tick)
      }</text>`
    )}
    <text class="label" text-anchor="end" x="${PLOT.x1}" y="${HEIGHT_PX - 4}">${xLabel}</text>
    <text class="label" x="${PLOT.x0}" y="${PLOT.y1 - 9}">${yLabel}</text>
    ${content}
    </svg>
  `;
}

function formatTick(value: number): string {
  return String(Math.round(value * 1000) / 1000);
}

export interface Series {
  readonly name: string;
  /** Series of one group share their color and their entry in the legend. Default: `name`. */
  readonly group?: string;
  /** Pairs of time in milliseconds and value, sorted by time. */
  readonly points: readonly (readonly [number, number])[];
}

/** A time interval that a chart shades to mark an active fault. */
export interface ShadedInterval {
  readonly from: number;
  readonly to: number;
  readonly name: string;
}

/** Renders time series as a step chart, with faults as shaded areas in the background. */
export function renderStepChart(
  series: readonly Series[],
  shades: readonly ShadedInterval[],
  { title, end, yLabel }: {
    readonly title: string;
    /** End of the time axis, in milliseconds. */
    readonly end: number;
    readonly yLabel: string;
  },
): Markup {
  const x = scaleFromZero(end / 1000, PLOT.x0, PLOT.x1);
  const top = largest(series.flatMap(({ points }) => points.map(([, value]) => value)));
  const y = scaleFromZero(top, PLOT.y0, PLOT.y1);
  const at = (ms: number): string => px(x(ms / 1000));
  const keys = [...new Set(series.map(({ name, group = name }) => group))];
  return html`${
    renderChart(
      { title, x, y, xLabel: "Time (s)", yLabel },
      shades.map(({ from, to, name }) =>
        html`
          <rect class="shade" fill="${FAULT_COLOR}" fill-opacity="0.15" x="${at(from)}" width="${px(
            Math.max(1, x(to / 1000) - x(from / 1000)),
          )}"
            y="${PLOT.y1}" height="${PLOT.y0 - PLOT.y1}">
            <title>${name}</title>
          </rect>
        `
      ),
      series.map(({ name, group, points }) => {
        const k = keys.indexOf(group ?? name);
        const color = k % COLORS.length;
        return html`
          <path class="line series${color}" fill="none" stroke="${COLORS[color]}"
            stroke-width="${group === undefined ? 1.6 : 0.6}" stroke-dasharray="${dashesOf(k)}"
            d="${stepPath(points, end, (ms) => x(ms / 1000), y)}">
            <title>${name}</title>
          </path>
        `;
      }),
    )
  }${renderLegend(keys, renderLineKey)}`;
}

/** Returns an SVG path that holds each value until the next point, and the last until `end`. */
function stepPath(
  points: Series["points"],
  end: number,
  x: (ms: number) => number,
  y: (value: number) => number,
): string {
  const steps = points.map(([t, value], i) =>
    i === 0 ? `M${px(x(t))} ${px(y(value))}` : `H${px(x(t))}V${px(y(value))}`
  );
  return points.length === 0 ? "" : `${steps.join("")}H${px(x(end))}`;
}

const SPARKLINE_PX = { width: 160, height: 16 } as const;

/** Renders the area under `points` for a table cell, on scales from 0 to `end` and to `top`. */
export function renderSparkline(points: Series["points"], end: number, top: number): Markup {
  const { width, height } = SPARKLINE_PX;
  const x = (ms: number): number => width * ms / end;
  const y = (value: number): number => height * (1 - value / Math.max(top, 1));
  return html`
    <svg class="progress-area" width="${width}" height="${height}" fill="${COLORS[0]}"
      aria-hidden="true">
      <path d="${stepPath(points, points.at(-1)?.[0] ?? 0, x, y)}h1V${height}z" />
    </svg>
  `;
}

/** One stacked bar. `parts` lists the segment sizes from bottom to top. */
interface Bar {
  readonly name: string;
  readonly parts: readonly number[];
}

/** Renders a stacked bar chart. `names` labels the segments of each bar, from bottom to top. */
export function renderStackedBars(
  bars: readonly Bar[],
  names: readonly string[],
  { title, xLabel, yLabel }: {
    readonly title: string;
    readonly xLabel: string;
    readonly yLabel: string;
  },
): Markup {
  const total = ({ parts }: Bar): number => parts.reduce((sum, part) => sum + part, 0);
  const y = scaleFromZero(largest(bars.map(total)), PLOT.y0, PLOT.y1);
  const width = (PLOT.x1 - PLOT.x0) / Math.max(bars.length, 1);
  const gap = Math.min(2, width / 4);
  const x = Object.assign((i: number) => PLOT.x0 + i * width, { ticks: [] });
  const drawn = bars.map((bar, i) => {
    let below = 0;
    return bar.parts.map((part, k) => {
      const top = y(below + part);
      const height = y(below) - top;
      below += part;
      return html`
        <rect class="part series${k}" fill="${COLORS[k]}" x="${px(x(i))}" y="${px(top)}"
          width="${px(width - gap)}"
          height="${px(height)}">
          <title>${bar.name}: ${names[k]} ${Math.round(part * 10) / 10}</title>
        </rect>
      `;
    });
  });
  return html`${renderChart({ title, x, y, xLabel, yLabel }, drawn)}${
    renderLegend(names, renderBarKey)
  }`;
}

/** Width reserved for the label of a marker line. */
const MARKER_LABEL_WIDTH_PX = 120;

export interface Marker {
  readonly at: number;
  readonly name: string;
}

/**
 * Renders the empirical cumulative distribution of `values`, in milliseconds, and draws each given
 * marker as a labelled vertical line. Steps that are too narrow to see are merged.
 *
 * @param unfinished the number of further samples that did not finish, which the line never reaches
 */
export function renderEcdfChart(
  values: readonly number[],
  markers: readonly Marker[],
  unfinished = 0,
): Markup {
  const n = values.length + unfinished;
  const x = scaleFromZero(
    Math.max(1, largest(values), largest(markers.map(({ at }) => at))),
    PLOT.x0,
    PLOT.x1,
  );
  const y = scaleFromZero(1, PLOT.y0, PLOT.y1);
  const steps = new Map(
    ecdf(values).map(([value, part]) => [px(x(value)), px(y(part * values.length / n))]),
  );
  const path = [...steps].map(([across, up]) => `H${across}V${up}`).join("");
  return renderChart(
    {
      title: `cumulative distribution of the duration of ${pluralize(n, "failover")}`,
      x,
      y,
      xLabel: `Failover time (ms), n = ${n}`,
      yLabel: "Share of failovers",
    },
    html`
      <path class="line series0" fill="none" stroke="${COLORS[0]}" stroke-width="1.6"
        d="M${px(x(0))} ${px(y(0))}${path}" />
    `,
    markers.map(({ at }) =>
      html`
        <line class="rule" stroke="${FAULT_COLOR}" stroke-dasharray="4 3" x1="${px(
          x(at),
        )}" x2="${px(x(at))}"
          y1="${PLOT.y0}" y2="${PLOT.y1}" />
      `
    ),
    // Draw the labels last, so that no nearby line covers them. Near the right edge, a label goes
    // to the left of its line.
    markers.map(({ at, name }, i) => {
      const [side, anchor] = x(at) > PLOT.x1 - MARKER_LABEL_WIDTH_PX ? [-4, "end"] : [4, "start"];
      const y = PLOT.y1 + 10 + 13 * (i % 4);
      return html`
        <text class="label name" text-anchor="${anchor}" x="${px(x(at) + side)}"
          y="${y}">${name}</text>
      `;
    }),
  );
}

/** A linear mapping from data values to pixel positions, with the values of its axis ticks. */
export interface Scale {
  (value: number): number;
  readonly ticks: readonly number[];
}

/**
 * Returns a scale that maps the range from 0 to at least `max` onto the pixels `from` to `to`, with
 * about `steps` round ticks.
 */
export function scaleFromZero(max: number, from: number, to: number, steps = 5): Scale {
  const step = roundStep(max / steps);
  const end = Math.max(step, Math.ceil(max / step) * step);
  const scale = (value: number): number => from + (value / end) * (to - from);
  const ticks = Array.from({ length: Math.round(end / step) + 1 }, (_, i) => i * step);
  return Object.assign(scale, { ticks });
}

/** Rounds `rough` up to 1, 2 or 5 times a power of ten. */
function roundStep(rough: number): number {
  if (!(rough > 0)) return 1;
  const power = 10 ** Math.floor(Math.log10(rough));
  return power * ([1, 2, 5, 10].find((factor) => factor * power >= rough * 0.999) ?? 10);
}

/** Formats an SVG coordinate, rounded to a tenth of a pixel to keep the markup short. */
export function px(value: number): string {
  return String(Math.round(value * 10) / 10);
}
