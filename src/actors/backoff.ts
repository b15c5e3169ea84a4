// The delays between retries: exponential backoff with a cap and jitter.

/** A sequence of growing delays. */
export interface RetryDelays {
  /** The delay before the first retry, in milliseconds. */
  readonly firstMs: number;
  /** The ratio of each delay to the previous one. Default: 2. */
  readonly factor?: number;
  /** The longest delay, in milliseconds. */
  readonly maxMs: number;
  /**
   * The largest fraction, from 0 to 1, by which jitter shortens a delay. Jitter never lengthens a
   * delay, so `maxMs` remains an upper bound. Default: 0.25.
   */
  readonly jitter?: number;
}

/**
 * Returns the delay in milliseconds before retry `n`, counted from 0. If the power overflows to
 * `Infinity`, the cap still applies.
 *
 * @param random returns a number from 0 (inclusive) to 1 (exclusive), and is called once. Without
 * it, the delay has no jitter.
 */
export function backoffDelay(delays: RetryDelays, n: number, random?: () => number): number {
  const { firstMs, factor = 2, maxMs, jitter = 0.25 } = delays;
  const delay = Math.min(maxMs, firstMs * factor ** n);
  return random === undefined ? delay : delay * (1 - jitter * random());
}
