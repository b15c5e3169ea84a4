// Keeps a tracker in its role while it works through a backlog, because a successor would inherit
// the same load, and the announcements of all peers too. These rules never extend the lease.

import { broadcastToAll, type Draft } from "../draft.ts";
import { leaseUntil } from "../lease.ts";
import { heartbeat } from "../messages.ts";
import type { State } from "../state.ts";
import { lagAllowance, NEVER } from "../timers.ts";

/**
 * A backlog may keep a tracker without a lease for this many minimum election timeouts. A tracker
 * that needs longer is too slow for its role, and makes way for another peer.
 */
const MAX_TIMEOUTS_WITHOUT_LEASE = 8;

function mayCatchUp({ servedUntil, settings }: State, now: number): boolean {
  return now < servedUntil + MAX_TIMEOUTS_WITHOUT_LEASE * settings.timeoutMin;
}

/**
 * Returns whether the tracker's own lag explains why it has no lease. The acknowledgements may be
 * waiting unread, or the heartbeats have left late.
 */
export function isExcusedByLag(state: State, now: number): boolean {
  const heardUntil = Math.max(leaseUntil(state), state.servedUntil);
  return now < heardUntil + lagAllowance(state.settings, state.lag) && mayCatchUp(state, now);
}

/** Returns whether the heartbeat timer is so late that the followers will soon give up. */
export function isHeartbeatOverdue(state: State, now: number): boolean {
  const { role, sent, repeatedAt, settings } = state;
  const sentAt = Math.max(sent.at(-1) ?? NEVER, repeatedAt);
  return role === "tracker" && now >= sentAt + (settings.heartbeat + settings.timeoutMin) / 2 &&
    mayCatchUp(state, now);
}

/**
 * Repeats the last heartbeat while the timer waits behind other messages. The copy asks for no
 * reply, because replies would lengthen the backlog. It acts like a duplicate whose reply is lost.
 */
export function onBusy(draft: Draft): void {
  const { s, now } = draft;
  if (!isHeartbeatOverdue(s, now)) return;
  s.repeatedAt = now;
  broadcastToAll(draft, { ...heartbeat(s), needsNoReply: true });
}
