// Charts cumulative distributions of samples, to compare settings or groups of peers.

import { atLowerBounds, countSamples, type SampleSet } from "../core/statistics/metrics.ts";
import { ecdf, sorted } from "../core/statistics/descriptive.ts";
import { fitAxis, type ScaledAxis } from "./axes.ts";
import { html, type Markup } from "./html.ts";
import type { SeriesStyle, StyleOf } from "./palette.ts";
import { type Panel, PANEL_PLOT, px, renderLine, renderMark, renderPanel } from "./panel.ts";

const { y0, y1 } = PANEL_PLOT;

/** A dashed vertical line at a value, which a note names. */
interface Marker {
  readonly at: number;
  readonly name: string;
}

interface DistributionParts extends Pick<Panel, "title" | "csv"> {
  readonly x: ScaledAxis;
  /** The runs that the samples come from, such as `20 runs per setting`. */
  readonly origin: string;
  readonly styleOf: StyleOf;
  readonly legendTitle?: string;
  readonly marker?: Marker | undefined;
}

/** Returns no chart if each set is constant, because its value then says everything. */
export function renderDistributionPanel(
  sets: readonly (SampleSet & { readonly name: string })[],
  { origin, marker, styleOf, ...parts }: DistributionParts,
): Panel[] {
  if (sets.every(isConstant)) return [];
  const y = fitAxis([100], "count", [y0, y1], { name: "Samples at or below (%)" });
  const series = sets.map((set) => ({
    name: countSamples(set) === 0 ? "" : `${set.name} (n=${countSamples(set)})`,
    style: styleOf(set.name),
  }));
  const notes = [
    `${origin}. n is the number of samples.`,
    ...(marker ? [`Dashed line: ${marker.name}.`] : []),
    ...(sets.some(({ unfinished }) => unfinished.length > 0)
      ? ["▷ unfinished sample, at its lower bound"]
      : []),
  ];
  return [renderPanel(
    { ...parts, y, series, notes },
    marker && renderMarker(parts.x.scale(marker.at)),
    sets.map((set) => renderDistribution(set, styleOf(set.name), parts.x.scale, y.scale)),
  )];
}

/** Ignores the rounding errors of virtual time. */
function isConstant(samples: SampleSet): boolean {
  const [first = 0, ...rest] = atLowerBounds(samples);
  return rest.every((value) => Math.abs(value - first) <= 1e-9 * Math.abs(first));
}

function renderMarker(x: number): Markup {
  return html`
    <path stroke="currentColor" opacity=".5" stroke-dasharray="4 3"
      d="M${px(x)} ${y0}V${y1}" />
  `;
}

/**
 * Draws the finished samples as steps, which stop short of 100% if samples are unfinished. The
 * unfinished samples fill the remaining share as marks. Steps and marks that would coincide are
 * merged.
 */
function renderDistribution(
  samples: SampleSet,
  style: SeriesStyle,
  x: (value: number) => number,
  y: (percent: number) => number,
): Markup[] {
  const { values } = samples;
  const heightOf = (count: number): number => y(100 * count / countSamples(samples));
  const steps = new Map(
    ecdf(values).map(([value, part]) => [px(x(value)), px(heightOf(part * values.length))]),
  );
  const [start] = steps.keys();
  const path = [...steps].map(([across, up]) => `H${across}V${up}`).join("");
  const points = new Map([...sorted(samples.unfinished)].map((value, i) => {
    const point = [x(value), heightOf(values.length + i + 1)] as const;
    return [Math.round(point[1] / 8), point];
  }));
  const tooltip = `${samples.unfinished.length} of ${countSamples(samples)} unfinished`;
  return [
    ...(start === undefined ? [] : [renderLine(style, `M${start} ${y0}${path}`)]),
    ...[...points.values()].map((point) => renderMark(style, point, "right", tooltip)),
  ];
}
