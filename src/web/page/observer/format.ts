// Formats the numbers and states that the observer page shows.

import { formatCount } from "../../../actors/util/units.ts";

/** The number of colors that look.css defines, `--e1` to `--e6`. */
const COLORS = 6;

/** Formats a rate. A rate below 1 keeps a decimal, so that it differs from an idle actor. */
export function formatRate(rate: number): string {
  return rate > 0 && rate < 0.95 ? rate.toFixed(1) : formatCount(rate);
}

/** Returns the CSS color of a thread. The main thread is gray. */
export function threadColor(thread: string | undefined): string {
  const number = Number(/\d+$/.exec(thread ?? "")?.[0]);
  return number > 0 ? `var(--e${(number - 1) % COLORS + 1})` : "var(--quiet)";
}

/** Formats the last of `values`, or returns a dash if nothing has been measured yet. */
export function formatLatest(values: readonly number[], format: (value: number) => string): string {
  const latest = values.at(-1);
  return latest === undefined ? "–" : format(latest);
}
