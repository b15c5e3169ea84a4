// Mutants: variants of the election that each contain a deliberate bug. A mutant wraps the
// election's state machine function.

import { InvalidOptionError } from "../../../actors/mod.ts";
import {
  type Effect,
  type Event,
  firstRecord,
  FOREVER,
  isServing,
  leaseUntil,
  NEVER,
  precedes,
  type Protocol,
  type State,
  type StepFunction,
  stepOf,
} from "../../../distributed/election/mod.ts";
import type { VerifyOptions } from "../model/mod.ts";

/**
 * A variant of the election protocol with one deliberate bug. Use mutants to see how checks,
 * fuzzing and shrinking find a bug.
 */
export interface Mutant {
  /** The mutant's name, as used in a scenario's `cluster.mutant` setting. */
  readonly name: string;
  /** One sentence that describes the bug. */
  readonly says: string;
  /** Wraps the correct election step function and returns a version that has the bug. */
  readonly mutate: (step: StepFunction) => StepFunction;
  /**
   * The search limits with which the model checker (`troupe verify`) finds the bug. Absent if the
   * model checker cannot find the bug, because the bug depends on timing that is not modeled.
   */
  readonly model?: VerifyOptions;
}

function mutateStateBefore(
  change: (state: State, event: Event, now: number) => State,
): Mutant["mutate"] {
  return (step) => (state, event, now, rnd) => step(change(state, event, now), event, now, rnd);
}

function mutateStateAfter(
  change: (before: State, after: State, effects: readonly Effect[]) => State,
): Mutant["mutate"] {
  return (step) => (state, event, now, rnd) => {
    const { state: after, effects } = step(state, event, now, rnd);
    return { state: change(state, after, effects), effects };
  };
}

function mutateEffects(
  change: (effects: readonly Effect[]) => readonly Effect[],
): Mutant["mutate"] {
  return (step: StepFunction): StepFunction => (state, event, now, rnd) => {
    const { state: after, effects } = step(state, event, now, rnd);
    return { state: after, effects: change(effects) };
  };
}

/** Breaks rules R4 and R5: only a current candidate may move its vote to a rival. */
const cedeFromAnyRole: Mutant = {
  name: "cede-from-any-role",
  says: "a peer that voted for itself cedes that vote even after its candidacy has ended",
  mutate: mutateStateBefore((state, event) =>
    state.votedFor === state.settings.peerId && state.role !== "learner" &&
      isVoteRequestFromPrecedingPeer(state, event)
      ? { ...state, role: "candidate", tally: [] }
      : state
  ),
  model: { peers: 3, epochs: 1 },
};

/** Breaks rule R4 and invariant I4. */
const cedeWithoutWithdrawing: Mutant = {
  name: "cede-without-withdrawing",
  says: "a candidate that ceded its vote to another peer keeps counting votes for itself",
  mutate: mutateStateAfter((before, after, effects) =>
    effects.some((effect) => effect.kind === "emit" && effect.event.kind === "cede")
      ? { ...after, role: "candidate", tally: before.tally }
      : after
  ),
  model: { peers: 3, epochs: 1 },
};

/** Breaks rule R2: the peer can vote again after a crash. */
const voteNotPersisted: Mutant = {
  name: "vote-not-persisted",
  says: "a vote is sent before it is written to disk, so a crash makes the voter forget it",
  mutate: mutateEffects((effects) =>
    effects.flatMap((effect): readonly Effect[] =>
      effect.kind !== "persist" ? [effect] : [
        ...effect.then.map((outgoing) => ({ kind: "send", ...outgoing }) as const),
        { ...effect, then: [] },
      ]
    )
  ),
  model: { peers: 3, epochs: 1, restarts: 1 },
};

/** Breaks rule R5. */
const voteClearedOnStepDown: Mutant = {
  name: "vote-cleared-on-step-down",
  says: "a candidate or tracker that steps down forgets its vote in that epoch",
  mutate: mutateStateAfter((before, after, effects) => {
    const left = effects.some((effect) =>
      effect.kind === "emit" && effect.event.kind === "stepdown"
    );
    return left && after.epoch === before.epoch ? { ...after, votedFor: undefined } : after;
  }),
  model: { peers: 3, epochs: 1 },
};

/** Breaks rule R3. */
const voteClearedOnFollow: Mutant = {
  name: "vote-cleared-on-follow",
  says: "a peer that starts following a tracker forgets its vote in that epoch",
  mutate: mutateStateAfter((before, after) =>
    after.role === "follower" && after.tracker !== undefined && before.tracker !== after.tracker
      ? { ...after, votedFor: undefined }
      : after
  ),
  model: { peers: 3, epochs: 1 },
};

