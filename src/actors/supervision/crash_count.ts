// Decides how a child's crash counts toward its backoff and toward `maxRestarts`.
//
// An outage and a series of bad tells both crash a child on one queued tell after another. In an
// outage, each restart costs a tell, so the delay must grow. The calls that the child has survived
// between two crashes are the only evidence of bad tells.

import type { FatalTell } from "../exit_reason.ts";
import type { Child } from "./child_table.ts";

/**
 * A child that has survived this many calls is stable. It handles a backlog faster than the tells
 * arrived, so it may never run for `resetAfter`, and the longest delay would renew the backlog.
 */
const STABLE_CALLS = 50;

/** The effect of one crash. */
export interface CrashCount {
  /** The child's counters after the crash. */
  readonly counters: Pick<Child, "failures" | "tellFailures">;
  /** The exponent of the delay before the restart. */
  readonly exponent: number;
  /** Whether the supervisor must give up. */
  readonly exceedsLimit: boolean;
  /** Whether the crash is put down to a bad tell or a deliberate stop, and does not count. */
  readonly isForgiven: boolean;
}

/**
 * @param maxRestarts the limit of the child's backoff, or `Infinity`
 * @param recentRestarts the restarts that currently count toward the supervisor's `intensity`
 */
export function countCrash(
  { failures, tellFailures }: Child,
  maxRestarts: number,
  recentRestarts: number,
  fatalTell: FatalTell | undefined,
): CrashCount {
  // A long delay loses nothing, but giving up drops the queued tells. With a limit, any other call
  // therefore ends a series of crashes from queued tells.
  const hasLimit = maxRestarts < Infinity;
  if (fatalTell === undefined) {
    const series = hasLimit ? 0 : tellFailures;
    return {
      counters: { failures: failures + 1, tellFailures: series },
      exponent: failures + series,
      exceedsLimit: failures >= maxRestarts,
      isForgiven: false,
    };
  }
  const isStable = fatalTell.survivedCalls >= STABLE_CALLS;
  if (isStable || fatalTell.isGraceful || (hasLimit && fatalTell.survivedCalls > 0)) {
    // The recent restarts keep their delays, which hold the child below the `intensity`.
    const kept = isStable ? Math.min(failures, recentRestarts) : failures;
    const counters = { failures: kept, tellFailures: 0 };
    return { counters, exponent: 0, exceedsLimit: false, isForgiven: true };
  }
  return {
    counters: { failures, tellFailures: tellFailures + 1 },
    exponent: failures + tellFailures,
    // The series includes the crash that left the child its tells. That may have been a sibling's
    // crash, so the child's first one is never too many.
    exceedsLimit: tellFailures > 0 && tellFailures + 1 >= maxRestarts,
    isForgiven: false,
  };
}
