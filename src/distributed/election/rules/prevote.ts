// The pre-vote phase: a peer checks that it could win an election before it raises the epoch.

import { startCandidacy } from "./candidate.ts";
import { addGrant, compareConfig, hasQuorum, isVoter, type PeerId, precedes } from "../config.ts";
import { inLease, isPromised, suspectsTrackerAt } from "../lease.ts";
import { preVote, preVoteReply } from "../messages.ts";
import { forgetTracker } from "./roles.ts";
import { awaitsDisk } from "./slow_votes.ts";
import type { State } from "../state.ts";
import { roundDelay } from "../timers.ts";
import type { ForgetReason } from "../trace.ts";
import { broadcast, type Draft, emit, send, setDeadline } from "../draft.ts";
import { findEligibilityDenial } from "./votes.ts";
import type { DenyReason, PreVote, PreVoteReply } from "../wire.ts";

/**
 * How many times a peer may abandon its own pre-vote round in favour of a rival. After that, the
 * peer stops giving way, because it may be the only peer that can win.
 */
const MAX_DEFERRALS = 2;

/**
 * Becomes a pre-candidate and asks all voters whether they would vote for this peer (see row 3 in
 * docs/internals/election.md). The epoch does not change, and nothing is written to disk.
 */
export function startPreVote(draft: Draft, why: ForgetReason): void {
  const { s, now, rnd } = draft;
  forgetTracker(draft, why);
  becomePreCandidate(draft);
  setDeadline(draft, now + roundDelay(s, rnd));
  broadcast(draft, preVote(s, s.epoch + 1));
  campaignIfPreVoteWon(draft);
}

/**
 * Becomes a pre-candidate without requesting pre-votes. The tracker's designated successor does
 * this, because the other voters send it their pre-votes without being asked. `grants` lists the
 * voters whose pre-votes have already arrived.
 */
export function awaitPreVotes(draft: Draft, grants: readonly PeerId[] = []): void {
  becomePreCandidate(draft, grants);
  campaignIfPreVoteWon(draft);
}

function becomePreCandidate(draft: Draft, grants: readonly PeerId[] = []): void {
  const { s } = draft;
  s.role = "precandidate";
  s.tally = addGrant(grants, s.config, s.settings.peerId);
  emit(draft, { kind: "prevote", epoch: s.epoch + 1, fails: s.fails });
}

/** Unlike a vote, a pre-vote can be granted to several peers (rows 4, 6 in docs/internals/election.md). */
function findPreVoteDenial(
  state: State,
  from: PeerId,
  message: PreVote,
  now: number,
): DenyReason | undefined {
  const refused = findEligibilityDenial(state, from, message);
  if (refused !== undefined) return refused;
  if (message.epoch <= state.epoch) return "stale_epoch";
  if (inLease(state, now)) return "lease";
  return awaitsDisk(state, now) ? "writing" : undefined;
}

/**
 * Returns whether this peer must abandon its own pre-vote round, because the rival `from` is also
 * asking for pre-votes and has the smaller URI (see row 5 in docs/internals/election.md). This breaks ties
 * before real votes are cast.
 */
function mustYield(state: State, from: PeerId, message: PreVote): boolean {
  const { uri, peerId } = state.settings;
  return state.role === "precandidate" && state.deferrals < MAX_DEFERRALS &&
    message.epoch > state.epoch && precedes(message.uri, from, uri, peerId);
}

/** A grant may postpone or end the peer's own round (see rows 4 to 6 in docs/internals/election.md). */
export function onPreVote(draft: Draft, from: PeerId, message: PreVote): void {
  const { s, now, rnd } = draft;
  const { epoch } = message;
  const why = findPreVoteDenial(s, from, message, now);
  send(draft, from, preVoteReply(s, epoch, why === undefined));
  if (why !== undefined) {
    emit(draft, { kind: "deny", request: "prevote", epoch, candidate: from, why });
    return;
  }
  emit(draft, { kind: "prevote_grant", epoch, candidate: from });
  if (!mustYield(s, from, message)) return postponeOwnPreVote(draft);
  emit(draft, { kind: "yield", epoch, to: from });
  s.role = "follower";
  s.tally = [];
  s.deferrals++;
  setDeadline(draft, now + roundDelay(s, rnd));
}

/**
 * After a follower has granted a pre-vote, it postpones its own election by one round to avoid a
 * split vote. It does so only once. Otherwise, requests from peers that cannot win could delay it
 * forever, even if it is the only peer that can reach a quorum.
 */
function postponeOwnPreVote(draft: Draft): void {
  const { s, now, rnd } = draft;
  if (s.role !== "follower" || s.deferrals > 0) return;
  s.deferrals++;
  setDeadline(draft, Math.max(s.deadline, now + roundDelay(s, rnd)));
}

/**
 * Counts a granted pre-vote, and becomes a candidate on reaching a quorum (see row 7 in
 * docs/internals/election.md). The caller has already handled replies with a higher epoch.
 */
export function onPreVoteReply(draft: Draft, from: PeerId, message: PreVoteReply): void {
  const { s, now } = draft;
  if (!message.granted || message.epoch !== s.epoch + 1) return;
  // Ignore a pre-vote from a voter with a newer voter set. That voter would deny this peer's vote
  // request.
  if (compareConfig(message.configEpoch, message.configVersion, s.config) > 0) return;
  if (s.role !== "precandidate" && now < suspectsTrackerAt(s) - s.settings.heartbeat / 2) return;
  s.tally = addGrant(s.tally, s.config, from);
  if (s.role === "precandidate") campaignIfPreVoteWon(draft);
  else campaignIfTrackerSuspected(draft);
}

/**
 * When the tracker falls silent, followers send pre-votes to the designated successor without being
 * asked. This function makes a follower a candidate if it has such pre-votes from a quorum and also
 * suspects that the tracker has failed. Only recent pre-votes from after the last heartbeat count,
 * because earlier senders may have heard from the tracker again.
 */
export function campaignIfTrackerSuspected(draft: Draft): void {
  const { s, now } = draft;
  if (now < suspectsTrackerAt(s)) return;
  const grants = s.tally.filter((voter) => isVoter(s.config, voter));
  const tally = addGrant(grants, s.config, s.settings.peerId);
  if (!hasQuorum({ ...s, tally })) return;
  forgetTracker(draft, "timeout");
  awaitPreVotes(draft, grants);
}

/**
 * Becomes a candidate if a quorum has granted pre-votes and no heartbeat has arrived for
 * `timeoutMin`. The second condition matters if the operator forced the election: the peer must not
 * vote for itself while the old tracker's lease may still be valid.
 */
function campaignIfPreVoteWon(draft: Draft): void {
  if (hasQuorum(draft.s) && !isPromised(draft.s, draft.now)) startCandidacy(draft);
}
