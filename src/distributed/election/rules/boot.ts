// Handles the `boot` event. A peer whose stored votes are intact resumes as before. Any other peer
// becomes a non-voting learner.

import { isVoter, type PeerId } from "../config.ts";
import { startPreVote } from "./prevote.ts";
import type { RecordRead } from "../record.ts";
import { followerDeadline } from "./roles.ts";
import { bootstrapDelay, FOREVER, NEVER } from "../timers.ts";
import type { LearnerReason } from "../trace.ts";
import { type Draft, emit, persist, setDeadline } from "../draft.ts";

/**
 * Restores the state from the vote record and persists a new incarnation number. A peer whose
 * record is missing or unreadable becomes a learner, because its earlier votes are unknown (see
 * rows 1, 2 in docs/internals/election.md).
 */
export function onBoot(draft: Draft, disk: RecordRead): void {
  const { s, now } = draft;
  s.phase = "up";
  if (disk.kind !== "ok") {
    s.lost = true;
    return becomeLearner(draft, disk.kind, describeUnreadableRecord(disk));
  }
  const { epoch, votedFor, config, incarnation } = disk.record;
  s.epoch = epoch;
  s.votedFor = votedFor;
  s.config = config;
  s.incarnation = incarnation + 1;
  emit(draft, { kind: "boot", epoch, incarnation: s.incarnation });
  const { electorate, peerId } = s.settings;
  if (!isSameVoterSet(config.voters, electorate)) {
    emit(draft, { kind: "config_kept", kept: config.voters, asked: electorate });
  }
  s.configWrite = persist(draft);
  s.epochWrite = s.configWrite;
  const isFirstStart = incarnation === 0;
  // A restarted peer may have acknowledged a heartbeat just before it stopped. That reply promised
  // not to vote for another peer for a while, and the tracker's lease may rely on the promise. To
  // keep it, act as if a heartbeat had just arrived. Non-voting peers (learners) do this too,
  // because they may have been made voters without knowing it.
  s.lastHeard = isFirstStart ? NEVER : now;
  if (!isVoter(config, peerId)) {
    return becomeLearner(draft, "not_in_electorate", config.voters.join(", "));
  }
  s.role = "follower";
  scheduleFirstElection(draft, isFirstStart);
}

/**
 * Sets the first election timeout. A restarted voter waits a full timeout, because it may have
 * acknowledged a heartbeat just before it stopped. A new voter waits only briefly, and a sole voter
 * starts an election at once.
 */
function scheduleFirstElection(draft: Draft, isFirstStart: boolean): void {
  const { s, now, rnd } = draft;
  if (s.config.voters.length === 1) {
    s.lastHeard = NEVER;
    return startPreVote(draft, "timeout");
  }
  setDeadline(
    draft,
    isFirstStart ? now + bootstrapDelay(s.settings, s.config, rnd) : followerDeadline(draft),
  );
}

function becomeLearner(draft: Draft, why: LearnerReason, detail: string): void {
  draft.s.role = "learner";
  draft.s.deadline = FOREVER;
  emit(draft, { kind: "learner", why, detail });
}

function describeUnreadableRecord(disk: Exclude<RecordRead, { kind: "ok" }>): string {
  switch (disk.kind) {
    case "missing":
      return "there is no record";
    case "torn":
      return disk.why;
    case "foreign":
      return `the record belongs to ${disk.owner}`;
    case "newer":
      return `the record has the newer format version ${disk.version}`;
  }
}

function isSameVoterSet(a: readonly PeerId[], b: readonly PeerId[]): boolean {
  if (a.length !== b.length) return false;
  // Fast path: both lists usually have the same order. Without it, a simulation with thousands of
  // peers would spend minutes building one `Set` per peer.
  if (a.every((peer, i) => peer === b[i])) return true;
  const known = new Set(b);
  return a.every((peer) => known.has(peer));
}
