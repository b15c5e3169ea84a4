// Extends election rounds when votes are slow, such as on a slow disk. Otherwise, every round would
// time out before its votes arrive (see rows 29 to 31 in docs/internals/election.md).

import type { Draft } from "../draft.ts";
import type { State } from "../state.ts";

/**
 * A vote counts as slow if it takes longer than this fraction of `timeoutMin`. The threshold is
 * half the duration of the shortest election round.
 */
const SLOW_VOTE_FRACTION = 0.25;
/** Without this cap, a peer that was paused for an hour would extend its rounds by hours. */
const MAX_VOTE_DURATION_MS = 10_000;

/** Returns the milliseconds since the peer's last vote if that counts as slow, otherwise 0. */
function slowVoteDuration({ votedAt, settings }: State, now: number): number {
  const took = now - votedAt;
  return took > SLOW_VOTE_FRACTION * settings.timeoutMin ? Math.min(took, MAX_VOTE_DURATION_MS) : 0;
}

/**
 * Returns whether the peer's last vote is still being written to disk and has already taken
 * unusually long. Until the write finishes, the peer starts no election and grants no pre-vote.
 */
export function awaitsDisk(state: State, now: number): boolean {
  const { voteWrite, durable, failed } = state;
  return durable < voteWrite && failed < voteWrite && slowVoteDuration(state, now) > 0;
}

/**
 * Returns whether a peer that has voted should keep waiting for slow votes instead of starting a
 * new election round. The peer waits for twice the duration of the slowest vote so far, because
 * disk latency varies.
 */
export function awaitsVotes(state: State, now: number): boolean {
  const { role, votedFor, votedAt, slowest, settings } = state;
  const isOpen = role === "candidate" ||
    (role === "follower" && votedFor !== undefined && votedFor !== settings.peerId);
  return awaitsDisk(state, now) || (isOpen && now < votedAt + 2 * slowest);
}

/** Other voters may be as slow to write their votes as this peer. */
export function recordOwnVoteDuration({ s, now }: Draft): void {
  if (s.tracker === undefined) s.slowest = Math.max(s.slowest, slowVoteDuration(s, now));
}

/**
 * Records the delay of a vote that arrived after the candidacy ended, so that the next round waits
 * long enough. Returns whether the vote counted as slow.
 */
export function recordLateVote({ s, now }: Draft): boolean {
  const took = slowVoteDuration(s, now);
  if (took === 0 || s.tracker !== undefined || s.votedFor !== s.settings.peerId) return false;
  s.slowest = Math.max(s.slowest, took);
  return true;
}
