// The delays and the recorded errors of failed alarms, messages and jobs.

import { backoffDelay, type RetryDelays } from "../actors/backoff.ts";
import type { Random } from "../actors/random.ts";

export const FIRST_RETRY_MS = 1_000;
export const MAX_RETRY_MS = 60_000;
/** This many attempts take about an hour. */
export const DEFAULT_MAX_ATTEMPTS = 70;
const MAX_ERROR_CHARS = 1_000;
/** The largest fraction by which jitter shortens a delay. */
export const RETRY_JITTER = 0.25;
const DELAYS: RetryDelays = { firstMs: FIRST_RETRY_MS, maxMs: MAX_RETRY_MS, jitter: RETRY_JITTER };

/**
 * Returns whole milliseconds from {@linkcode FIRST_RETRY_MS} to {@linkcode MAX_RETRY_MS}.
 *
 * @param random adds jitter, so that work that has failed together is not retried together
 */
export function retryDelay(failures: number, random?: Random): number {
  const delay = backoffDelay(DELAYS, failures - 1, random && (() => random.next()));
  return Math.max(FIRST_RETRY_MS, Math.round(delay));
}

/** Returns a short line without NUL characters and lone surrogates. */
export function summarizeError(error: Error): string {
  return `${error.name}: ${error.message}`.slice(0, MAX_ERROR_CHARS)
    .replace(/\s+/g, " ").replace(/[\0\p{Cs}]/gu, "\ufffd");
}

/** Returns the error of an attempt that a repair has interrupted, like the attempt before it. */
export function repeatedRepairError(): Error {
  return new Error(
    "Changes through storedKeys() keep interrupting this work. If the work causes them, assign " +
      "state.value instead.",
  );
}
