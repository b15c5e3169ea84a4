import { appendFileSync } from "node:fs";
import process from "node:process";
import { InvalidOptionError } from "../../actor/mod.ts";
import { checkKeys } from "../../actor/validate.ts";

/** The real clock, which a test may mock later. */
const now = performance.now.bind(performance);
/** Searches that this process has begun: each process of `troupe test` begins them in the same order. */
let searches = 0;

/** Which seeds a test runs with, one world each. */
export interface SeedRange {
  /** The first; default 1. */
  readonly from?: number;
  /** The last; may be left out where `minutes` are given. */
  readonly to?: number;
  /** No world begins after so many minutes by the real clock. */
  readonly minutes?: number;
}

/**
 * The seeds that `seeds` means, in order; 1 to `seeds` for a number. `TROUPE_SEEDS`, as `17` or `201-400`, replaces them: `troupe test`
 * gives each process its part that way, with `TROUPE_SEEDS_UNTIL` to end at (milliseconds since 1970), and reads from the file
 * `TROUPE_SEEDS_DONE` how far it came. A test that leaves the loop early does
 * so because a seed failed.
 *
 * @param isEnough whether no more seeds are needed; not asked where `TROUPE_SEEDS` says which
 * @param orders those of the worlds so far, for that file
 * @throws InvalidOptionError for what is no range; NaN, of a variable that is not set, would run no test and pass
 */
export function* seedsOf(
  seeds: number | SeedRange,
  isEnough: () => boolean = () => false,
  orders: readonly number[] = [],
): Generator<number, void> {
  const search = searches++;
  const { from, to, minutes } = typeof seeds === "object" ? rangeOf(seeds) : upTo(seeds);
  const { TROUPE_SEEDS: given, TROUPE_SEEDS_DONE: done, TROUPE_SEEDS_UNTIL: until } = process.env;
  const [first, last] = given ? parseSeeds(given) : [from, to];
  const ms = given ? Number(until ?? Infinity) - performance.timeOrigin - now() : minutes * 60_000;
  const end = now() + ms;
  let [seed, failed] = [first, true];
  try {
    for (; seed <= last && now() < end && (given || !isEnough()); seed++) yield seed;
    failed = false;
  } finally {
    if (done) {
      appendFileSync(
        done,
        `${JSON.stringify(failed ? { failed: seed } : { last: seed - 1, search, orders })}\n`,
      );
    }
  }
}

type Range = Required<SeedRange>;

function upTo(count: unknown): Range {
  if (isSeed(count) && count > 0) return { from: 1, to: count, minutes: Infinity };
  throw new InvalidOptionError("count", count, "a whole number of seeds from 1, or { from, to }");
}

function rangeOf(range: SeedRange): Range {
  checkKeys(range, ["from", "to", "minutes"]);
  const { from = 1, to = Infinity, minutes = Infinity } = range;
  if (!isSeed(from)) throw new InvalidOptionError("from", from, "a whole number from 0");
  if (!(minutes > 0)) throw new InvalidOptionError("minutes", minutes, "a number above 0");
  if (to === Infinity ? minutes === Infinity : !isSeed(to) || to < from) {
    throw new InvalidOptionError("to", range.to, `a whole number from ${from}, or minutes beside`);
  }
  return { from, to, minutes };
}

function parseSeeds(text: string): readonly [number, number] {
  const [, first, last = first] = /^\s*(\d+)(?:\s*-\s*(\d+))?\s*$/.exec(text) ?? [];
  const range = [Number(first), Number(last)] as const;
  if (range.every(isSeed) && range[0] <= range[1]) return range;
  throw new InvalidOptionError("TROUPE_SEEDS", text, "a seed as 17, or seeds as 201-400");
}

function isSeed(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
