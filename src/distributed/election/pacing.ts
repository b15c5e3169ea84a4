// Spaces the heartbeats to a follower that reports lag, so that they do not pile up in its mailbox.
// The follower extends its election timeout by the same lag, so the longer gaps start no election.

import type { PeerId } from "./config.ts";
import type { DraftState } from "./draft.ts";
import type { HeartbeatReply } from "./wire.ts";

/** A follower whose last reply reported lag. */
export interface LaggingPeer {
  readonly peer: PeerId;
  readonly lag: number;
  /** The last heartbeat round that was sent to the peer. */
  readonly seq: number;
  /** When that round was sent, or `undefined` if the peer has acknowledged it. */
  readonly sentAt: number | undefined;
}

export function recordLag(s: DraftState, peer: PeerId, reply: HeartbeatReply, now: number): void {
  if (reply.lag === undefined && s.lagging.length === 0) return;
  const others = s.lagging.filter((each) => each.peer !== peer);
  const last = s.lagging.find((each) => each.peer === peer) ?? { seq: s.seq, sentAt: now };
  const sentAt = reply.seq >= last.seq ? undefined : last.sentAt;
  const { lag } = reply;
  s.lagging = lag === undefined ? others : [...others, { peer, lag, seq: last.seq, sentAt }];
}

/**
 * Returns the peers that miss the current round, and records that the other lagging peers get it. A
 * peer misses rounds while it owes a reply, for at most its lag, unless the lease depends on it.
 */
export function skipLaggingPeers(s: DraftState, now: number): readonly PeerId[] {
  const skipped: PeerId[] = [];
  s.lagging = s.lagging.map((each) => {
    const { peer, lag, sentAt } = each;
    const ack = s.acks[s.config.voters.indexOf(peer)];
    const holdsLease = ack !== undefined && ack >= s.ackBase;
    if (holdsLease || sentAt === undefined || now >= sentAt + lag) {
      return { peer, lag, seq: s.seq, sentAt: now };
    }
    skipped.push(peer);
    return each;
  });
  return skipped;
}
