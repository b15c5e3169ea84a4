// Decides when a tracker without a lease steps down (see "When a tracker steps down" in
// docs/internals/election.md). These rules never extend the lease.

import { isVoter, quorumOf } from "../config.ts";
import type { Draft } from "../draft.ts";
import { lastRoundAt, leaseUntil } from "../lease.ts";
import type { State } from "../state.ts";
import { NEVER, stallAllowance } from "../timers.ts";

/**
 * Lag may keep a tracker without a lease for this many minimum election timeouts. A tracker that
 * needs longer is too slow for its role, and makes way for another peer.
 */
const MAX_TIMEOUTS_WITHOUT_LEASE = 8;
/** The same limit while a quorum lags. A successor would be as slow, and its election adds load. */
const MAX_TIMEOUTS_WITH_SLOW_QUORUM = 80;

/** Returns the time from which the tracker steps down instead of sending its next heartbeat. */
export function stepDownAt(state: State): number {
  const lag = backlogLag(state) + quorumLag(state);
  const explainedUntil = leaseUntil(state) + stallAllowance(state.settings, lag);
  return Math.max(
    state.graceUntil,
    Math.min(explainedUntil, catchUpLimit(state)),
    slowQuorumUntil(state),
  );
}

/** Returns the time from which the tracker has lacked a lease for too long. */
export function catchUpLimit(state: State): number {
  const limit = state.servedAt + MAX_TIMEOUTS_WITHOUT_LEASE * state.settings.timeoutMin;
  return Math.max(leaseUntil(state), limit, slowQuorumUntil(state));
}

/**
 * Returns whether a tracker that has just stalled or slept gets time to collect acknowledgements.
 * The interruption itself does not count against the tracker, but interruptions that recur do.
 */
export function deservesGrace(state: State): boolean {
  return lastRoundAt(state) < catchUpLimit(state);
}

/** Gives a new tracker, or one that has discarded its lease, the time for a first round. */
export function startGrace({ s, now }: Draft, lag: number): void {
  s.graceUntil = now + s.settings.lease + stallAllowance(s.settings, lag);
  s.countedSince = now;
}

/**
 * Returns the tracker's own lag if it has a backlog, in which acknowledgements may wait unread. A
 * tracker that lags without one is too slow for the acknowledgements alone.
 */
function backlogLag({ lag, repeatedAt, ackBase }: State): number {
  return repeatedAt > ackBase ? lag : 0;
}

/** Returns the lag of the fastest voters that backed the last lease and suffice to renew it. */
function quorumLag({ settings, config, lagging, acks, ackBase }: State): number {
  if (lagging.length === 0) return 0;
  const lags = config.voters
    .filter((_, index) => acks[index]! >= ackBase)
    .map((voter) => lagging.find(({ peer }) => peer === voter)?.lag ?? 0);
  const othersNeeded = quorumOf(settings, config) - 1;
  return lags.sort((a, b) => a - b)[othersNeeded - 1] ?? 0;
}

/**
 * Returns until when the replies of a slow quorum excuse the tracker, or `NEVER`. The tracker is
 * not part of that quorum, or one slow voter of three would keep a slow tracker in its role. A reply
 * counts only if its sender or the tracker lags by a whole lease, because less lag cannot explain a
 * lasting lack of one.
 */
function slowQuorumUntil({ settings, config, lagging, servedAt, lag: ownLag }: State): number {
  const quorum = quorumOf(settings, config);
  if (lagging.length < quorum) return NEVER;
  const times = lagging
    .filter(({ peer, lag }) => Math.max(lag, ownLag) >= settings.lease && isVoter(config, peer))
    .map((each) => each.reportedAt);
  const reportedAt = times.sort((a, b) => b - a)[quorum - 1] ?? NEVER;
  return Math.min(
    reportedAt + MAX_TIMEOUTS_WITHOUT_LEASE * settings.timeoutMin,
    servedAt + MAX_TIMEOUTS_WITH_SLOW_QUORUM * settings.timeoutMin,
  );
}
