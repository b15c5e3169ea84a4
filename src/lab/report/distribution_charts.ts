// Charts cumulative distributions of samples, to compare settings or groups of peers.

import { groupBy } from "../../actors/util/group_by.ts";
import { pluralize } from "../../actors/util/text.ts";
import {
  atLowerBounds,
  countSamples,
  findMetric,
  lookUpStat,
  type MeasuredRun,
  poolSamples,
  type SampleSet,
  sorted,
  splitGroup,
} from "../statistics/mod.ts";
import { px, type Scale } from "./charts.ts";
import type { Markup } from "./html.ts";
import {
  type Axis,
  fitAxis,
  type Panel,
  PANEL_PLOT,
  renderLine,
  renderMark,
  renderPanel,
} from "./panel.ts";
import { nameGroup, nameMetric, UNIT_TITLES } from "./titles.ts";

const { x0, x1, y0, y1 } = PANEL_PLOT;

/** Returns one chart for each metric that `stats` select for several groups of peers. */
export function renderGroupPanels(stats: readonly string[], runs: readonly MeasuredRun[]): Panel[] {
  const metrics = new Set(stats.flatMap((stat) => lookUpStat(stat)?.metric.name ?? []));
  return [...groupBy(metrics, (name) => splitGroup(name).base)].flatMap(([base, names]) => {
    const sets = names.map((name) => ({
      ...poolSamples(runs.map(findMetric(name).samples)),
      name: nameGroup(splitGroup(name).group),
    }));
    if (sets.filter((set) => countSamples(set) > 0).length < 2) return [];
    const x = fitAxis(sets.flatMap(atLowerBounds), UNIT_TITLES[findMetric(base).unit], x0, x1);
    const title = `Distribution of ${nameMetric(base)}`;
    return renderDistributionPanel(title, x, sets, pluralize(runs.length, "run"));
  });
}

/** @param origin the runs that the samples come from, such as `20 runs per setting` */
export function renderDistributionPanel(
  title: string,
  x: Axis & { readonly scale: Scale },
  sets: readonly (SampleSet & { readonly name: string })[],
  origin: string,
): Panel {
  const y = fitAxis([100], "Samples at or below (%)", y0, y1);
  const series = sets.map((set) =>
    countSamples(set) === 0 ? "" : `${set.name} (n=${countSamples(set)})`
  );
  const notes = [
    `${origin}. n is the number of samples.`,
    ...(sets.some(({ unfinished }) => unfinished.length > 0)
      ? ["▷ unfinished sample, at its lower bound"]
      : []),
  ];
  return renderPanel(
    { title, x, y, series, notes },
    sets.map((samples, k) => renderDistribution(samples, k, x.scale, y.scale)),
  );
}

/**
 * Draws the finished samples as steps, which stop short of 100% if samples are unfinished. The
 * unfinished samples fill the remaining share as marks. Steps and marks that would coincide are
 * merged.
 */
function renderDistribution(
  samples: SampleSet,
  k: number,
  x: (value: number) => number,
  y: (percent: number) => number,
): Markup[] {
  const heightOf = (count: number): number => y(100 * count / countSamples(samples));
  const steps = new Map(
    [...sorted(samples.values)].map((value, i) => [px(x(value)), px(heightOf(i + 1))]),
  );
  const [start] = steps.keys();
  const path = [...steps].map(([across, up]) => `H${across}V${up}`).join("");
  const points = new Map([...sorted(samples.unfinished)].map((value, i) => {
    const point = [x(value), heightOf(samples.values.length + i + 1)] as const;
    return [Math.round(point[1] / 8), point];
  }));
  const tooltip = `${samples.unfinished.length} of ${countSamples(samples)} unfinished`;
  return [
    ...(start === undefined ? [] : [renderLine(k, `M${start} ${y0}${path}`)]),
    ...[...points.values()].map((point) => renderMark(k, point, "right", tooltip)),
  ];
}
