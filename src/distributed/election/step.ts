// The election's step function, which dispatches each event to its handler.

import { onBusy } from "./rules/backlog.ts";
import { onBoot } from "./rules/boot.ts";
import { countOwnVote, onVoteReply } from "./rules/candidate.ts";
import {
  armTimer,
  type Draft,
  emit,
  halt,
  persist,
  runStep,
  setLearners,
  type Step,
  type StepFunction,
} from "./draft.ts";
import type { Event } from "./events.ts";
import {
  onCampaign,
  onElectionTimeout,
  onHeartbeat,
  onLag,
  onLearnerTimeout,
  onPeerDown,
  onReach,
  onResign,
  sendDeferredAck,
} from "./rules/follower.ts";
import type { PeerId } from "./config.ts";
import { onOtherGeneration, startGeneration } from "./rules/generations.ts";
import { suspectsTrackerAt } from "./lease.ts";
import {
  onConfigMessage,
  onForce,
  onReconfigure,
  reconcileConfig,
  recordOwnStoredConfig,
} from "./rules/membership.ts";
import type { Protocol } from "./options.ts";
import { endPacing } from "./pacing.ts";
import { onPreVote, onPreVoteReply } from "./rules/prevote.ts";
import { adoptEpoch } from "./rules/roles.ts";
import { unsafeVotingStep } from "./unsafe_voting.ts";
import { recordOwnVoteDuration } from "./rules/slow_votes.ts";
import type { State } from "./state.ts";
import { suspectTracker } from "./rules/succession.ts";
import { FOREVER, type Rnd } from "./timers.ts";
import {
  onHeartbeatReply,
  onHeartbeatTick,
  onRegistryEpoch,
  onSlept,
  resign,
} from "./rules/tracker.ts";
import { onVote } from "./rules/votes.ts";
import type { Common, Message } from "./wire.ts";

/**
 * Applies `event` to one peer's state. Returns the new state and the effects that the host must
 * perform. The function is pure and does not modify `state`.
 *
 * @param now the time on the peer's monotonic clock, in milliseconds
 * @param rnd the peer's own random number generator, with results in [0, 1)
 *
 * @example
 * ```ts
 * const { state: next, effects } = step(state, { kind: "timer", generation: 3 }, clock.now(), random.next);
 * ```
 */
export function step(state: State, event: Event, now: number, rnd: Rnd): Step {
  return runStep(handle, state, event, now, rnd);
}

function handle(draft: Draft, event: Event): void {
  switch (event.kind) {
    case "boot":
      return onBoot(draft, event.disk);
    case "timer":
      return onTimer(draft);
    case "message":
      return onMessage(draft, event.from, event.message);
    case "persisted":
      return onPersisted(draft, event.write);
    case "persist_failed":
      draft.s.failed = Math.max(draft.s.failed, event.write);
      return emit(draft, { kind: "persist_failed", write: event.write, why: event.why });
    case "peer_down":
      return onPeerDown(draft, event.peer);
    case "peer_changed":
      return endPacing(draft.s, event.peer);
    case "registry_epoch":
      return onRegistryEpoch(draft, event.epoch);
    case "learners":
      return setLearners(draft, event.peers);
    case "reach":
      return onReach(draft, event.voters);
    case "reconfigure":
      return onReconfigure(draft, event.change);
    case "force": {
      const { epoch, voters, generation } = event;
      if (generation === undefined) return onForce(draft, epoch, voters);
      return startGeneration(draft, { epoch, version: 1, voters, generation });
    }
    case "lag":
      return onLag(draft, event.ms);
    case "busy":
      return onBusy(draft);
    case "slept":
      return onSlept(draft, event.ms);
    case "campaign":
      return draft.s.role === "tracker" ? resign(draft) : onCampaign(draft);
    case "resign":
      return resign(draft);
    case "stop":
      return onStop(draft);
  }
}

function onMessage(draft: Draft, from: PeerId, message: Message): void {
  if (message.generation !== draft.s.config.generation) {
    return onOtherGeneration(draft, from, message);
  }
  if (message.kind === "CONFIG") return onConfigMessage(draft, message);
  reconcileConfig(draft, from, message);
  switch (message.kind) {
    case "PREVOTE":
      return onPreVote(draft, from, message);
    case "VOTE":
      return onVote(draft, from, message);
    case "HB":
      return onHeartbeat(draft, from, message);
    case "RESIGN":
      return onResign(draft, from, message);
  }
  if (message.myEpoch > draft.s.epoch) return onHigherEpoch(draft, message.myEpoch);
  if (!countsForVoter(message)) return;
  switch (message.kind) {
    case "PREVOTE_R":
      return onPreVoteReply(draft, from, message);
    case "VOTE_R":
      return onVoteReply(draft, from, message);
    case "HB_R":
      return onHeartbeatReply(draft, from, message);
  }
}

/**
 * Adopts and persists the higher epoch that a reply revealed (see row 17 in docs/internals/election.md). A
 * learner ignores such replies, and takes its epoch from the tracker.
 */
function onHigherEpoch(draft: Draft, epoch: number): void {
  if (draft.s.role === "learner") return;
  adoptEpoch(draft, epoch, "reply");
  persist(draft);
}

/** The timer may fire early, because the deadline can be postponed without resetting the timer. */
function onTimer(draft: Draft): void {
  const { s, now } = draft;
  s.armed = FOREVER;
  if (now < s.deadline) return onEarlyTimer(draft);
  switch (s.role) {
    case "tracker":
      return onHeartbeatTick(draft);
    case "learner":
      return onLearnerTimeout(draft);
    default:
      return onElectionTimeout(draft);
  }
}

/**
 * Handles a timer that fires before the election timeout or the next heartbeat is due. If the peer
 * is a follower and its tracker has been silent for too long, the peer sends a pre-vote to the
 * tracker's designated successor. Otherwise, the timer is set again.
 */
function onEarlyTimer(draft: Draft): void {
  const { s, now } = draft;
  const due = Math.min(suspectsTrackerAt(s), s.deadline);
  if (now < due) armTimer(draft, due);
  else suspectTracker(draft);
}

/**
 * Handles a finished write. Resumes the actions that waited for the disk: counting the peer's own
 * vote (see row 8 in docs/internals/election.md), counting its stored voter set, and acknowledging a
 * heartbeat.
 */
function onPersisted(draft: Draft, write: number): void {
  const { s } = draft;
  if (s.durable < s.voteWrite && write >= s.voteWrite) recordOwnVoteDuration(draft);
  s.durable = Math.max(s.durable, write);
  emit(draft, { kind: "persisted", write });
  countOwnVote(draft);
  recordOwnStoredConfig(draft);
  sendDeferredAck(draft);
}

/** A tracker resigns first (see row 25 in docs/internals/election.md). */
function onStop(draft: Draft): void {
  resign(draft);
  halt(draft);
}

const STEPS: Readonly<Record<Protocol, StepFunction>> = {
  troupe: step,
  "unsafe-voting": unsafeVotingStep,
  "seed-literal": unsafeVotingStep,
};

/** Returns the step function that implements `protocol`. */
export function stepOf(protocol: Protocol): StepFunction {
  return STEPS[protocol];
}

/**
 * Returns whether the sender's votes and acknowledgements count towards a quorum. A peer that has
 * lost its vote record sends incarnation 0, and does not count until it is admitted under a new
 * voter ID. The epochs and voter sets that it reports are still used.
 */
export function countsForVoter({ incarnation }: Pick<Common, "incarnation">): boolean {
  return incarnation > 0;
}
