// The delays between restarts: their settings, validation and arithmetic.

import { backoffDelay } from "../backoff.ts";
import { InvalidOptionError } from "../mod.ts";
import { checkNumber, checkSpelling } from "../validate.ts";

/**
 * Exponential backoff between restarts, modelled on Pekko's `BackoffSupervisor`. Restart n, counted
 * from 0, waits `min(max, min * 2 ** n)` milliseconds plus random jitter. A delayed restart
 * counts toward the supervisor's restart limit (`intensity`) like any other.
 */
export interface Backoff {
  /** The delay before the first restart, in milliseconds. Must be greater than 0. */
  readonly min: number;
  /** The longest delay before jitter is added, in milliseconds. Must be at least `min`. */
  readonly max: number;
  /** The maximum jitter, as a fraction of the delay. Default: 0.2, which adds up to 20%. */
  readonly randomFactor?: number;
  /**
   * Milliseconds that a child must run before its delay resets to `min`. Default: `(min + max) /
   * 2`.
   */
  readonly resetAfter?: number;
  /**
   * The number of consecutive restarts after which the supervisor gives up. Default: `Infinity`.
   */
  readonly maxRestarts?: number;
}

/** Backoff settings with all defaults applied. */
export type CompleteBackoff = Required<Backoff>;

/** As Pekko recommends. Without jitter, many children would restart at the same moment. */
const DEFAULT_RANDOM_FACTOR = 0.2;

/**
 * @param where the name of the option in error messages, such as `backoff of child "a"`
 * @throws InvalidOptionError if a field is invalid
 */
export function checkBackoff(backoff: Backoff, where: string): CompleteBackoff {
  if (typeof backoff !== "object" || backoff === null) {
    throw new InvalidOptionError(where, backoff, "an object with min and max");
  }
  checkSpelling(backoff, ["min", "max", "randomFactor", "resetAfter", "maxRestarts"]);
  const { min, max, randomFactor = DEFAULT_RANDOM_FACTOR, maxRestarts = Infinity } = backoff;
  checkNumber(min, `min of ${where}`, { unit: "milliseconds", above: 0 });
  checkNumber(max, `max of ${where}`, { from: min }, `a number of milliseconds >= min (${min})`);
  checkNumber(randomFactor, `randomFactor of ${where}`, { from: 0 });
  const { resetAfter = (min + max) / 2 } = backoff;
  checkNumber(resetAfter, `resetAfter of ${where}`, { unit: "milliseconds", from: 0 });
  checkNumber(maxRestarts, `maxRestarts of ${where}`, {
    unit: "restarts",
    from: 0,
    orInfinity: true,
  });
  return { min, max, randomFactor, resetAfter, maxRestarts };
}

/**
 * Returns the delay in milliseconds before restart `n`, counted from 0. Jitter is added after the
 * cap, as in Pekko.
 *
 * @param random a random number from 0 (inclusive) to 1 (exclusive)
 */
export function restartDelay(backoff: CompleteBackoff, n: number, random: number): number {
  return cappedDelay(backoff, n) * (1 + random * backoff.randomFactor);
}

/** Excludes jitter. */
function cappedDelay(backoff: CompleteBackoff, n: number): number {
  return backoffDelay({ firstMs: backoff.min, maxMs: backoff.max }, n);
}

export function backoffResets(backoff: CompleteBackoff, startedAt: number, now: number): boolean {
  return now - startedAt >= backoff.resetAfter;
}

/** Assumes that every start fails immediately, and ignores jitter. */
export function restartsWithinPeriod(backoff: CompleteBackoff, periodMs: number): number {
  let attempts = 0;
  let at = 0;
  while (at <= periodMs && attempts < backoff.maxRestarts) {
    const delay = cappedDelay(backoff, attempts);
    // Delays at the maximum are equal. Divide, because a loop could need very many iterations.
    const restartsAtMaxDelay = delay === backoff.max ? Math.floor((periodMs - at) / delay) : 0;
    attempts += 1 + restartsAtMaxDelay;
    at += (1 + restartsAtMaxDelay) * delay;
  }
  return Math.min(attempts, backoff.maxRestarts);
}
