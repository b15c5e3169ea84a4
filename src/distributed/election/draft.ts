// The mutable working copy of the state during one election step, and helpers that add effects.

import type { PeerId } from "./config.ts";
import type { Effect, Event } from "./events.ts";
import { addRound } from "./lease.ts";
import { heartbeat } from "./messages.ts";
import { peerOf } from "./names.ts";
import { paceHeartbeat, withSlowPeers } from "./pacing.ts";
import type { DurableRecord } from "./record.ts";
import { isWriting, type State } from "./state.ts";
import { FOREVER, type Rnd } from "./timers.ts";
import type { TraceEvent } from "./trace.ts";
import type { Heartbeat, Message, Outgoing } from "./wire.ts";

/**
 * A mutable copy of the state, private to the current step. Its arrays are shared with the previous
 * state, so replace them instead of modifying them.
 */
export type DraftState = { -readonly [K in keyof State]: State[K] };

/**
 * Returns a shallow copy of `state`. The fields are listed because that is over ten times faster
 * than a spread, and this copy dominates the cost of a step.
 */
function copyState(state: State): DraftState {
  return {
    settings: state.settings,
    phase: state.phase,
    role: state.role,
    epoch: state.epoch,
    votedFor: state.votedFor,
    config: state.config,
    incarnation: state.incarnation,
    lost: state.lost,
    writes: state.writes,
    durable: state.durable,
    failed: state.failed,
    epochWrite: state.epochWrite,
    voteWrite: state.voteWrite,
    votedAt: state.votedAt,
    slowest: state.slowest,
    configWrite: state.configWrite,
    tracker: state.tracker,
    trackerUri: state.trackerUri,
    tally: state.tally,
    fails: state.fails,
    deferrals: state.deferrals,
    lastHeard: state.lastHeard,
    deadline: state.deadline,
    armed: state.armed,
    generation: state.generation,
    lag: state.lag,
    reach: state.reach,
    unansweredSeq: state.unansweredSeq,
    seq: state.seq,
    sent: state.sent,
    acks: state.acks,
    ackBase: state.ackBase,
    graceUntil: state.graceUntil,
    countedSince: state.countedSince,
    servedAt: state.servedAt,
    repeatedAt: state.repeatedAt,
    holders: state.holders,
    change: state.change,
    changeSince: state.changeSince,
    newcomerAck: state.newcomerAck,
    missing: state.missing,
    learners: state.learners,
    lagging: state.lagging,
  };
}

/** The new state `s`, the inputs and the effects so far, while one event is being handled. */
export interface Draft {
  readonly s: DraftState;
  readonly now: number;
  readonly rnd: Rnd;
  readonly effects: Effect[];
}

export function emit(draft: Draft, event: TraceEvent): void {
  draft.effects.push({ kind: "emit", event });
}

/**
 * Sends `message` without waiting for the disk. If the message grants a vote or acknowledges a
 * heartbeat, the vote or epoch must already be on disk.
 */
export function send(draft: Draft, to: PeerId, message: Message): void {
  draft.effects.push({ kind: "send", to, message });
}

export function broadcast(draft: Draft, message: Message): void {
  const { settings, config } = draft.s;
  for (const voter of config.voters) if (voter !== settings.peerId) send(draft, voter, message);
}

export function broadcastToAll(draft: Draft, message: Message): void {
  broadcast(draft, message);
  for (const learner of draft.s.learners) send(draft, learner, message);
}

/** Also schedules the next round (see row 23 in docs/internals/election.md). */
export function sendHeartbeatRound(draft: Draft): void {
  const { s, now } = draft;
  s.seq++;
  s.sent = addRound(s.sent, s.settings, now);
  setDeadline(draft, now + s.settings.heartbeat);
  sendHeartbeat(draft, heartbeat(s));
}

/** Sends a heartbeat to all voters and learners, except for lagging peers that must catch up. */
export function sendHeartbeat(draft: Draft, plain: Heartbeat): void {
  const { s, now } = draft;
  const message = withSlowPeers(s, plain);
  // A learner is listed under its peer ID, but replies under its voter ID.
  const skipped = paceHeartbeat(s, now).map(peerOf);
  for (const peer of [...s.config.voters, ...s.learners]) {
    const isSkipped = skipped.length > 0 && skipped.includes(peerOf(peer));
    if (peer !== s.settings.peerId && !isSkipped) send(draft, peer, message);
  }
}

