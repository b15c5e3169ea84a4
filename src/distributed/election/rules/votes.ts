// Grants or denies vote requests.

import { compareConfig, hasQuorum, isVoter, type PeerId, precedes } from "../config.ts";
import { inLease, isPromised } from "../lease.ts";
import { voteReply } from "../messages.ts";
import { adoptEpoch, followerDeadline } from "./roles.ts";
import type { State } from "../state.ts";
import { type Draft, emit, persist, send, sendDurable, setDeadline } from "../draft.ts";
import type { DenyReason, PreVote, Vote } from "../wire.ts";

/** `regrant` repeats an earlier vote. `cede` transfers a candidate's own vote to the requester. */
type VoteDecision = "regrant" | "grant" | "cede" | DenyReason;

/** Returns why a vote or pre-vote must be denied whatever its epoch. */
export function findEligibilityDenial(
  state: State,
  from: PeerId,
  { configEpoch, configVersion }: Vote | PreVote,
): DenyReason | undefined {
  if (state.role === "learner") return "learner";
  if (!isVoter(state.config, from)) return "not_a_voter";
  return compareConfig(configEpoch, configVersion, state.config) < 0 ? "old_config" : undefined;
}

/** The checks that come before the peer adopts the epoch of a vote request. */
function findEarlyDenial(
  state: State,
  from: PeerId,
  message: Vote,
  now: number,
): DenyReason | undefined {
  const refused = findEligibilityDenial(state, from, message);
  if (refused !== undefined) return refused;
  if (message.epoch < state.epoch) return "stale_epoch";
  if (message.epoch > state.epoch && inLease(state, now)) return "lease";
  return undefined;
}

/**
 * Decides a vote request whose epoch equals `state.epoch` (see rows 12 to 15 in docs/internals/election.md).
 * A peer votes once per epoch (rule R3), except that a candidate may transfer its own vote (rule
 * R4).
 */
function decideVote(
  state: State,
  from: PeerId,
  message: Vote,
  now: number,
): VoteDecision {
  const { role, votedFor, tracker, settings } = state;
  if (role === "tracker") return "is_tracker";
  if (votedFor === from) return "regrant";
  if (votedFor === undefined) {
    if (tracker !== undefined) return "tracker_known";
    // Even in a new epoch, the peer must not vote within `timeoutMin` of the last heartbeat,
    // because the old tracker's lease may still hold.
    return isPromised(state, now) ? "lease" : "grant";
  }
  if (votedFor !== settings.peerId) return "voted";
  if (role !== "candidate") return "sealed";
  return mayCede(state, from, message) ? "cede" : "not_preferred";
}

/**
 * Returns whether the peer may transfer its own vote to `from`. The peer must still be a candidate
 * in this epoch without a quorum, and `from` must have priority by URI (see rule R4 in
 * docs/internals/election.md).
 */
function mayCede(state: State, from: PeerId, message: Vote): boolean {
  const { settings, role, votedFor, epoch } = state;
  return role === "candidate" && votedFor === settings.peerId && message.epoch === epoch &&
    !hasQuorum(state) && precedes(message.uri, from, settings.uri, settings.peerId);
}

/** See rows 9 to 15 in docs/internals/election.md. */
export function onVote(draft: Draft, from: PeerId, message: Vote): void {
  const { s, now } = draft;
  const refused = findEarlyDenial(s, from, message, now);
  if (refused !== undefined) return deny(draft, from, message, refused);
  const raised = message.epoch > s.epoch;
  if (raised) adoptEpoch(draft, message.epoch, "vote");
  const decision = decideVote(s, from, message, now);
  switch (decision) {
    case "regrant":
      return regrant(draft, from);
    case "cede":
      emit(draft, { kind: "cede", epoch: s.epoch, to: from });
      return grant(draft, from);
    case "grant":
      return grant(draft, from);
    default:
      if (raised) persist(draft);
      return deny(draft, from, message, decision);
  }
}

/**
 * Votes for `from`, and replies once the vote is on disk (see rows 13, 14 in docs/internals/election.md). The
 * peer first ends any candidacy of its own, so that a transferred vote cannot count twice (rule R4
 * and invariant I4).
 */
function grant(draft: Draft, from: PeerId): void {
  const { s } = draft;
  s.role = "follower";
  s.tally = [];
  s.votedFor = from;
  setDeadline(draft, followerDeadline(draft));
  const write = persist(draft, [{ to: from, message: voteReply(s, s.epoch) }]);
  s.voteWrite = write;
  s.votedAt = draft.now;
  emit(draft, { kind: "grant", epoch: s.epoch, candidate: from, write, again: false });
}

/**
 * Repeats a granted vote, because the first reply may have been lost (see row 12 in
 * docs/internals/election.md). Does nothing while the vote is being written, because the first reply is still
 * to be sent.
 */
function regrant(draft: Draft, from: PeerId): void {
  const { s } = draft;
  if (!sendDurable(draft, from, voteReply(s, s.epoch))) return;
  emit(draft, { kind: "grant", epoch: s.epoch, candidate: from, write: s.writes, again: true });
}

function deny(draft: Draft, from: PeerId, message: Vote, why: DenyReason): void {
  const { epoch } = message;
  emit(draft, { kind: "deny", request: "vote", epoch, candidate: from, why });
  send(draft, from, voteReply(draft.s, epoch, why));
}
