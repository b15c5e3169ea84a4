// Fits the scales and ticks of a chart's axes to its values.

import { largest } from "../../actors/util/largest.ts";
import type { Unit } from "../core/statistics/metrics.ts";
import { chooseDisplayUnit } from "./display_units.ts";

/** Values that span a greater ratio get a logarithmic axis. */
const MAX_LINEAR_RATIO = 50;
/** The most intervals between the ticks of a linear axis. */
const MAX_STEPS = 7;

export interface Tick {
  /** Position in pixels. */
  readonly at: number;
  readonly label: string;
}

export interface Axis {
  readonly title: string;
  readonly ticks: readonly Tick[];
}

export interface ScaledAxis extends Axis {
  /** Converts a value, in the unit of its metric, to a position in pixels. */
  scale(value: number): number;
}

interface AxisOptions {
  /** What the axis shows, such as `Data received`. Default: a word for the unit, such as `Size`. */
  readonly name?: string | undefined;
  /** Further values to cover, which do not decide whether the scale is logarithmic. */
  readonly margins?: readonly number[];
}

/** Returns whether `values` are positive and span several orders of magnitude. */
export function needsLogScale(values: readonly number[]): boolean {
  const most = largest(values);
  return values.every((value) => value > 0) &&
    values.some((value) => most / value > MAX_LINEAR_RATIO);
}

/** Returns an axis that covers `values`, in a unit that fits them. A linear scale includes 0. */
export function fitAxis(
  values: readonly number[],
  unit: Unit,
  [from, to]: readonly [number, number],
  { name, margins = [] }: AxisOptions = {},
): ScaledAxis {
  const isLog = needsLogScale(values);
  const covered = [...values, ...margins.filter((value) => !isLog || value > 0)];
  const { quantity, symbol, convert } = chooseDisplayUnit(unit, covered);
  const all = covered.map(convert);
  const least = all.reduce((low, value) => Math.min(low, value), Infinity);
  const scale = isLog
    ? logScale(least, largest(all), from, to)
    : linearScale(Math.min(0, least), Math.max(0, largest(all)), from, to);
  const most = largest(scale.ticks.map(Math.abs));
  return {
    scale: (value) => scale(convert(value)),
    title: `${name ?? quantity}${symbol && ` (${symbol})`}${isLog ? ", log scale" : ""}`,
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
  const step = roundStep((most - least) / MAX_STEPS);
  const first = Math.floor(least / step);
  const steps = Math.max(1, Math.ceil(most / step) - first);
  const scale = (value: number): number => from + (value / step - first) / steps * (to - from);
  const ticks = Array.from({ length: steps + 1 }, (_, i) => (first + i) * step);
  return Object.assign(scale, { ticks });
}

/** `magnitude` chooses the suffix, so that all ticks of a linear axis can share it. */
function formatTick(value: number, magnitude: number): string {
  const round = (number: number): number => Number(number.toPrecision(6));
  // A longer label would not fit beside the axis.
  if (value !== 0 && String(Math.abs(round(value))).length > 6 && magnitude < 1) {
    return round(value).toExponential();
  }
  if (value === 0 || magnitude < 1e4) return String(round(value));
  return magnitude >= 1e6 ? `${round(value / 1e6)}M` : `${round(value / 1e3)}k`;
}

/** A linear mapping from data values to pixel positions, with the values of its axis ticks. */
interface Scale {
  (value: number): number;
  readonly ticks: readonly number[];
}

/**
 * Returns a scale that maps the range from 0 to at least `max` onto the pixels `from` to `to`, with
 * about `steps` round ticks.
 */
export function scaleFromZero(max: number, from: number, to: number, steps: number): Scale {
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
