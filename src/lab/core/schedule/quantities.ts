// Parses and formats durations, sizes, rates and fractions for scenarios and the command line.

import { InvalidOptionError } from "../../../actors/mod.ts";
import type { Span } from "./schedule.ts";

const MS_PER_UNIT: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
};
const KIB = 1_024;

// These patterns accept units in any case, with optional spaces. They spell out both cases because
// JSON Schema patterns have no flags.
const NUMBER = String.raw`\d+(\.\d+)?`;
const TIME_UNIT = "([mM]([sS]|[iI][nN])?|[sS]|[hH])";
const TIME = String.raw`${NUMBER}(\s*${TIME_UNIT}(\s*${NUMBER}\s*${TIME_UNIT})*)?`;
const SIZE = String.raw`${NUMBER}\s*([kKmMgGtTpP][iI]?)?[bB]?`;
const RATE = String.raw`${SIZE}(\s*/\s*[sS])?`;
const range = (one: string): string => String.raw`${one}(\s*(\.\.|-)\s*${one})?`;

/** The accepted formats, for the JSON Schema. The parse functions below are authoritative. */
export const PATTERNS: Readonly<
  Record<"duration" | "shift" | "span" | "every" | "sizes" | "rates" | "part", string>
> = {
  duration: `^${TIME}$`,
  shift: String.raw`^[-+]?\s*${TIME}$`,
  span: `^${range(TIME)}$`,
  every: String.raw`^every\s+${range(TIME)}$`,
  sizes: `^${range(SIZE)}$`,
  rates: `^${range(RATE)}$`,
  part: String.raw`^${NUMBER}\s*%?$`,
};

const RANGE_SEPARATOR = /\.\.|-/;
const DURATION = new RegExp(PATTERNS.duration);

/**
 * Parses a duration such as `500ms`, `1.5 s`, `2min` or `1m30s` into milliseconds. A plain number
 * is milliseconds. Returns undefined if `text` is invalid.
 */
export function parseDuration(text: string): number | undefined {
  const trimmed = text.trim();
  if (!DURATION.test(trimmed)) return undefined;
  let total = 0;
  for (const [, digits, unit] of trimmed.toLowerCase().matchAll(/([\d.]+)\s*([a-z]*)/g)) {
    total += Number(digits) * MS_PER_UNIT[unit || "ms"]!;
  }
  return removeFloatNoise(total);
}

/** A single digit without a unit would be read as milliseconds, but probably means seconds. */
export function isAmbiguousDuration(text: string): boolean {
  return /^\s*\d\s*$/.test(text);
}

/** Parses a duration such as `200ms` or `-1.5 s` into milliseconds. Undefined if invalid. */
export function parseShift(text: string): number | undefined {
  const [, sign = "", time = ""] = /^\s*([-+]?)(.*)$/.exec(text) ?? [];
  const ms = parseDuration(time);
  return ms !== undefined && sign === "-" ? -ms : ms;
}

