// Shows what a scenario measured: the key figures, and the distributions of their samples.

import { capitalize, pluralize } from "../../actors/util/text.ts";
import { sampleCsvLines } from "../summary/csv.ts";
import type { Summary } from "../summary/summarise.ts";
import {
  describeEvidence,
  describeUncertainty,
  markLowerBound,
} from "../core/statistics/format.ts";
import { lookUpStat, measureStat, type StatValue } from "../core/statistics/stat.ts";
import { fitAxis } from "./axes.ts";
import { formatQuantity } from "./display_units.ts";
import { renderDistributionPanel } from "./distribution_charts.ts";
import { renderFigureRow } from "./figure.ts";
import { html, type Markup, section } from "./html.ts";
import { type Palette, PLAIN } from "./palette.ts";
import { PANEL_PLOT } from "./panel.ts";
import type { ReportInput } from "./report_input.ts";
import { nameGroup, nameMetric, nameStat } from "./titles.ts";
import { renderRanges } from "./value_tables.ts";
import { listSamples } from "../summary/read_samples.ts";
import {
  atLowerBounds,
  isFailoverTotal,
  listRecorded,
  poolSamples,
  splitGroup,
} from "../core/statistics/metrics.ts";

const DEFAULT_STATS = ["download.time.mean", "download.time.max", "failover.p50", "failover.max"];

/**
 * Returns the statistics that `measure` selects. Without `measure`, returns the statistics that the
 * scenario limits and the default statistics, if they have samples.
 */
export function listKeyFigures(
  { schedule, results }: ReportInput,
  { measured }: Summary,
): readonly StatValue[] {
  if (measured !== undefined) return measured;
  const recorded = listRecorded(results);
  const stats = [...schedule.checks.flatMap(({ stat }) => stat ?? []), ...DEFAULT_STATS]
    .flatMap((name) => lookUpStat(name, recorded) ?? []);
  const distinct = new Map(stats.map((stat) => [stat.name, stat]));
  return [...distinct.values()].map((stat) =>
    measureStat(stat, listSamples(results, stat.metric.name))
  ).filter(({ n }) => n > 0);
}

export function renderKeyFigures(figures: readonly StatValue[], runs: number): Markup | false {
  const items = figures.map((one) => {
    const format = (value: number): string => formatQuantity(value, one.unit);
    const value = one.value === undefined
      ? "-"
      : markLowerBound(format(one.value), one.lowerBound, one.unit);
    const basis = [runs > 1 && describeUncertainty(one, format), describeEvidence(one, runs)]
      .filter(Boolean);
    return html`
      <div>
        <dt title="${one.stat}">${nameStat(one.stat)}</dt>
        <dd class="value">${value}</dd>
        ${basis.map((line) => html`<dd class="note">${line}</dd>`)}
      </div>
    `;
  });
  return items.length > 0 && html`<dl id="measured">${items}</dl>`;
}

/** Charts each metric of `figures`, with one line for each group. Failovers have their own section. */
export function renderDistributionsSection(
  input: ReportInput,
  figures: readonly StatValue[],
  palette: Palette,
): Markup | false {
  const { results, settings, schedule } = input;
  const isSystem = schedule.system !== undefined;
  const recorded = listRecorded(results);
  const all = figures.flatMap(({ stat }) => lookUpStat(stat, recorded)?.metric ?? [])
    .filter(({ name }) => !isFailoverTotal(name));
  const metrics = [...new Map(all.map((metric) => [metric.name, metric])).values()];
  const byBase = Map.groupBy(metrics, ({ name }) => splitGroup(name).base);
  const charts = [...byBase].flatMap(([base, shared]) => {
    const sets = shared.map(({ name }) => ({
      ...poolSamples(listSamples(results, name)),
      name: isSystem ? "all samples" : nameGroup(splitGroup(name).group),
    }));
    return renderDistributionPanel(sets, {
      title: `Distribution of ${nameMetric(base)}`,
      x: fitAxis(sets.flatMap(atLowerBounds), shared[0]!.unit, [PANEL_PLOT.x0, PANEL_PLOT.x1]),
      styleOf: isSystem ? () => PLAIN : palette.ofPeers,
      origin: pluralize(results.length, "run"),
      csv: () => sampleCsvLines(results, shared, settings),
    });
  });
  if (charts.length === 0) return false;
  const ranges = renderRanges(metrics.map(({ name, unit }) => ({
    name: capitalize(nameMetric(name)),
    unit,
    samples: poolSamples(listSamples(results, name)),
  })));
  return section("distributions", "Distributions", renderFigureRow(charts, ranges));
}
