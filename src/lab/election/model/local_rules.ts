// The invariants that the model checker verifies on every step of a single peer.

import type {
  Effect,
  Event,
  PeerId,
  State,
  TraceEvent,
} from "../../../distributed/election/mod.ts";
import { FOREVER, majority, precedes } from "../../../distributed/election/mod.ts";
import type { Envelope, Local } from "./local_state.ts";
import type { InvariantViolation } from "./protocol.ts";

interface LocalStep {
  readonly before: Local;
  readonly after: Local;
  readonly event: Event;
  readonly effects: readonly Effect[];
  /**
   * The messages sent in this step, including those that waited for a write that just completed.
   */
  readonly leaving: readonly Envelope[];
  readonly uriOf: (peer: PeerId) => string;
  readonly idOf: (peer: number) => PeerId;
}

/**
 * Returns the first invariant that `step` violates. Two winners (I1) and two votes (I3) are
 * detected from the sent messages instead, by `conflictOf` in `election_protocol.ts`.
 */
export function checkStep(step: LocalStep): InvariantViolation | undefined {
  for (const rule of RULES) {
    const broken = rule(step);
    if (broken !== undefined) return broken;
  }
  return undefined;
}

type Rule = (step: LocalStep) => InvariantViolation | undefined;

const RULES: readonly Rule[] = [
  votesAreWrittenFirst,
  answersAreWrittenFirst,
  diskKeepsEpoch,
  diskKeepsVote,
  countsAreBacked,
  winsHaveQuorum,
  preVotesWriteNothing,
  followsWinners,
  hasTimer,
  reportsNoViolation,
];

function violation(invariant: string, message: string): InvariantViolation {
  return { invariant, message };
}

/** Checks that a peer sends a vote only after the vote is on its disk (invariants I10 and I2). */
function votesAreWrittenFirst({ after, leaving, idOf }: LocalStep): InvariantViolation | undefined {
  if (after.disk.kind !== "ok") return undefined;
  const { record } = after.disk;
  const self = after.state.settings.peerId;
  for (const { to, message } of leaving) {
    if (message.kind !== "VOTE_R" || !message.granted || record.epoch > message.epoch) continue;
    const candidate = idOf(31 - Math.clz32(to));
    if (record.epoch === message.epoch && record.votedFor === candidate) continue;
    const votes = `epoch ${record.epoch}, vote for ${record.votedFor ?? "nobody"}`;
    return violation(
      "I10",
      `${self} votes for ${candidate} in epoch ${message.epoch} while its disk holds ${votes}`,
    );
  }
  return undefined;
}

/** I10: a peer acknowledges a heartbeat only after the heartbeat's epoch is on disk. */
function answersAreWrittenFirst({ after, effects }: LocalStep): InvariantViolation | undefined {
  const { disk, state } = after;
  if (disk.kind !== "ok" || state.role === "learner") return undefined;
  for (const effect of effects) {
    if (effect.kind !== "send" || effect.message.kind !== "HB_R") continue;
    const { epoch, myEpoch } = effect.message;
    if (myEpoch !== epoch || disk.record.epoch >= epoch) continue;
    return violation(
      "I10",
      `${state.settings.peerId} replies to a heartbeat from epoch ${epoch} while its disk ` +
        `holds epoch ${disk.record.epoch}`,
    );
  }
  return undefined;
}

/** I5: the epoch on disk never decreases. */
function diskKeepsEpoch({ before, after }: LocalStep): InvariantViolation | undefined {
  if (before.disk.kind !== "ok" || after.disk.kind !== "ok") return undefined;
  const [from, to] = [before.disk.record.epoch, after.disk.record.epoch];
  if (to >= from) return undefined;
  return violation(
    "I5",
    `The epoch on the disk of ${after.state.settings.peerId} decreases from ${from} to ${to}`,
  );
}

/**
 * I3: the vote on a peer's disk never changes within an epoch. The only exception is a candidate
 * that withdraws and moves its vote to a rival that wins the tie-break against it.
 */
function diskKeepsVote({ before, after, uriOf }: LocalStep): InvariantViolation | undefined {
  if (before.disk.kind !== "ok" || after.disk.kind !== "ok") return undefined;
  const [from, to] = [before.disk.record, after.disk.record];
  if (from.epoch !== to.epoch || from.votedFor === undefined || from.votedFor === to.votedFor) {
    return undefined;
  }
  const self = after.state.settings.peerId;
  const ceded = from.votedFor === self && to.votedFor !== undefined &&
    precedes(uriOf(to.votedFor), to.votedFor, uriOf(self), self);
  if (ceded) return undefined;
  return violation(
    "I3",
    `${self} voted for ${from.votedFor} in epoch ${from.epoch}, and then for ${
      to.votedFor ?? "nobody"
    }`,
  );
}

