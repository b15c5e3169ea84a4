// Time in the lease model, which advances in ticks of the shortest election timeout.

import { FOREVER, NEVER, type State } from "../../../../distributed/election/mod.ts";

/**
 * The constant clock reading, in milliseconds. The model advances time by moving stored timestamps
 * back, so states that differ only in absolute time are equal.
 */
export const NOW = 1_000_000;

/**
 * The election timers of the lease model, in milliseconds.
 *
 * The model's clock advances in whole ticks, and events between two ticks occur in any order. Each
 * lease, grace period and follower's promise not to vote expires at the next tick. As a result, the
 * model misses one kind of run: one peer's promise has expired, while a later promise of another
 * peer still holds.
 */
export const TIMERS = { heartbeat: 25, timeoutMin: 100, timeoutMax: 100 };

/**
 * The model uses only two heartbeat sequence numbers. Heartbeats sent since the last clock tick
 * have this number, and all older heartbeats have the number 1.
 */
export const CURRENT_HEARTBEAT_SEQ = 2;

/** A constant random source. Randomness only affects delays, which this model ignores. */
export const fixedRandom = (): number => 0.5;

/**
 * The send times of the model's two heartbeat rounds. The old round has expired (`NEVER`), and the
 * current round was sent at `NOW`.
 */
const ROUNDS: readonly number[] = [NEVER, NOW];

/**
 * Normalizes timestamps, counters and random delays, and marks every write as durable, so that
 * equivalent states compare equal.
 *
 * @param all every peer, including learners, which also receive heartbeats
 */
export function normalizeLeaseState(state: State, all: readonly string[]): State {
  const { settings, lost, config, role } = state;
  const isTracker = role === "tracker";
  const isLearner = role === "learner";
  const write = lost ? 0 : 1;
  return {
    ...state,
    // Ignore the epoch and vote of a peer that lost its record. They exist only in memory, which a
    // crash can erase at any time.
    epoch: lost ? 0 : state.epoch,
    votedFor: lost ? undefined : state.votedFor,
    // Ignore which tracker a learner (a non-voting peer) follows. A learner only reacts to
    // heartbeats, so that field does not affect its behavior.
    tracker: isLearner ? undefined : state.tracker,
    trackerUri: isLearner ? "" : state.trackerUri,
    // Treat a pre-candidate as a follower, because the model always grants pre-votes. See
    // `LeasedPeers`.
    role: role === "precandidate" ? "follower" : role,
    incarnation: Math.min(state.incarnation, 1),
    writes: write,
    durable: write,
    failed: 0,
    epochWrite: write,
    voteWrite: write,
    votedAt: NOW,
    slowest: 0,
    configWrite: write,
    tally: role === "candidate" ? state.tally.toSorted() : [],
    fails: 0,
    deferrals: 0,
    lastHeard: !lost && state.lastHeard + settings.timeoutMin > NOW ? NOW : NEVER,
    deadline: NOW,
    armed: NOW,
    generation: 0,
    lag: 0,
    reach: FOREVER,
    unansweredSeq: 0,
    seq: isTracker ? CURRENT_HEARTBEAT_SEQ : 0,
    sent: isTracker ? ROUNDS : [],
    acks: isTracker ? state.acks.map((at) => unexpiredAck(state, at)) : [],
    ackBase: isTracker ? unexpiredAck(state, state.ackBase) : NEVER,
    changeSince: NOW,
    newcomerAck: isTracker && state.change !== undefined
      ? unexpiredAck(state, state.newcomerAck)
      : NEVER,
    missing: [],
    graceUntil: isTracker && state.graceUntil > NOW ? NOW + settings.lease : NEVER,
    countedSince: isTracker ? NOW : NEVER,
    // A tracker may work through a backlog forever, and repeat a heartbeat at any time. That allows
    // more runs than are possible. See `withLateTimer`.
    servedAt: isTracker ? NOW : NEVER,
    repeatedAt: NEVER,
    holders: isTracker ? state.holders.toSorted() : [],
    learners: all.filter((peer) => peer !== settings.peerId && !config.voters.includes(peer)),
  };
}

/** Returns the acknowledgement time `at` if it still supports a lease, and `NEVER` otherwise. */
function unexpiredAck({ settings }: State, at: number): number {
  return at === FOREVER || at + settings.lease > NOW ? at : NEVER;
}

/**
 * Returns the state of a tracker whose timer has waited behind a backlog since the previous tick.
 * The tracker lags, it has sent only the old heartbeat round, and a lease that it has lost began
 * with that round. Normalization removes these differences again.
 */
export function withLateTimer(state: State): State {
  const lag = state.settings.timeoutMin;
  const sentAt = NOW - lag;
  return {
    ...state,
    lag,
    seq: CURRENT_HEARTBEAT_SEQ - 1,
    sent: [sentAt],
    ackBase: Math.max(state.ackBase, sentAt),
  };
}

/** After one tick without events, leases expire and followers forget the tracker. */
export function afterTick(state: State): State {
  const leads = state.role === "tracker";
  return {
    ...state,
    tracker: leads ? state.tracker : undefined,
    trackerUri: leads ? state.trackerUri : "",
    lastHeard: NEVER,
    acks: state.acks.map(() => NEVER),
    newcomerAck: NEVER,
    ackBase: state.ackBase === FOREVER ? FOREVER : NEVER,
    graceUntil: NEVER,
  };
}
