// Transitions shared by all roles: stepping down, adopting a higher epoch and forgetting the
// tracker.

import { noAcks } from "../lease.ts";
import { followerDelay, lagAllowance } from "../timers.ts";
import type { AdoptReason, ForgetReason, StepDownReason } from "../trace.ts";
import { type Draft, emit, setDeadline } from "../draft.ts";

export function followerDeadline({ s, now, rnd }: Draft): number {
  return now + followerDelay(s.settings, s.config, rnd) + lagAllowance(s.settings, s.lag);
}

/**
 * Turns a pre-candidate, candidate or tracker into a follower that has no tracker. The peer's
 * stored vote is kept (see rule R5 in docs/internals/election.md). If the peer voted for itself, it can no
 * longer give that vote to another candidate. A former tracker waits a full election timeout before
 * it starts an election (row 24).
 */
export function stepDown(draft: Draft, why: StepDownReason): void {
  const { s } = draft;
  if (s.role === "learner" || s.role === "follower") return;
  const { role, epoch } = s;
  s.role = "follower";
  s.tally = [];
  emit(draft, { kind: "stepdown", epoch, role, why });
  if (role === "tracker") clearTrackerState(draft);
}

/**
 * Cleans up after a tracker steps down. Drops the lease and any pending change to the voter set,
 * removes the tracker's entry from the name registry, and starts an election timeout.
 */
function clearTrackerState(draft: Draft): void {
  const { s } = draft;
  s.tracker = undefined;
  s.trackerUri = "";
  s.seq = 0;
  Object.assign(s, noAcks(s.settings, s.config));
  s.holders = [];
  if (s.change !== undefined) emit(draft, { kind: "config_dropped", change: s.change });
  s.change = undefined;
  s.missing = [];
  emit(draft, { kind: "unregister", epoch: s.epoch });
  draft.effects.push({ kind: "unregister", epoch: s.epoch });
  setDeadline(draft, followerDeadline(draft));
}

/**
 * Moves to a higher epoch as a follower with no vote and no tracker (see rows 10, 17, 18, 20, 28 in
 * docs/internals/election.md). The election deadline is not reset. The caller must persist the new epoch.
 */
export function adoptEpoch(draft: Draft, epoch: number, why: AdoptReason): void {
  const { s } = draft;
  stepDown(draft, "higher_epoch");
  emit(draft, { kind: "adopt", epoch, before: s.epoch, why });
  s.epoch = epoch;
  s.epochWrite = s.writes + 1;
  s.votedFor = undefined;
  s.tally = [];
  s.tracker = undefined;
  s.trackerUri = "";
  s.unansweredSeq = 0;
}

/**
 * Stops following the tracker. `lastHeard` is kept, so the peer still refuses to vote for a new
 * tracker until `timeoutMin` after the last heartbeat.
 */
export function forgetTracker(draft: Draft, why: ForgetReason): void {
  const { s } = draft;
  if (s.tracker === undefined) return;
  emit(draft, { kind: "forget", epoch: s.epoch, tracker: s.tracker, why });
  s.tracker = undefined;
  s.trackerUri = "";
  s.unansweredSeq = 0;
}