/**
 * Returns whether `event` is a vote request for the current epoch from a peer that wins the
 * tie-break against this peer.
 */
function isVoteRequestFromPrecedingPeer(state: State, event: Event): boolean {
  if (event.kind !== "message" || event.message.kind !== "VOTE") return false;
  const { from, message } = event;
  const { uri, peerId } = state.settings;
  return message.epoch === state.epoch && precedes(message.uri, from, uri, peerId);
}

/** Breaks rule R9. */
const founderBeginsAgain: Mutant = {
  name: "founder-begins-again",
  says: "a founding peer that lost its stored state acts as a new peer and votes again under its " +
    "old ID",
  mutate: (step) => (state, event, now, rnd) => {
    const { electorate, peerId } = state.settings;
    const isLost = event.kind === "boot" && event.disk.kind === "missing";
    if (!isLost || !electorate.includes(peerId)) return step(state, event, now, rnd);
    const disk = { kind: "ok", record: firstRecord(electorate) } as const;
    return step(state, { ...event, disk }, now, rnd);
  },
  model: { peers: 1, newcomers: 1, changes: 1, wipes: 1 },
};

/** Breaks rule R11, which requires a new election history (a generation) with its own epochs. */
const repairKeepsGeneration: Mutant = {
  name: "repair-keeps-generation",
  says:
    "a forced voter set starts no generation, so it elects in the same epochs as the old voters",
  mutate: (step) => (state, event, now, rnd) =>
    event.kind === "force"
      ? step(state, { kind: "force", epoch: event.epoch, voters: event.voters }, now, rnd)
      : step(state, event, now, rnd),
  model: { repairs: 1, invariants: ["I1"] },
};

/** The protocol requires a longer wait (rows 29 to 31 of the table in docs/internals/election.md). */
const noPatience: Mutant = {
  name: "no-patience",
  says: "a peer starts the next election round while votes are still being written to slow disks",
  mutate: mutateStateBefore((state, _event, now) => ({ ...state, votedAt: now })),
};

const leaseFromReceiveTime: Mutant = {
  name: "lease-from-receive-time",
  says:
    "a tracker starts its lease when a heartbeat reply arrives, instead of when the heartbeat " +
    "was sent",
  mutate: (step) => (state, event, now, rnd) => {
    if (event.kind !== "message" || event.message.kind !== "HB_R") {
      return step(state, event, now, rnd);
    }
    const { sent } = state;
    const { state: after, effects } = step(
      { ...state, sent: sent.map(() => now) },
      event,
      now,
      rnd,
    );
    return { state: after.role === "tracker" ? { ...after, sent } : after, effects };
  },
};

/** A restarted peer must wait, because it may have promised the tracker not to vote for a rival. */
const noBootStickiness: Mutant = {
  name: "no-boot-stickiness",
  says: "a restarted peer votes immediately, although it may have promised a tracker not to vote",
  mutate: mutateStateAfter((before, after) =>
    before.phase === "new" && after.phase === "up" ? { ...after, lastHeard: NEVER } : after
  ),
};

const noStickiness: Mutant = {
  name: "no-stickiness",
  says: "peers vote for a new candidate while they still receive heartbeats from the tracker",
  mutate: mutateStateBefore((state, event) =>
    event.kind === "message" && (event.message.kind === "VOTE" || event.message.kind === "PREVOTE")
      ? { ...state, lastHeard: NEVER }
      : state
  ),
};

const noCheckQuorum: Mutant = {
  name: "no-check-quorum",
  says: "a tracker does not step down when it loses contact with a quorum",
  mutate: mutateStateBefore((state, event, now) =>
    state.role === "tracker" && event.kind === "timer"
      ? { ...state, graceUntil: now + state.settings.timeoutMax }
      : state
  ),
};

/** Breaks rule R8. */
const leaseOfTheLost: Mutant = {
  name: "lease-of-the-lost",
  says: "a tracker renews its lease with replies from a peer that lost its stored votes",
  mutate: (step) => (state, event, now, rnd) => {
    if (event.kind !== "message" || event.message.kind !== "HB_R") {
      return step(state, event, now, rnd);
    }
    const { message } = event;
    if (message.incarnation > 0) return step(state, event, now, rnd);
    // Make the reply look as if its sender still had its vote record (incarnation 1), so that the
    // tracker uses it to renew the lease. Reset its voter set version to 0, so that it does not
    // also count as an acknowledgement of a new voter set.
    const forgedReply = { ...message, incarnation: 1, configEpoch: 0, configVersion: 0 };
    return step(state, { ...event, message: forgedReply }, now, rnd);
  },
};

