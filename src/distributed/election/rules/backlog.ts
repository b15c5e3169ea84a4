// Keeps a tracker in its role while it works through a backlog (see rows 35, 36 in
// docs/election.md). A successor would inherit the same load, and the announcements of all peers
// too. These rules never extend the lease.

import { isVoter, quorumOf } from "../config.ts";
import { type Draft, emit, sendHeartbeat } from "../draft.ts";
import { isServing, leaseUntil } from "../lease.ts";
import { heartbeat } from "../messages.ts";
import type { State } from "../state.ts";
import { NEVER, stallAllowance } from "../timers.ts";

/**
 * A backlog may keep a tracker without a lease for this many minimum election timeouts. A tracker
 * that needs longer is too slow for its role, and makes way for another peer.
 */
const MAX_TIMEOUTS_WITHOUT_LEASE = 8;
/** The same limit while a quorum lags. A successor would be as slow, and its election adds load. */
const MAX_TIMEOUTS_WITH_SLOW_QUORUM = 80;

/**
 * Returns until when the replies of a lagging quorum excuse the tracker, or `NEVER`. The tracker is
 * not part of that quorum, or one slow voter of three would keep a slow tracker in its role.
 */
function slowQuorumUntil({ settings, config, lagging, servedAt }: State): number {
  const quorum = quorumOf(settings, config);
  if (lagging.length < quorum) return NEVER;
  const times = lagging.filter(({ peer }) => isVoter(config, peer)).map((each) => each.reportedAt);
  const reportedAt = times.sort((a, b) => b - a)[quorum - 1] ?? NEVER;
  return Math.min(
    reportedAt + MAX_TIMEOUTS_WITHOUT_LEASE * settings.timeoutMin,
    servedAt + MAX_TIMEOUTS_WITH_SLOW_QUORUM * settings.timeoutMin,
  );
}

function mayCatchUp(state: State, now: number): boolean {
  const limit = MAX_TIMEOUTS_WITHOUT_LEASE * state.settings.timeoutMin;
  return isServing(state, now) || now < state.servedAt + limit || now < slowQuorumUntil(state);
}

/**
 * Returns until when lag explains that the tracker has no lease. If the tracker lags, the
 * acknowledgements may be waiting unread. If voters lag, the heartbeats may be.
 */
export function excusedUntil(state: State): number {
  const voters = state.lagging.filter(({ peer }) => isVoter(state.config, peer));
  const lag = state.lag + Math.max(0, ...voters.map(({ lag }) => lag));
  return Math.max(leaseUntil(state) + stallAllowance(state.settings, lag), slowQuorumUntil(state));
}

/** Returns whether the tracker may keep its role without a lease. */
export function isExcusedByLag(state: State, now: number): boolean {
  return now < excusedUntil(state) && mayCatchUp(state, now);
}

/** Returns when the tracker's timer last started a heartbeat round. */
export function lastRoundAt({ sent }: State): number {
  return sent.at(-1) ?? NEVER;
}

/**
 * Returns whether the peer is a tracker that must repeat its heartbeat. That is the case halfway
 * between the time when the next heartbeat is due and the time when the followers give up.
 */
export function isHeartbeatOverdue(state: State, now: number): boolean {
  const { role, repeatedAt, settings: { heartbeat, timeoutMin } } = state;
  const silence = now - Math.max(lastRoundAt(state), repeatedAt);
  return role === "tracker" && silence >= (heartbeat + timeoutMin) / 2 && mayCatchUp(state, now);
}

/**
 * Repeats the last heartbeat while the timer waits behind other messages. The copy asks for no
 * reply, because replies would lengthen the backlog. It acts like a duplicate whose reply is lost.
 */
export function onBusy(draft: Draft): void {
  const { s, now } = draft;
  if (!isHeartbeatOverdue(s, now)) return;
  s.repeatedAt = now;
  emit(draft, { kind: "backlog", epoch: s.epoch, ms: now - lastRoundAt(s) });
  sendHeartbeat(draft, { ...heartbeat(s), needsNoReply: true });
}
