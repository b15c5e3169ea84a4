// The candidate role: starts a new epoch, requests votes and counts them.

import { addGrant, hasQuorum, type PeerId, quorumOf } from "../config.ts";
import { vote } from "../messages.ts";
import { recordLateVote } from "./slow_votes.ts";
import { roundDelay } from "../timers.ts";
import { becomeTracker } from "./tracker.ts";
import { broadcast, type Draft, emit, persist, setDeadline } from "../draft.ts";
import type { VoteReply } from "../wire.ts";

/**
 * Becomes a candidate for the next epoch and requests votes (see row 7 in docs/internals/election.md). The
 * requests are sent while the candidate's vote for itself is still being written to disk. That is
 * safe, because a request promises nothing, and the candidate cannot win until the write has
 * finished.
 */
export function startCandidacy(draft: Draft): void {
  const { s, now, rnd } = draft;
  s.role = "candidate";
  s.epoch++;
  s.votedFor = s.settings.peerId;
  s.tally = [];
  setDeadline(draft, now + roundDelay(s, rnd));
  s.voteWrite = persist(draft);
  s.epochWrite = s.voteWrite;
  s.votedAt = now;
  emit(draft, { kind: "candidate", epoch: s.epoch, write: s.voteWrite });
  broadcast(draft, vote(s));
}

/** The vote counts only once it is on disk (see row 8 in docs/internals/election.md). */
export function countOwnVote(draft: Draft): void {
  const { s } = draft;
  if (s.role === "candidate" && s.durable >= s.voteWrite) countVote(draft, s.settings.peerId);
}

/**
 * Handles a vote reply (see row 16 in docs/internals/election.md). A granted vote counts only while the peer
 * is still a candidate in the same epoch (rule R6). The caller has already handled replies with a
 * higher epoch.
 */
export function onVoteReply(draft: Draft, from: PeerId, message: VoteReply): void {
  const { s } = draft;
  if (!message.granted || message.epoch !== s.epoch) return;
  if (s.role === "candidate") return countVote(draft, from);
  // This vote arrived after the peer's candidacy had timed out. If the voter was slow, start the
  // next election round immediately, before other peers do. This peer has the best chance of
  // winning, because it now knows how long to wait for the slow voter.
  if (recordLateVote(draft)) setDeadline(draft, draft.now);
}

/** The deciding vote makes the peer the tracker in the same step (rule R7 in docs/internals/election.md). */
function countVote(draft: Draft, from: PeerId): void {
  if (countGrant(draft, from) && hasQuorum(draft.s)) becomeTracker(draft);
}

/** Returns false if the vote is a duplicate or from a non-voter. */
export function countGrant(draft: Draft, from: PeerId): boolean {
  const { s } = draft;
  const tally = addGrant(s.tally, s.config, from);
  if (tally === s.tally) return false;
  s.tally = tally;
  const needed = quorumOf(s.settings, s.config);
  emit(draft, { kind: "count", epoch: s.epoch, from, votes: tally.length, needed });
  return true;
}
