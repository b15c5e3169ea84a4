// The `unsafe-voting` protocol, which can elect two trackers in one epoch. For experiments only.

import { countGrant } from "./rules/candidate.ts";
import { hasQuorum, isVoter, type PeerId, precedes, quorumOf } from "./config.ts";
import type { Event } from "./events.ts";
import { follow, onLag, onPeerDown, resolveRivalTracker } from "./rules/follower.ts";
import { heartbeat, vote, voteReply } from "./messages.ts";
import { adoptEpoch, followerDeadline, forgetTracker, stepDown } from "./rules/roles.ts";
import type { RecordRead } from "./record.ts";
import type { State } from "./state.ts";
import { bootstrapDelay, FOREVER, type Rnd, roundDelay } from "./timers.ts";
import type { ForgetReason } from "./trace.ts";
import {
  armTimer,
  broadcast,
  broadcastToAll,
  type Draft,
  emit,
  halt,
  runStep,
  send,
  setDeadline,
  setLearners,
  type Step,
} from "./draft.ts";
import type { DenyReason, Heartbeat, Message, Vote, VoteReply } from "./wire.ts";

/**
 * The step function of the `unsafe-voting` protocol. **Unsafe, for experiments only.** Two trackers
 * can win one epoch, because a peer transfers its own vote to a candidate with a smaller URI even
 * after it has won with that vote. Votes are also forgotten on restart.
 *
 * The states, events and effects are those of the safe protocol. There are no pre-votes and no
 * leases: a vote counts on arrival, a failed round starts another, requests for older epochs are
 * denied, and a request for a higher epoch makes the peer adopt that epoch.
 *
 * @param now the time on the peer's monotonic clock, in milliseconds
 * @param rnd the peer's own random number generator, with results in [0, 1)
 *
 * @example
 * ```ts
 * const { settings } = resolveOptions({ ...options, protocol: "unsafe-voting", unsafe: true });
 * const { state, effects } = unsafeVotingStep(initialState(settings), { kind: "boot", disk }, 0, random.next);
 * ```
 */
export function unsafeVotingStep(state: State, event: Event, now: number, rnd: Rnd): Step {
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
      draft.s.durable = Math.max(draft.s.durable, event.write);
      return;
    case "persist_failed":
      draft.s.failed = Math.max(draft.s.failed, event.write);
      return;
    case "peer_down":
      return onPeerDown(draft, event.peer);
    case "reach":
      draft.s.reach = event.voters;
      return;
    case "reconfigure":
      return emit(draft, { kind: "config_refused", change: event.change, why: "not_tracker" });
    case "force":
    case "busy":
    case "peer_changed":
      return;
    case "learners":
      return setLearners(draft, event.peers);
    case "lag":
      return onLag(draft, event.ms);
    case "campaign":
      stepDown(draft, "resign");
      if (draft.s.role !== "learner") startElection(draft, "campaign");
      return;
    case "resign":
      if (draft.s.role === "tracker") stepDown(draft, "resign");
      return;
    case "stop":
      if (draft.s.role === "tracker") stepDown(draft, "resign");
      return halt(draft);
  }
}

/**
 * Starts at epoch 0 and ignores any stored vote. Only the incarnation number is kept on disk,
 * because other peers use it to detect restarts.
 */
function onBoot(draft: Draft, disk: RecordRead): void {
  const { s, now, rnd } = draft;
  s.phase = "up";
  s.role = isVoter(s.config, s.settings.peerId) ? "follower" : "learner";
  s.incarnation = (disk.kind === "ok" ? disk.record.incarnation : 0) + 1;
  emit(draft, { kind: "boot", epoch: s.epoch, incarnation: s.incarnation });
  if (disk.kind === "ok") {
    const record = { ...disk.record, incarnation: s.incarnation };
    draft.effects.push({ kind: "persist", write: ++s.writes, record, then: [] });
  }
  if (s.role === "follower") setDeadline(draft, now + bootstrapDelay(s.settings, s.config, rnd));
}

function onTimer(draft: Draft): void {
  const { s, now } = draft;
  s.armed = FOREVER;
  if (now < s.deadline) return armTimer(draft, s.deadline);
  if (s.role === "tracker") return sendHeartbeats(draft);
  if (s.role === "learner") return forgetTracker(draft, "timeout");
  if (s.role === "candidate") {
    s.fails++;
    stepDown(draft, "timeout");
  }
  startElection(draft, "timeout");
}

