// Decides how long a query waits for a tracker. All times are in milliseconds.

/** The longest time that this peer's own lag adds to the wait. */
const MAX_LAG_EXTENSION_MS = 10_000;
/** The time that a query has at least for a successor, even if its own time is used up. */
const SUCCESSOR_TIMEOUT_MS = 1_000;
/** The number of successors that get this additional time. */
const MAX_SUCCESSORS = 3;

/** An attempt that ended because its tracker exited, stepped down or was replaced. */
export interface FailedAttempt {
  readonly startedAt: number;
  readonly endedAt: number;
  /** Whether the peer replied that it is not the tracker. */
  readonly isRejected: boolean;
  /** Whether this peer follows another tracker by now. */
  readonly isReplaced: boolean;
}

/** What has happened to a query so far. */
export interface QueryHistory {
  readonly startedAt: number;
  /** When the query last saw this peer lag, or `-Infinity`. */
  readonly laggedAt: number;
  readonly failures: readonly FailedAttempt[];
}

/** Returns the time after which a query begins no further attempt. */
export function queryDeadline(
  { startedAt, laggedAt, failures }: QueryHistory,
  timeoutMs: number,
): number {
  // On an overloaded machine, an election is as slow as this peer.
  const lagEnd = Math.min(laggedAt, startedAt + MAX_LAG_EXTENSION_MS);
  // A tracker that holds the query until it steps down must not use up its successor's time.
  const releasedAt = failures.find(wasHeld)?.endedAt ?? -Infinity;
  const replacements = failures.filter(({ isReplaced }) => isReplaced).slice(0, MAX_SUCCESSORS);
  return Math.max(
    Math.max(startedAt, lagEnd, releasedAt) + timeoutMs,
    ...replacements.map(({ endedAt }) => endedAt + SUCCESSOR_TIMEOUT_MS),
  );
}

function wasHeld({ startedAt, endedAt, isRejected }: FailedAttempt): boolean {
  return isRejected && endedAt - startedAt > SUCCESSOR_TIMEOUT_MS;
}
