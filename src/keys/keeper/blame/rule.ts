// Decides which alarm, message or job has caused a crash, and when interrupted work resumes. Pure.
//
// Work that was interrupted once resumes at once. Work that was interrupted more often is a suspect.
// Suspects resume in groups, and each further interruption splits a group into more parts, until
// the fatal work runs alone.

import { backoffDelay } from "../../../actors/backoff.ts";

/** The crashes that have interrupted one piece of work. */
export interface Interruptions {
  readonly count: number;
  /** The number of those crashes in which the work was the only suspect. */
  readonly alone: number;
}

/** A first interruption is never recorded, because work is recorded only after a crash. */
export const FIRST_INTERRUPTION: Interruptions = { count: 1, alone: 0 };

/** Work fails after this many crashes as the only suspect. */
const FATAL_CRASHES = 2;
const MAX_SHARED_BACKOFF_MS = 30_000;
const LONE_BACKOFF_FACTOR = 4;
/** No suspect waits longer for a backoff or for another group. */
export const MAX_WAIT_MS = 3_600_000;
/** How long the least suspected group waits for other work to end. The time doubles with the count. */
const PATIENCE = { firstMs: 30_000, maxMs: MAX_WAIT_MS };

export function isSuspect({ count }: Interruptions): boolean {
  return count > FIRST_INTERRUPTION.count;
}

export function addInterruption({ count, alone }: Interruptions, isAlone: boolean): Interruptions {
  return { count: count + 1, alone: alone + Number(isAlone) };
}

/** Takes back the latest interruption, which may have been one as the only suspect. */
export function removeInterruption({ count, alone }: Interruptions): Interruptions {
  return { count: Math.max(1, count - 1), alone: Math.max(0, alone - 1) };
}

/** `discard` means that the handler of the failure is fatal too, so it must not run either. */
export type Verdict = "run" | "fail" | "discard";

export function judge({ alone }: Interruptions, canFail: boolean): Verdict {
  if (!canFail || alone < FATAL_CRASHES) return "run";
  return alone < 2 * FATAL_CRASHES ? "fail" : "discard";
}

/**
 * Returns the milliseconds for which work waits after its latest interruption.
 *
 * @param firstMs the backoff after the second interruption
 */
export function findBackoff(after: Interruptions, wasAlone: boolean, firstMs: number): number {
  if (wasAlone) {
    return backoffDelay({ firstMs, factor: LONE_BACKOFF_FACTOR, maxMs: MAX_WAIT_MS }, after.alone);
  }
  return Math.min(firstMs * (after.count - 1), MAX_SHARED_BACKOFF_MS);
}

/** Work that runs or waits after an interruption. */
export interface Suspect {
  readonly count: number;
  /** Numbers the suspects with the same count consecutively. */
  readonly serial: number;
  /** The time at which running work started, or at which the backoff of waiting work ends. */
  readonly time: number;
}

/** Splits the suspects with two interruptions into 2 groups, those with three into 4, and so on. */
function groupOf({ count, serial }: Suspect): number {
  return serial % 2 ** (count - 1);
}

function compareGroups(a: Suspect, b: Suspect): number {
  return a.count - b.count || groupOf(a) - groupOf(b);
}

/**
 * Returns the waiting suspects that start now. If there are none, `retryAt` is the time at which
 * that can change although no work has ended or arrived.
 */
export function selectSuspects<T extends Suspect>(
  waiting: readonly T[],
  running: readonly Suspect[],
  now: number,
): { readonly starting: readonly T[]; readonly retryAt: number } {
  const ready = waiting.filter(({ time }) => time <= now);
  const backoffEnd = waiting.filter(({ time }) => time > now)
    .reduce((earliest, { time }) => Math.min(earliest, time), Infinity);
  if (ready.length === 0) return { starting: [], retryAt: backoffEnd };
  const first = ready.reduce((least, each) => compareGroups(each, least) < 0 ? each : least);
  // Work can run for hours, so a group finally starts beside it.
  const patience = backoffDelay(PATIENCE, first.count - 2);
  const startAt = running.filter((each) => compareGroups(each, first) !== 0)
    .reduce((latest, { time }) => Math.max(latest, time + patience), now);
  if (startAt > now) return { starting: [], retryAt: Math.min(startAt, backoffEnd) };
  return { starting: ready.filter((each) => compareGroups(each, first) === 0), retryAt: now };
}