/**
 * Checks that a peer counts votes only while it is a candidate, and counts its own vote only once
 * that vote is on disk (invariants I4 and I10, rule R6).
 */
function countsAreBacked(
  { before, after, event, effects }: LocalStep,
): InvariantViolation | undefined {
  const { role, votedFor, settings } = before.state;
  const self = settings.peerId;
  for (const count of emittedEvents(effects, "count")) {
    if (count.from === self) {
      const { disk } = after;
      const written = disk.kind === "ok" && disk.record.epoch === count.epoch &&
        disk.record.votedFor === self;
      if (!written) return violation("I10", `${self} counts its own vote before it is on disk`);
    }
    if (role !== "candidate" || votedFor !== self) {
      return violation(
        "I4",
        `${self} counts a vote from ${count.from}, although its role is ${role} and it voted ` +
          `for ${votedFor ?? "nobody"}`,
      );
    }
    if (count.from === self) continue;
    const granted = event.kind === "message" && event.from === count.from &&
      event.message.kind === "VOTE_R" && event.message.granted &&
      event.message.epoch === count.epoch;
    if (!granted) {
      return violation(
        "I2",
        `${self} counts a vote from ${count.from} in epoch ${count.epoch} that it never ` +
          "received",
      );
    }
  }
  return undefined;
}

/** I2: a winner has the votes of a quorum, including its own vote. */
function winsHaveQuorum({ before, effects }: LocalStep): InvariantViolation | undefined {
  for (const { epoch, tally } of emittedEvents(effects, "win")) {
    const { config, settings } = before.state;
    const backers = new Set(tally.filter((peer) => config.voters.includes(peer)));
    const needed = settings.unsafe && settings.quorum !== undefined
      ? settings.quorum
      : majority(config.voters.length);
    if (backers.size >= needed && backers.has(settings.peerId)) continue;
    return violation(
      "I2",
      `${settings.peerId} wins epoch ${epoch} with votes from ${tally.join(", ")}, but needs ` +
        `${needed} votes, including its own`,
    );
  }
  return undefined;
}

/** I8: a pre-vote request does not change the receiver's durable state. */
function preVotesWriteNothing(
  { before, after, event, effects }: LocalStep,
): InvariantViolation | undefined {
  if (event.kind !== "message" || event.message.kind !== "PREVOTE") return undefined;
  const unchanged = durablePart(before.state) === durablePart(after.state);
  if (unchanged && !effects.some(({ kind }) => kind === "persist")) return undefined;
  return violation("I8", `A pre-vote changes what ${after.state.settings.peerId} writes to disk`);
}

/** Returns the epoch and vote, which a peer must keep on disk, as a string for comparison. */
function durablePart({ epoch, votedFor }: State): string {
  return `${epoch} ${votedFor}`;
}

/** I9: a peer follows a tracker only after receiving its heartbeat for that epoch. */
function followsWinners({ before, after, event }: LocalStep): InvariantViolation | undefined {
  const { tracker, epoch, settings, role } = after.state;
  const same = tracker === before.state.tracker && epoch === before.state.epoch;
  if (tracker === undefined || same) return undefined;
  const itself = tracker === settings.peerId && role === "tracker";
  const isAnnounced = event.kind === "message" && event.message.kind === "HB" &&
    event.from === tracker && event.message.epoch === epoch;
  if (itself || isAnnounced) return undefined;
  return violation(
    "I9",
    `${settings.peerId} follows ${tracker} in epoch ${epoch} without having received a ` +
      "heartbeat",
  );
}

/** L4: a running voter always has a timer set. Otherwise it could wait forever. */
function hasTimer({ after: { state } }: LocalStep): InvariantViolation | undefined {
  if (state.phase !== "up" || state.role === "learner" || state.armed !== FOREVER) return undefined;
  return violation("L4", `${state.settings.peerId}, a ${state.role}, has no timer`);
}

/** Fails if the peer itself reported a violation, such as two trackers in one epoch. */
function reportsNoViolation({ effects }: LocalStep): InvariantViolation | undefined {
  for (const { invariant, epoch, peers } of emittedEvents(effects, "violation")) {
    return violation(invariant, `Two trackers were seen in epoch ${epoch}: ${peers.join(", ")}`);
  }
  return undefined;
}

function emittedEvents<K extends TraceEvent["kind"]>(
  effects: readonly Effect[],
  kind: K,
): Extract<TraceEvent, { kind: K }>[] {
  return effects.flatMap((effect) =>
    effect.kind === "emit" && effect.event.kind === kind
      ? [effect.event as Extract<TraceEvent, { kind: K }>]
      : []
  );
}