function onMessage(draft: Draft, from: PeerId, message: Message): void {
  switch (message.kind) {
    case "VOTE":
      return onVote(draft, from, message);
    case "VOTE_R":
      return onVoteReply(draft, from, message);
    case "HB":
      return onHeartbeat(draft, from, message);
  }
}

/** Starts the next epoch without a pre-vote. */
function startElection(draft: Draft, why: ForgetReason): void {
  const { s, now, rnd } = draft;
  forgetTracker(draft, why);
  s.role = "candidate";
  s.epoch++;
  s.votedFor = s.settings.peerId;
  s.tally = [];
  setDeadline(draft, now + roundDelay(s, rnd));
  emit(draft, { kind: "candidate", epoch: s.epoch, write: 0 });
  broadcast(draft, vote(s));
  countVote(draft, s.settings.peerId);
}

/** `message.epoch` must be at least `state.epoch`. */
function decideUnsafeVote(
  state: State,
  from: PeerId,
  message: Vote,
): "grant" | "cede" | DenyReason {
  const { settings, epoch, votedFor } = state;
  if (message.epoch > epoch || votedFor === undefined || votedFor === from) return "grant";
  if (votedFor !== settings.peerId) return "voted";
  // The deliberate flaw: the peer transfers its own vote even if it has already won with that vote.
  return precedes(message.uri, from, settings.uri, settings.peerId) ? "cede" : "not_preferred";
}

function onVote(draft: Draft, from: PeerId, message: Vote): void {
  const { s } = draft;
  const why = findEarlyDenial(s, from, message) ?? decideUnsafeVote(s, from, message);
  if (why !== "grant" && why !== "cede") {
    emit(draft, { kind: "deny", request: "vote", epoch: message.epoch, candidate: from, why });
    return send(draft, from, voteReply(s, message.epoch, why));
  }
  if (message.epoch > s.epoch) adoptEpoch(draft, message.epoch, "vote");
  const again = s.votedFor === from;
  if (why === "cede") emit(draft, { kind: "cede", epoch: s.epoch, to: from });
  if (s.role === "candidate") {
    s.role = "follower";
    s.tally = [];
  }
  s.votedFor = from;
  if (s.role === "follower") setDeadline(draft, followerDeadline(draft));
  emit(draft, { kind: "grant", epoch: s.epoch, candidate: from, write: 0, again });
  send(draft, from, voteReply(s, s.epoch));
}

function findEarlyDenial(state: State, from: PeerId, message: Vote): DenyReason | undefined {
  if (state.role === "learner") return "learner";
  if (!isVoter(state.config, from)) return "not_a_voter";
  return message.epoch < state.epoch ? "stale_epoch" : undefined;
}

function onVoteReply(draft: Draft, from: PeerId, message: VoteReply): void {
  const { s } = draft;
  if (s.role === "candidate" && message.granted && message.epoch === s.epoch) {
    countVote(draft, from);
  }
}

function countVote(draft: Draft, from: PeerId): void {
  if (countGrant(draft, from) && hasQuorum(draft.s)) win(draft);
}

function win(draft: Draft): void {
  const { s } = draft;
  emit(draft, {
    kind: "win",
    epoch: s.epoch,
    tally: s.tally,
    quorum: quorumOf(s.settings, s.config),
  });
  s.role = "tracker";
  s.tally = [];
  s.fails = 0;
  s.tracker = s.settings.peerId;
  s.trackerUri = s.settings.uri;
  s.seq = 0;
  // This protocol has no lease, so a peer serves for as long as it believes that it is the tracker.
  s.ackBase = FOREVER;
  sendHeartbeats(draft);
  emit(draft, { kind: "register", epoch: s.epoch });
  draft.effects.push({ kind: "register", epoch: s.epoch });
}

function sendHeartbeats(draft: Draft): void {
  const { s, now } = draft;
  s.seq++;
  setDeadline(draft, now + s.settings.heartbeat);
  broadcastToAll(draft, heartbeat(s));
}

/** Of two trackers in one epoch, the smaller URI wins. */
function onHeartbeat(draft: Draft, from: PeerId, message: Heartbeat): void {
  const { s } = draft;
  if (!isVoter(s.config, from) || message.epoch < s.epoch) return;
  if (message.epoch > s.epoch) adoptEpoch(draft, message.epoch, "heartbeat");
  else if (resolveRivalTracker(draft, from, message)) return;
  follow(draft, from, message);
}
