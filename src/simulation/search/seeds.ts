// Generates the seeds of a search, and counts the distinct message orderings that they produce.

import { appendFileSync } from "node:fs";
import process from "node:process";
import { InvalidOptionError } from "../../actors/mod.ts";
import { checkKeys } from "../../actors/validate.ts";
import { pluralize } from "../../actors/util/text.ts";
import type { Coverage, CoverageRequirements } from "./coverage.ts";

/** The real clock, captured at load time because a test may mock it later. */
const now = performance.now.bind(performance);
/**
 * The number of seed searches, such as `everySeed` calls, that this process has started. The
 * `troupe test` command runs the same tests in several processes and in the same order, so this
 * number identifies the same search in all of them.
 */
let searchCount = 0;

/** A range of seeds for {@linkcode everySeed}. Each seed runs in a new simulated world. */
export interface SeedRange {
  /** The first seed. Default: 1. */
  readonly from?: number;
  /** The last seed, inclusive. Required unless `minutes` is set. */
  readonly to?: number;
  /** Time limit in real minutes, after which no new seed starts. Default: no limit. */
  readonly minutes?: number;
}

/** What a child process of `troupe test` reports to its parent after a search without failures. */
export interface SearchReport {
  /** One hash for each run, computed from the order in which the actors received their messages. */
  readonly orders: readonly number[];
  /** Undefined if no seed ran. */
  readonly coverage: Coverage | undefined;
  readonly requirements: CoverageRequirements;
}

/**
 * Yields the seeds to test, in order. If `seeds` is a number, the seeds are 1 to `seeds`. If the
 * caller leaves the loop early, the current seed counts as failed.
 *
 * The `troupe test` command controls its child processes with three environment variables.
 * `TROUPE_SEEDS`, such as `17` or `201-400`, replaces `seeds`. `TROUPE_SEEDS_UNTIL` is a deadline
 * in milliseconds since 1970. `TROUPE_SEEDS_DONE` names a file to which the result is appended.
 *
 * @param isEnough returns whether to stop early; ignored if `TROUPE_SEEDS` is set
 * @param report returns the results of the search, for the result file
 * @throws InvalidOptionError if `seeds` is not a valid range. Without this check, a value such as
 * `NaN` from an unset variable would run no seed, and the test would pass.
 */
export function* iterateSeeds(
  seeds: number | SeedRange,
  isEnough: () => boolean,
  report: () => SearchReport,
): Generator<number, void> {
  const search = searchCount++;
  const { from, to, minutes } = typeof seeds === "object"
    ? checkSeedRange(seeds)
    : rangeFromCount(seeds);
  const { TROUPE_SEEDS: givenSeeds, TROUPE_SEEDS_DONE: reportFile, TROUPE_SEEDS_UNTIL: until } =
    process.env;
  const [first, last] = givenSeeds ? parseSeeds(givenSeeds) : [from, to];
  const ms = givenSeeds
    ? Number(until ?? Infinity) - performance.timeOrigin - now()
    : minutes * 60_000;
  const end = now() + ms;
  let [seed, failed] = [first, true];
  try {
    for (; seed <= last && now() < end && (givenSeeds || !isEnough()); seed++) yield seed;
    failed = false;
  } finally {
    if (reportFile) {
      appendFileSync(
        reportFile,
        `${JSON.stringify(failed ? { failed: seed } : { last: seed - 1, search, ...report() })}\n`,
      );
    }
  }
}

type Range = Required<SeedRange>;

function rangeFromCount(count: unknown): Range {
  if (isSeed(count) && count > 0) return { from: 1, to: count, minutes: Infinity };
  throw new InvalidOptionError(
    "count",
    count,
    "a positive integer number of seeds, or { from, to }",
  );
}

function checkSeedRange(range: SeedRange): Range {
  checkKeys(range, ["from", "to", "minutes"]);
  const { from = 1, to = Infinity, minutes = Infinity } = range;
  if (!isSeed(from)) throw new InvalidOptionError("from", from, "a non-negative integer");
  if (!(minutes > 0)) throw new InvalidOptionError("minutes", minutes, "a positive number");
  if (to === Infinity ? minutes === Infinity : !isSeed(to) || to < from) {
    throw new InvalidOptionError(
      "to",
      range.to,
      `an integer of at least ${from} (required unless minutes is set)`,
    );
  }
  return { from, to, minutes };
}

function parseSeeds(text: string): readonly [number, number] {
  const [, first, last = first] = /^\s*(\d+)(?:\s*-\s*(\d+))?\s*$/.exec(text) ?? [];
  const range = [Number(first), Number(last)] as const;
  if (range.every(isSeed) && range[0] <= range[1]) return range;
  throw new InvalidOptionError(
    "TROUPE_SEEDS",
    text,
    "a seed such as 17, or a range such as 201-400",
  );
}

function isSeed(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** Beyond this limit, every ordering that is not remembered counts as new, even if it repeats. */
const MAX_TRACKED_ORDERINGS = 1_000_000;

/** Statistics on the message orderings that a seed search covered. */
export interface Seen {
  /** Number of seeds that ran. */
  readonly worlds: number;
  /** Number of distinct orderings in which the actors and the test received messages and timers. */
  readonly orders: number;
  /**
   * Estimated probability, from 0 to 1, that another seed produces a new ordering. This is the
   * Good-Turing estimate: the fraction of seeds whose ordering occurred only once.
   */
  readonly unseen: number;
}

/** Counts the distinct message orderings across the runs of a search. */
export class OrderingCounter {
  readonly #times = new Map<number, number>();
  #worlds = 0;
  #orders = 0;
  #once = 0;

  /** Records one run, given the hash of its message ordering. */
  add(order: number): void {
    const times = (this.#times.get(order) ?? 0) + 1;
    if (times > 1 || this.#times.size < MAX_TRACKED_ORDERINGS) this.#times.set(order, times);
    this.#worlds++;
    if (times === 1) [this.#orders, this.#once] = [this.#orders + 1, this.#once + 1];
    if (times === 2) this.#once--;
  }

  get seen(): Seen {
    const worlds = this.#worlds;
    return { worlds, orders: this.#orders, unseen: worlds === 0 ? 1 : this.#once / worlds };
  }

  /** Always `false` for fewer than `3 * runsPerNewOrdering` runs, which is too small a sample. */
  areRare(runsPerNewOrdering: number): boolean {
    return this.#worlds >= 3 * runsPerNewOrdering &&
      this.#once * runsPerNewOrdering <= this.#worlds;
  }
}

/** Returns text such as `36 distinct message orderings; 1 seed in 50 finds a new ordering`. */
export function formatOrderings({ worlds, orders, unseen }: Seen): string {
  const rest = describeUnseen(unseen);
  return `${pluralize(orders, "distinct message ordering")}${worlds > 1 ? `; ${rest}` : ""}`;
}

function describeUnseen(unseen: number): string {
  if (unseen === 0) return "each ordering occurred more than once";
  if (unseen > 0.5) return "most seeds find a new ordering";
  return `1 seed in ${Math.round(1 / unseen)} finds a new ordering`;
}
