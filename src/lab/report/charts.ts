// Charts a run: step lines over time, sparklines and stacked bars.

import { largest } from "../../actors/util/largest.ts";
import { formatLines } from "../summary/csv.ts";
import type { Unit } from "../core/statistics/metrics.ts";
import { fitAxis } from "./axes.ts";
import { formatQuantity } from "./display_units.ts";
import { html, type Markup } from "./html.ts";
import type { SeriesStyle, StyleOf } from "./palette.ts";
import {
  paintOf,
  type Panel,
  PANEL_PLOT,
  px,
  renderBar,
  renderLine,
  renderPanel,
  withTooltip,
} from "./panel.ts";

const { x0, x1, y0, y1 } = PANEL_PLOT;
const FAULT_COLOR = "#b8232a";
/** Keeps a fault without a duration visible. */
const MIN_SHADE_PX = 4;
/** With more lines than this, each line is translucent, so that overlapping lines stay visible. */
const MAX_OPAQUE_LINES = 16;

export interface Series {
  readonly name: string;
  /** Series of one group share their color and their entry in the legend. Default: `name`. */
  readonly group?: string | undefined;
  /** Pairs of time in milliseconds and value, sorted by time. */
  readonly points: readonly (readonly [number, number])[];
}

/** A time interval that a chart shades to mark an active fault. */
export interface ShadedInterval {
  readonly from: number;
  readonly to: number;
  readonly name: string;
}

/** Renders time series as a step chart from time 0, with faults as shaded areas. */
export function renderStepChart(
  series: readonly Series[],
  shades: readonly ShadedInterval[],
  { title, end, yLabel, unit = "count", csvUnit = unit, styleOf }: {
    readonly title: string;
    /** End of the time axis, in milliseconds. */
    readonly end: number;
    readonly yLabel: string;
    readonly unit?: Unit;
    /** The unit in the CSV file, such as `1/s` for a rate. Default: `unit`. */
    readonly csvUnit?: string;
    readonly styleOf: StyleOf;
  },
): Panel {
  const x = fitAxis([end], "ms", [x0, x1]);
  const top = largest(series.flatMap(({ points }) => points.map(([, value]) => value)));
  const y = fitAxis([top], unit, [y0, y1], { name: yLabel });
  const at = (ms: number): number => x.scale(Math.max(0, Math.min(ms, end)));
  const keys = [...new Set(series.map(({ name, group = name }) => group))]
    .map((name) => ({ name, style: styleOf(name) }));
  const areas = shades.filter(({ from }) => from < end).map(({ from, to, name }) => html`
    <rect class="shade" fill="${FAULT_COLOR}" x="${px(at(from))}" y="${y1}"
      width="${px(Math.max(MIN_SHADE_PX, at(to) - at(from)))}" height="${y0 - y1}">
      <title>${name}</title>
    </rect>
  `);
  const lines = series.map(({ name, group = name, points }) =>
    withTooltip(name, renderLine(styleOf(group), stepPath(points, end, at, y.scale)))
  );
  const csv = (): string[] =>
    formatLines(
      ["series", "group", "atMs", "value", "unit"],
      series.flatMap(({ name, group = "", points }) =>
        points.map(([t, value]) => [name, group, t, value, csvUnit])
      ),
    );
  const notes = areas.length > 0 ? ["Shaded areas mark faults."] : [];
  return renderPanel(
    { title, x, y, series: keys, notes, csv },
    // The opacity of a group does not add up where faults overlap.
    areas.length > 0 && html`<g opacity="0.15">${areas}</g>`,
    html`<g stroke-opacity="${lines.length > MAX_OPAQUE_LINES ? 0.4 : 1}">${lines}</g>`,
  );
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

const SPARKLINE_PX = { width: 96, height: 16 } as const;

/** Renders the area under `points` for a table cell. The scales reach from 0 to `end` and `top`. */
export function renderSparkline(
  style: SeriesStyle,
  points: Series["points"],
  end: number,
  top: number,
): Markup {
  const { width, height } = SPARKLINE_PX;
  const { name, color } = paintOf(style);
  const x = (ms: number): number => (width - 1) * ms / end;
  const y = (value: number): number => height * (1 - value / Math.max(top, 1));
  return html`
    <svg class="progress-area ${name}" width="${width}" height="${height}"
      fill="${color}"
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

/** Renders durations as stacked bars. `names` labels the segments, from bottom to top. */
export function renderStackedBars(
  bars: readonly Bar[],
  names: readonly string[],
  { xLabel, styleOf, ...parts }: Pick<Panel, "title" | "csv"> & {
    readonly xLabel: string;
    readonly styleOf: StyleOf;
    readonly notes: readonly string[];
  },
): Panel {
  const total = ({ parts }: Bar): number => parts.reduce((sum, part) => sum + part, 0);
  const y = fitAxis([largest(bars.map(total))], "ms", [y0, y1]);
  const width = (x1 - x0) / Math.max(bars.length, 1);
  const gap = Math.min(2, width / 4);
  const series = names.map((name) => ({ name, style: styleOf(name) }));
  const drawn = bars.map((bar, i) => {
    let below = 0;
    return bar.parts.map((part, k) => {
      const top = y.scale(below + part);
      const height = y.scale(below) - top;
      below += part;
      return withTooltip(
        `${bar.name}: ${names[k]} ${formatQuantity(part, "ms")}`,
        renderBar(series[k]!.style, x0 + i * width, top, width - gap, height),
      );
    });
  });
  const x = { title: xLabel, ticks: [] };
  return renderPanel({ ...parts, x, y, series, keys: ["bar"] }, drawn);
}