/**
 * Requests a write of the vote record, and returns the write's sequence number. The messages in
 * `then` are sent only after the record is on disk (see rule R2 in docs/internals/election.md).
 */
export function persist(draft: Draft, then: readonly Outgoing[] = []): number {
  const { s } = draft;
  const write = ++s.writes;
  draft.effects.push({ kind: "persist", write, record: toDurableRecord(s), then });
  emit(draft, { kind: "persist", write, epoch: s.epoch, votedFor: s.votedFor });
  return write;
}

/**
 * Sends `message` only after the peer's vote record is safely on disk. If the last write failed,
 * writes the record again first. If a write is still in progress, sends nothing and returns false;
 * the caller must then retry later.
 */
export function sendDurable(draft: Draft, to: PeerId, message: Message): boolean {
  if (isWriting(draft.s)) return false;
  if (draft.s.durable >= draft.s.writes) send(draft, to, message);
  else persist(draft, [{ to, message }]);
  return true;
}

/**
 * Sets the time of the peer's next action: its election timeout or, for a tracker, its next
 * heartbeat. The underlying timer is reset only if it would otherwise fire after `at`.
 */
export function setDeadline(draft: Draft, at: number): void {
  draft.s.deadline = at;
  armTimerBy(draft, at);
}

/** Ensures that the peer's election timer fires no later than `at`. */
export function armTimerBy(draft: Draft, at: number): void {
  if (at < draft.s.armed) armTimer(draft, at);
}

/** Replaces the previous timer. */
export function armTimer(draft: Draft, at: number): void {
  const { s } = draft;
  s.armed = at;
  s.generation++;
  draft.effects.push({ kind: "timer", at, generation: s.generation });
}

function toDurableRecord({ epoch, votedFor, config, incarnation }: DraftState): DurableRecord {
  return { epoch, votedFor, config, incarnation };
}

/** The result of one step of the election state machine. */
export interface Step {
  /** The new state. It is the same object as the input if nothing changed. */
  readonly state: State;
  /** The side effects, such as messages and disk writes, that the caller must perform, in order. */
  readonly effects: readonly Effect[];
}

/**
 * The transition function of the election state machine. It is pure and does not modify `state`.
 */
export type StepFunction = (state: State, event: Event, now: number, rnd: Rnd) => Step;

const NO_EFFECTS: readonly Effect[] = Object.freeze([]);

/** Applies `handle` to a copy of `state`. Returns `state` itself if the event is ignored. */
export function runStep(
  handle: (draft: Draft, event: Event) => void,
  state: State,
  event: Event,
  now: number,
  rnd: Rnd,
): Step {
  if (!shouldHandle(state, event)) return { state, effects: NO_EFFECTS };
  const draft: Draft = { s: copyState(state), now, rnd, effects: [] };
  handle(draft, event);
  return { state: draft.s, effects: draft.effects };
}

/** Replaced timers, and results of disk writes from before a restart, would corrupt the state. */
function shouldHandle(state: State, event: Event): boolean {
  if (event.kind === "boot") return state.phase === "new";
  if (state.phase !== "up") return false;
  switch (event.kind) {
    case "timer":
      return event.generation === state.generation;
    case "persisted":
    case "persist_failed":
      return event.incarnation === state.incarnation && event.write <= state.writes;
    case "message":
      return event.from !== state.settings.peerId;
    default:
      return true;
  }
}

/** The peer ignores all further events. */
export function halt(draft: Draft): void {
  const { s } = draft;
  s.phase = "stopped";
  s.generation++;
  s.armed = FOREVER;
  s.deadline = FOREVER;
  emit(draft, { kind: "stop" });
}

export function setLearners({ s }: Draft, peers: readonly PeerId[]): void {
  const { config, settings } = s;
  s.learners = peers.filter((peer) => peer !== settings.peerId && !config.voters.includes(peer));
}
