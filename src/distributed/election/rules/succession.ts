// Orders the candidates after a tracker fails, so that votes are not split.

import type { PeerId } from "../config.ts";
import { preVoteReply } from "../messages.ts";
import { awaitPreVotes, campaignIfTrackerSuspected } from "./prevote.ts";
import { forgetTracker } from "./roles.ts";
import type { State } from "../state.ts";
import { NEVER, successionDelay } from "../timers.ts";
import type { ForgetReason } from "../trace.ts";
import { armTimerBy, type Draft, emit, send, setDeadline } from "../draft.ts";

/**
 * Called when the tracker has been silent for `timeoutMin`. The follower sends a pre-vote to the
 * tracker's designated successor without being asked. All followers do so at about the same time,
 * so the successor can win before its own election timeout expires. The normal election timeouts
 * remain as a fallback.
 */
export function suspectTracker(draft: Draft): void {
  const { s } = draft;
  const [successor] = successorsOf(s);
  if (successor === s.settings.peerId) campaignIfTrackerSuspected(draft);
  else if (successor !== undefined) sendUnsolicitedPreVote(draft, successor);
  armTimerBy(draft, s.deadline);
}

/**
 * Starts failover when the tracker is known to have resigned or exited. Its lease has ended, so the
 * peer may vote again immediately. The voters start their pre-votes one after another, in the order
 * of {@linkcode successorsOf}.
 */
export function onTrackerGone(draft: Draft, why: ForgetReason): void {
  const { s, now, rnd } = draft;
  if (s.role === "tracker" || s.tracker === undefined) return;
  const successors = successorsOf(s);
  forgetTracker(draft, why);
  s.lastHeard = NEVER;
  if (s.role !== "follower") return;
  const position = successors.indexOf(s.settings.peerId);
  if (position === 0) awaitPreVotes(draft);
  else if (successors[0] !== undefined) sendUnsolicitedPreVote(draft, successors[0]);
  setDeadline(draft, now + successionDelay(s.settings, s.config, position, rnd));
}

/**
 * Returns the other voters in the order in which they campaign if the tracker fails. The order
 * starts after the tracker's position in the voter set and wraps around (see row 26 in
 * docs/internals/election.md).
 */
export function successorsOf(
  { tracker, config: { voters } }: Pick<State, "tracker" | "config">,
): readonly PeerId[] {
  const position = voters.indexOf(tracker as PeerId);
  return [...voters.slice(position + 1), ...voters.slice(0, Math.max(position, 0))];
}

function sendUnsolicitedPreVote(draft: Draft, successor: PeerId): void {
  const { s } = draft;
  const epoch = s.epoch + 1;
  emit(draft, { kind: "prevote_grant", epoch, candidate: successor });
  send(draft, successor, preVoteReply(s, epoch, true));
}
