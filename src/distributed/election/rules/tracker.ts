// The tracker (leader) role: sends heartbeats, steps down without a quorum, and resigns.

import { type PeerId, quorumOf } from "../config.ts";
import { addAck, isServing, lastRoundAt, leaseUntil, noAcks, sentAt } from "../lease.ts";
import {
  advancePendingChange,
  recordAckForChange,
  recordStoredConfig,
  retryConfigWrite,
  updateMissingVoters,
} from "./membership.ts";
import { resignation } from "../messages.ts";
import { recordLag, restartPacing } from "../pacing.ts";
import { adoptEpoch, stepDown } from "./roles.ts";
import { deservesGrace, startGrace, stepDownAt } from "./step_down.ts";
import { NEVER } from "../timers.ts";
import { broadcastToAll, type Draft, emit, persist, sendHeartbeatRound } from "../draft.ts";
import type { HeartbeatReply } from "../wire.ts";

/**
 * Becomes the tracker and sends the first heartbeats in the same step (see row 16 and rule R7 in
 * docs/internals/election.md). The tracker's name is registered afterwards, and leadership does not depend on
 * that registration.
 */
export function becomeTracker(draft: Draft): void {
  const { s, now } = draft;
  const quorum = quorumOf(s.settings, s.config);
  emit(draft, { kind: "win", epoch: s.epoch, tally: s.tally, quorum });
  s.role = "tracker";
  s.tally = [];
  s.slowest = 0;
  s.fails = 0;
  s.deferrals = 0;
  s.tracker = s.settings.peerId;
  s.trackerUri = s.settings.uri;
  s.seq = 0;
  Object.assign(s, noAcks(s.settings, s.config));
  startGrace(draft, s.lag);
  s.servedAt = now;
  s.holders = [];
  restartPacing(s);
  sendHeartbeatRound(draft);
  // With a quorum of 1, the tracker has its lease immediately.
  if (isServing(s, now)) emitLeaseGained(draft);
  emit(draft, { kind: "register", epoch: s.epoch });
  draft.effects.push({ kind: "register", epoch: s.epoch });
}

/** Sends the next heartbeat, or steps down (see rows 23, 24, 36 in docs/internals/election.md). */
export function onHeartbeatTick(draft: Draft): void {
  const { s, now } = draft;
  if (now < stepDownAt(s)) {
    retryConfigWrite(draft);
    updateMissingVoters(draft);
    sendHeartbeatRound(draft);
    return advancePendingChange(draft);
  }
  if (s.ackBase !== NEVER) {
    emit(draft, { kind: "lease_lost", epoch: s.epoch, until: leaseUntil(s) });
  }
  stepDown(draft, "lease_lost");
}

/**
 * Records a heartbeat acknowledgement, which may extend the lease (see row 22 in docs/internals/election.md).
 * The caller has already handled replies with a higher epoch.
 */
export function onHeartbeatReply(draft: Draft, from: PeerId, message: HeartbeatReply): void {
  const { s, now } = draft;
  if (s.role !== "tracker" || message.epoch !== s.epoch) return;
  recordLag(s, from, message, now);
  if (message.myEpoch !== s.epoch) return;
  const served = isServing(s, now);
  // Assign the fields directly: half of all messages take this path, and Object.assign is slow.
  const { acks, ackBase } = addAck(s, from, message.seq);
  s.acks = acks;
  s.ackBase = ackBase;
  recordStoredConfig(draft, from, { epoch: message.configEpoch, version: message.configVersion });
  recordAckForChange(draft, from, sentAt(s, message.seq));
  if (!isServing(s, now)) return;
  s.servedAt = now;
  if (!served) emitLeaseGained(draft);
}

function emitLeaseGained(draft: Draft): void {
  const { s } = draft;
  emit(draft, { kind: "lease_gained", epoch: s.epoch, until: leaseUntil(s) });
}

/**
 * Discards the tracker's lease after system sleep, because followers may have elected another
 * tracker while its clock was stopped (see rule R10 in docs/internals/election.md). The tracker does not step
 * down yet, because a change of the wall clock looks the same as sleep. It sends heartbeats to
 * regain the lease.
 */
export function onSlept(draft: Draft, ms: number): void {
  const { s, now } = draft;
  if (s.role !== "tracker") return;
  emit(draft, { kind: "slept", epoch: s.epoch, ms });
  if (!deservesGrace(s)) return stepDown(draft, "lease_lost");
  // Suspending and waking also stall the event loop, but that lag is reported only after the sleep.
  const stallMs = now - lastRoundAt(s) - s.settings.heartbeat;
  startGrace(draft, Math.max(s.lag, stallMs));
  Object.assign(s, noAcks(s.settings, s.config));
  s.newcomerAck = NEVER;
  sendHeartbeatRound(draft);
}

/** The lease ends before the resignation is sent (see row 25 in docs/internals/election.md). */
export function resign(draft: Draft): void {
  const { s } = draft;
  if (s.role !== "tracker") return;
  emit(draft, { kind: "resign", epoch: s.epoch });
  stepDown(draft, "resign");
  broadcastToAll(draft, resignation(s, s.epoch));
}

/**
 * Steps down if the registry has a tracker of a higher epoch, which proves that another peer has
 * won a later election (see row 28 in docs/internals/election.md).
 */
export function onRegistryEpoch(draft: Draft, epoch: number): void {
  if (draft.s.role !== "tracker" || epoch <= draft.s.epoch) return;
  adoptEpoch(draft, epoch, "registry");
  persist(draft);
}
