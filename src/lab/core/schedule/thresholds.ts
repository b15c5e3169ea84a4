// Reads the limit of a threshold, such as `< 500ms`, and the unit that it is written in.

import type { Unit } from "../statistics/metrics.ts";
import { lookUpStat } from "../statistics/stat.ts";
import { parseBytes, parseDuration, parseFraction } from "./quantities.ts";
import type { PlannedCheck } from "./schedule.ts";

/** A parsed threshold, such as `< 500ms`, `>= 3`, `== 0` or `< 10%`. */
type Threshold = Required<Pick<PlannedCheck, "op" | "limit">> & Pick<PlannedCheck, "written">;

/**
 * Parses a threshold for the statistic `stat`, converting times to milliseconds and percentages to
 * fractions. Returns undefined if `text` is invalid.
 */
export function readThreshold(stat: string, text: string): Threshold | undefined {
  const [, op, value = ""] = /^\s*(<=|>=|==|<|>)\s*(.+)$/.exec(text) ?? [];
  if (op === undefined) return undefined;
  const limit = parseLimit(stat, value);
  if (limit === undefined) return undefined;
  return { op: op as Threshold["op"], limit, ...(hasUnit(value) && { written: value.trim() }) };
}

/** Returns whether a valid limit is more than a plain number. */
export function hasUnit(limit: string): boolean {
  return /[a-z%]/i.test(limit);
}

/**
 * Formats `value` in the unit of the limit `written`, such as 0.432 as `43.2%` for `80%`. Returns
 * undefined if the limit has no single unit, or is in milliseconds.
 *
 * @param parse the function that parsed the limit
 */
export function formatInUnitOf(
  written: string,
  value: number,
  parse: (limit: string) => number | undefined,
): string | undefined {
  const [, unit] = /^[\d.]+\s*([a-z%]+)$/i.exec(written.trim()) ?? [];
  if (unit === undefined || unit.toLowerCase() === "ms") return undefined;
  const amount = value / parse(`1${unit}`)!;
  const rounded = Math.abs(amount) < 1_000 ? Number(amount.toPrecision(4)) : Math.round(amount);
  return unit === "%" ? `${rounded}%` : `${rounded} ${unit}`;
}

/** Parses a number, a duration, a size or a percentage. Returns undefined if `value` is invalid. */
export function parseLimit(stat: string, value: string): number | undefined {
  if (value.includes("%")) return parseFraction(value);
  // The size parser would round a plain number, such as 0.3, to whole bytes.
  if (isTime(stat, value) || /\d\s*$/.test(value)) return parseDuration(value) ?? parseBytes(value);
  // The statistic is not a time, so try the size parser first. That parser reads the suffix M as
  // a million, whereas the duration parser would read it as minutes.
  return parseBytes(value) ?? parseDuration(value);
}

/** The unit of a user's own samples is not known yet, so a lowercase `m` means minutes there. */
function isTime(stat: string, value: string): boolean {
  const unit = lookUpStat(stat)?.metric.unit;
  return unit === undefined ? /m\s*$/.test(value) : unit === "ms";
}

/**
 * Returns the unit that a valid threshold ends with. Returns undefined for a plain number, and for
 * a suffix that fits several units, such as `k` or `m`.
 */
export function findWrittenUnit(threshold: string): Unit | undefined {
  if (/%\s*$/.test(threshold)) return "part";
  if (/(s|min|h)\s*$/i.test(threshold)) return "ms";
  return /[bi]\s*$/i.test(threshold) ? "bytes" : undefined;
}
