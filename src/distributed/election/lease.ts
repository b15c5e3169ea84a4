// Computes the tracker's lease: the period in which it may serve requests. The lease is safe
// because a follower that acknowledges a heartbeat promises not to vote for another peer for a
// while.

import { type Config, type PeerId, quorumOf } from "./config.ts";
import type { Settings } from "./options.ts";
import type { State } from "./state.ts";
import { FOREVER, lagAllowance, NEVER } from "./timers.ts";

/** A reply to an older round is ignored, which is safe. */
const MAX_HEARTBEAT_ROUNDS = 1_024;

/**
 * Returns the time at which the tracker's lease expires, in milliseconds on its own clock. The
 * lease starts when the tracker sent the newest heartbeat that a quorum has acknowledged, and lasts
 * for `settings.lease`.
 *
 * Returns {@linkcode NEVER} if the peer is not the tracker, or if no quorum has acknowledged a
 * heartbeat. Returns {@linkcode FOREVER} if the quorum is 1.
 */
export function leaseUntil(state: State): number {
  if (state.phase !== "up" || state.role !== "tracker" || state.ackBase === NEVER) return NEVER;
  return state.ackBase === FOREVER ? FOREVER : state.ackBase + state.settings.lease;
}

/**
 * Returns whether this peer is the tracker and holds its lease at `now`. Call this before serving
 * each request. A timer for the lease's expiry would not be enough, because a blocked event loop
 * delays timers.
 */
export function isServing(state: State, now: number): boolean {
  return now < leaseUntil(state);
}

/**
 * Returns whether the peer must still refuse to vote for a new tracker. This promise lasts for
 * `timeoutMin` after the last heartbeat or after a restart.
 */
export function isPromised({ lastHeard, settings }: State, now: number): boolean {
  return now < lastHeard + settings.timeoutMin;
}

/**
 * Returns the time at which a follower starts to suspect that its tracker has failed: `timeoutMin`
 * after the last heartbeat, plus an allowance for event loop lag. Returns {@linkcode FOREVER} if
 * the peer follows no tracker or the `successor` option is off.
 */
export function suspectsTrackerAt({ settings, role, tracker, lastHeard, lag }: State): number {
  if (!settings.successor || role !== "follower" || tracker === undefined) return FOREVER;
  return lastHeard + settings.timeoutMin + lagAllowance(settings, lag);
}

/**
 * Returns whether the current tracker's lease may still be valid, as far as this peer knows. While
 * it may be, the peer denies vote requests for a higher epoch and stays in its own epoch. Raft
 * calls this leader stickiness (see row 9 in docs/internals/election.md).
 */
export function inLease(state: State, now: number): boolean {
  return state.role === "tracker" ? isServing(state, now) : isPromised(state, now);
}

/** The tracker's record of sent heartbeats and their acknowledgements. */
type Acks = Pick<State, "sent" | "acks" | "ackBase">;

/** The state of a tracker that has received no heartbeat replies. */
export function noAcks(settings: Settings, config: Config): Acks {
  const others = quorumOf(settings, config) - 1;
  return {
    sent: [],
    acks: config.voters.map(() => NEVER),
    ackBase: others === 0 ? FOREVER : NEVER,
  };
}

/** Voters that remain in the new voter set `config` keep their acknowledgements. */
export function acksFor(state: State, config: Config): Pick<State, "acks" | "ackBase"> {
  const { settings } = state;
  const acks = config.voters.map((voter) =>
    state.acks[state.config.voters.indexOf(voter)] ?? NEVER
  );
  const others = quorumOf(settings, config) - 1;
  if (others === 0) return { acks, ackBase: FOREVER };
  const newestFirst = acks.toSorted((a, b) => b - a);
  return { acks, ackBase: newestFirst[others - 1] ?? NEVER };
}

/** Appends the send time `now`, and drops the rounds that are too old to extend the lease. */
export function addRound(
  sent: readonly number[],
  settings: Settings,
  now: number,
): readonly number[] {
  const kept = Math.min(Math.ceil(settings.lease / settings.heartbeat) + 1, MAX_HEARTBEAT_ROUNDS);
  const rounds = sent.length < kept ? sent.slice() : sent.slice(sent.length - kept + 1);
  rounds.push(now);
  return rounds;
}

/** Returns when the tracker last started a heartbeat round. */
export function lastRoundAt({ sent }: State): number {
  return sent.at(-1) ?? NEVER;
}

/** Returns the send time of heartbeat round `seq`, or {@linkcode NEVER} if the round is unknown. */
export function sentAt(state: State, seq: number): number {
  return state.sent[state.sent.length - 1 - (state.seq - seq)] ?? NEVER;
}

/**
 * Returns the acknowledgement state after `from` has acknowledged heartbeat round `seq` (see row 22
 * in docs/internals/election.md). An outdated reply or a reply from a non-voter changes nothing.
 */
export function addAck(state: State, from: PeerId, seq: number): Acks {
  const { acks, ackBase, sent } = state;
  const voter = state.config.voters.indexOf(from);
  const before = acks[voter];
  const at = sentAt(state, seq);
  if (before === undefined || at <= before) return { sent, acks, ackBase };
  const after = acks.slice();
  after[voter] = at;
  return {
    sent,
    acks: after,
    ackBase: advanceAckBase(ackBase, before, at, after, othersNeeded(state)),
  };
}

/** Returns how many other voters must acknowledge a heartbeat to form a quorum with the tracker. */
function othersNeeded({ settings, config }: State): number {
  return quorumOf(settings, config) - 1;
}

/**
 * Returns the start time of the lease: the send time of the newest heartbeat that a quorum has
 * acknowledged. To avoid sorting, this function updates the previous result. Call it after one
 * entry of `acks` has changed.
 *
 * @param leaseStart the previous start time of the lease
 * @param oldAck the old value of the changed entry
 * @param newAck the new value of the changed entry
 * @param acks for each voter, the send time of the last heartbeat that the voter acknowledged
 * @param needed how many voters besides the tracker must acknowledge a heartbeat
 */
function advanceAckBase(
  leaseStart: number,
  oldAck: number,
  newAck: number,
  acks: readonly number[],
  needed: number,
): number {
  if (newAck <= leaseStart || oldAck > leaseStart) return leaseStart;
  let newer = 0;
  let oldest = FOREVER;
  for (const ack of acks) {
    if (ack <= leaseStart) continue;
    newer++;
    if (ack < oldest) oldest = ack;
  }
  return newer >= needed ? oldest : leaseStart;
}
