// Chooses the unit in which a report shows a set of values, such as seconds or MiB.

import { largest } from "../../actors/util/largest.ts";
import { formatValue } from "../core/statistics/format.ts";
import type { Unit } from "../core/statistics/metrics.ts";

interface DisplayUnit {
  /** The kind of quantity, such as `Time`. */
  readonly quantity: string;
  /** Empty for a count. */
  readonly symbol: string;
  convert(value: number): number;
}

interface Multiples {
  readonly quantity: string;
  /** The size of each display unit by its symbol, smallest first. */
  readonly sizes: Readonly<Record<string, number>>;
}

const MULTIPLES: Readonly<Record<Unit, Multiples>> = {
  ms: { quantity: "Time", sizes: { ms: 1, s: 1_000 } },
  bytes: { quantity: "Size", sizes: { bytes: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 } },
  part: { quantity: "Share", sizes: { "%": 0.01 } },
  count: { quantity: "Count", sizes: { "": 1 } },
};

/** Returns the largest unit that one of `values` reaches. */
export function chooseDisplayUnit(unit: Unit, values: readonly number[]): DisplayUnit {
  const { quantity, sizes } = MULTIPLES[unit];
  const most = largest(values.map(Math.abs));
  const [symbol, size] = Object.entries(sizes).findLast(([, size], i) => i === 0 || size <= most)!;
  return { quantity, symbol, convert: (value) => value / size };
}

/** Like `formatValue`, but formats a long time in seconds, such as `9.91 s`. */
export function formatQuantity(value: number, unit: Unit): string {
  const { symbol, convert } = chooseDisplayUnit(unit, [value]);
  return symbol === "s" ? `${convert(value).toFixed(2)} s` : formatValue(value, unit);
}
