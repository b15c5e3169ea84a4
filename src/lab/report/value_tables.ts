// Renders statistics in a report's tables: an estimate with its interval, and the ranges of samples.

import { distributionOf } from "../core/statistics/distribution.ts";
import { markLowerBound } from "../core/statistics/format.ts";
import type { SampleSet, Unit } from "../core/statistics/metrics.ts";
import { formatQuantity } from "./display_units.ts";
import { html, type Markup, table } from "./html.ts";

/** Emphasizes the value in a string such as `143 ms (138..150) ab`. */
export function renderEstimate(text: string): Markup {
  const [, value, rest = ""] = /^((?:> )?\S+(?: (?:m?s|%|\w*B)(?!\S))?)(.*)$/.exec(text) ?? [];
  return html`<b>${value}</b> <small>${rest.trim().replace("..", " to ")}</small>`;
}

interface NamedSamples {
  readonly name: string;
  readonly unit: Unit;
  readonly samples: SampleSet;
}

/** Omits the sets without samples. */
export function renderRanges(sets: readonly NamedSamples[]): Markup {
  const rows = sets.flatMap(({ name, unit, samples }) => {
    const all = distributionOf([samples], unit);
    if (all === undefined) return [];
    const values = (["min", "p50", "max"] as const).map((stat) =>
      markLowerBound(formatQuantity(all[stat], unit), all.lowerBounds?.includes(stat), unit)
    );
    return [[name, all.n, ...values]];
  });
  return table(["Metric", "Samples", "Minimum", "Median", "Maximum"], rows, (i) => i > 0);
}