/** Parses a size such as `512`, `64KiB`, `1.5 MiB` or `10MB`. Undefined if invalid. */
export function parseBytes(text: string): number | undefined {
  const match = /^\s*(\d+(?:\.\d+)?)\s*(?:([kmgtp])(i?)b?|b)?\s*$/i.exec(text);
  if (match === null) return undefined;
  const [, digits = "", prefix, binary] = match;
  const power = prefix === undefined ? 0 : "kmgtp".indexOf(prefix.toLowerCase()) + 1;
  const bytes = Math.round(Number(digits) * (binary === "" ? 1_000 : KIB) ** power);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/**
 * Parses a positive rate such as `1MiB/s` or `500kB` into bytes per second. Returns undefined if
 * `text` is invalid. So is a lowercase b, as in `8Mb/s`, which can mean bits or bytes.
 */
export function parseRate(text: string): number | undefined {
  const amount = text.replace(/\/\s*s\s*$/i, "");
  return /[kmgtpKMGTP][iI]?b/.test(amount) ? undefined : parseBytes(amount) || undefined;
}

/** Parses a fraction from 0 to 1, such as `0.1` or `10%`. Undefined if invalid or out of range. */
export function parseFraction(text: string): number | undefined {
  const [, digits, percent] = /^\s*(\d+(?:\.\d+)?)\s*(%?)\s*$/.exec(text) ?? [];
  const part = removeFloatNoise(Number(digits) / (percent === "%" ? 100 : 1));
  return part !== undefined && part <= 1 ? part : undefined;
}

/**
 * Parses a duration or a range such as `300ms..600ms` or `300-600ms` into milliseconds. Returns
 * undefined if `text` is invalid.
 */
export function parseSpan(text: string): Span | undefined {
  return parseRange(text, parseDuration);
}

/** Parses a size or a range such as `64KiB..1MiB` into bytes. Undefined if invalid. */
export function parseSizes(text: string): Span | undefined {
  return parseRange(text, parseBytes);
}

/**
 * Parses a rate or a range such as `256KiB/s..1MiB/s` or `1-4MiB/s` into bytes per second. Returns
 * undefined if `text` is invalid.
 */
export function parseRates(text: string): Span | undefined {
  return parseRange(text, parseRate);
}

/**
 * Parses the interval of a repeating trigger such as `every 300ms..600ms` into milliseconds.
 * Returns undefined for any other text.
 */
export function parseEvery(text: string): Span | undefined {
  const [, every] = /^every\s+(.*)$/.exec(text) ?? [];
  return every === undefined ? undefined : parseSpan(every);
}

/**
 * Parses a single value or a range such as `1..2` or `1-2`, using `parse` for each bound. Returns
 * undefined if `text` is invalid.
 */
function parseRange(
  text: string,
  parse: (one: string) => number | undefined,
): Span | undefined {
  const [from = "", to, ...more] = text.split(RANGE_SEPARATOR).map((part) => part.trim());
  if (to === undefined) return parse(from);
  // If only the upper bound has a unit, the lower bound shares that unit. For example, `100..2s`
  // means 100 s to 2 s, which is rejected because the bounds are reversed.
  const sharedUnit = /\d$/.test(from) ? /[a-z]*(\s*\/\s*s)?$/i.exec(to)![0] : "";
  const [min, max] = [parse(from + sharedUnit), parse(to)];
  if (min === undefined || max === undefined || more.length > 0) return undefined;
  return sharedUnit !== "" && min > max ? undefined : { min, max };
}

/**
 * Removes floating-point noise, as in 2.01 * 1000 = 2009.9999999999998. Returns undefined if
 * `value` is not finite.
 */
function removeFloatNoise(value: number): number | undefined {
  return Number.isFinite(value) ? Number(value.toPrecision(15)) : undefined;
}

/**
 * Converts a duration string to milliseconds. A number is returned unchanged.
 *
 * @throws InvalidOptionError if the string is invalid
 */
export function readDuration(value: string | number, field?: string): number {
  return parseOrThrow(value, parseDuration, "a duration such as 200ms, 1.5s or 1m30s", field);
}

/**
 * Converts a signed duration such as `-1.5s` to milliseconds.
 *
 * @throws InvalidOptionError if the string is invalid
 */
export function readShift(value: string | number): number {
  return parseOrThrow(value, parseShift, "a positive or negative duration, such as 200ms or -1.5s");
}

/**
 * Converts a duration or a range such as `300ms..600ms` to milliseconds.
 *
 * @throws InvalidOptionError if the string is invalid
 */
export function readSpan(value: string | Span, field?: string): Span {
  if (isRange(value)) return value;
  return parseOrThrow(
    value,
    parseSpan,
    "a duration or a range, such as 200ms or 300ms..600ms",
    field,
  );
}

/**
 * Converts a size or a range such as `64KiB..1MiB` to bytes.
 *
 * @throws InvalidOptionError if the string is invalid
 */
export function readSizes(value: string | Span): Span {
  if (isRange(value)) return value;
  return parseOrThrow(value, parseSizes, "a size or a range, such as 64KiB or 64KiB..1MiB");
}

/**
 * Converts a rate or a range such as `256KiB/s..1MiB/s` to bytes per second.
 *
 * @throws InvalidOptionError if the string is invalid
 */
export function readRates(value: string | Span): Span {
  if (isRange(value)) return value;
  return parseOrThrow(value, parseRates, "a rate or a range, such as 1MiB/s or 256KiB/s..1MiB/s");
}

/**
 * Converts a rate such as `1MiB/s` to bytes per second.
 *
 * @throws InvalidOptionError if the string is invalid
 */
export function readRate(value: string | number): number {
  return parseOrThrow(value, parseRate, "a rate in bytes per second, such as 1MiB/s");
}

/**
 * Converts `10%` or `0.1` to a fraction from 0 to 1.
 *
 * @throws InvalidOptionError if the string is invalid
 */
export function readFraction(value: string | number): number {
  return parseOrThrow(value, parseFraction, "a fraction from 0 to 1, or a percentage such as 10%");
}

/** Returns a number unchanged. For an invalid string, throws an error that names `expected`. */
function parseOrThrow<T>(
  value: string | number,
  parse: (text: string) => T | undefined,
  expected: string,
  field: string = "value",
): T | number {
  const found = typeof value === "number" ? value : parse(String(value));
  if (found === undefined) throw new InvalidOptionError(field, value, expected);
  return found;
}

/** A scenario program can pass a range as an object. */
function isRange(value: unknown): value is Exclude<Span, number> {
  const { min, max } = (value ?? {}) as { readonly min?: unknown; readonly max?: unknown };
  return typeof min === "number" && typeof max === "number";
}

/** Formats milliseconds for a scenario file, such as `1.5s` or `200ms`. */
export function writeDuration(ms: number): string {
  return ms >= 1_000 && Number.isInteger(ms / 100) ? `${ms / 1_000}s` : `${ms}ms`;
}

/** Formats a duration or a range of milliseconds for a scenario file. */
export function writeSpan(span: Span): string {
  if (typeof span === "number") return writeDuration(span);
  return `${writeDuration(span.min)}..${writeDuration(span.max)}`;
}

/** Uses the largest binary unit that divides the size evenly. */
export function writeSizes(span: Span): string {
  const one = (bytes: number): string => {
    for (const [unit, size] of [["GiB", KIB ** 3], ["MiB", KIB ** 2], ["KiB", KIB]] as const) {
      if (bytes >= size && bytes % size === 0) return `${bytes / size}${unit}`;
    }
    return `${bytes}B`;
  };
  return typeof span === "number" ? one(span) : `${one(span.min)}..${one(span.max)}`;
}

/**
 * Formats a rate or a range of bytes per second for a scenario file. A single rate that is not an
 * integer stays a number, because a rate with a unit is rounded to whole bytes.
 */
export function writeRates(span: Span): string | number {
  const one = (bytesPerSecond: number): string => `${writeSizes(Math.round(bytesPerSecond))}/s`;
  if (typeof span === "object") return `${one(span.min)}..${one(span.max)}`;
  return Number.isInteger(span) ? one(span) : span;
}

export function meanOf(span: Span): number {
  return typeof span === "number" ? span : (span.min + span.max) / 2;
}