/** Breaks rule R7. */
const nameOfALoser: Mutant = {
  name: "name-of-a-loser",
  says: "a candidate registers the tracker's name before it wins the election",
  mutate: mutateEffects((effects) =>
    effects.flatMap((effect): readonly Effect[] =>
      effect.kind === "emit" && effect.event.kind === "candidate"
        ? [effect, { kind: "register", epoch: effect.event.epoch }]
        : [effect]
    )
  ),
};

/** Breaks rule R10: the machine's clock was stopped during the sleep. */
const leaseOutlastsSleep: Mutant = {
  name: "lease-outlasts-sleep",
  says: "a tracker keeps its old lease after its machine wakes from sleep",
  mutate: (step) => (state, event, now, rnd) =>
    event.kind === "slept" ? { state, effects: [] } : step(state, event, now, rnd),
  model: { sleeps: 1 },
};

/** Breaks row 35 of the table in docs/internals/election.md: the followers may not receive the repetition. */
const repeatExtendsLease: Mutant = {
  name: "repeat-extends-lease",
  says: "a busy tracker extends its lease when it repeats a heartbeat, without waiting for replies",
  mutate: (step) => (state, event, now, rnd) => {
    const { state: after, effects } = step(state, event, now, rnd);
    if (after.repeatedAt <= state.repeatedAt) return { state: after, effects };
    const extended = { ...after, ackBase: Math.max(after.ackBase, now) };
    if (isServing(state, now)) return { state: extended, effects };
    const gained = {
      kind: "lease_gained",
      epoch: after.epoch,
      until: leaseUntil(extended),
    } as const;
    return { state: extended, effects: [...effects, { kind: "emit", event: gained }] };
  },
  model: { leases: true },
};

const endlessLease: Mutant = {
  name: "endless-lease",
  says: "a tracker's lease never expires, so the tracker serves until it learns of a later epoch",
  mutate: mutateStateAfter((_before, after) =>
    after.role === "tracker" && after.ackBase !== NEVER ? { ...after, ackBase: FOREVER } : after
  ),
};

/** The follower supports two trackers at once. */
const servantOfTwo: Mutant = {
  name: "servant-of-two",
  says: "a peer votes for a new candidate but keeps replying to the old tracker's heartbeats",
  mutate: (rules) => {
    const step = noStickiness.mutate(rules);
    return (state, event, now, rnd) => {
      if (event.kind !== "message" || state.role !== "follower") {
        return step(state, event, now, rnd);
      }
      const { message, from } = event;
      if (message.kind !== "HB" || message.epoch >= state.epoch) {
        return step(state, event, now, rnd);
      }
      const { effects } = step({ ...state, epoch: message.epoch, tracker: from }, event, now, rnd);
      return { state, effects: effects.filter(({ kind }) => kind === "send") };
    };
  },
};

/**
 * All mutants (election variants with a deliberate bug) that a scenario can enable with
 * `cluster.mutant`.
 */
export const MUTANTS: readonly Mutant[] = [
  cedeFromAnyRole,
  cedeWithoutWithdrawing,
  voteNotPersisted,
  voteClearedOnStepDown,
  voteClearedOnFollow,
  leaseFromReceiveTime,
  noBootStickiness,
  noStickiness,
  noCheckQuorum,
  nameOfALoser,
  leaseOfTheLost,
  founderBeginsAgain,
  leaseOutlastsSleep,
  endlessLease,
  servantOfTwo,
  noPatience,
  repairKeepsGeneration,
  repeatExtendsLease,
];

/** @throws InvalidOptionError if the name is unknown. The message lists the valid names. */
export function mutantOf(name: string): Mutant {
  const mutant = MUTANTS.find((one) => one.name === name);
  if (mutant !== undefined) return mutant;
  const names = MUTANTS.map((one) => one.name).join(", ");
  throw new InvalidOptionError("mutant", name, `one of ${names}`);
}

/**
 * Returns the election state machine function for `protocol`. If `mutant` names a deliberate bug,
 * the returned function contains that bug.
 *
 * @throws InvalidOptionError
 */
export function stepWith(mutant: string | undefined, protocol: Protocol = "troupe"): StepFunction {
  const step = stepOf(protocol);
  return mutant === undefined ? step : mutantOf(mutant).mutate(step);
}
