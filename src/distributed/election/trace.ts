// The trace events that describe the actions of an election step.

import type { PeerId, VoterSetChange } from "./config.ts";
import type { DenyReason } from "./wire.ts";

/** The peer's election role. */
export type Role = "learner" | "follower" | "precandidate" | "candidate" | "tracker";

/** Why a candidate or tracker stepped down. */
export type StepDownReason =
  /** A higher epoch exists (see rows 10, 17, 18, 20, 28 in docs/internals/election.md). */
  | "higher_epoch"
  /** The round ended without quorum (see row 3 in docs/internals/election.md). */
  | "timeout"
  /** Another peer is already the tracker of this epoch (see row 18 in docs/internals/election.md). */
  | "tracker_found"
  /** A quorum no longer responds to the tracker (see row 24 in docs/internals/election.md). */
  | "lease_lost"
  /** The tracker was asked to resign, or is stopping (see row 25 in docs/internals/election.md). */
  | "resign"
  /**
   * Two trackers share one epoch, and the tracker with the larger URI steps down (see row 20 in
   * docs/internals/election.md).
   */
  | "violation"
  /** The voter set changed during the peer's candidacy. */
  | "config";

/** The source from which a peer learned of a higher epoch. */
export type AdoptReason = "vote" | "reply" | "heartbeat" | "registry" | "config";

/** Why a peer stopped following a tracker. */
export type ForgetReason = "timeout" | "resigned" | "down" | "campaign";

/** Why a peer cannot vote. */
export type LearnerReason =
  | "missing"
  | "torn"
  | "foreign"
  | "newer"
  | "not_in_electorate"
  | "removed";

/** Why a change to the voter set was rejected. */
export type ChangeRefusal =
  /** Only the tracker can change the voter set. */
  | "not_tracker"
  /** Another change is still pending. */
  | "busy"
  /** A tracker cannot remove itself. It must resign so that its successor can remove it. */
  | "resign_first"
  /** Too few voters of the new set respond to form a quorum. */
  | "no_quorum";

type InEpoch = {
  /** The epoch (election term). */
  readonly epoch: number;
};

type VoterSet = {
  /** The epoch in which the voter set was created. With `version`, it identifies the set. */
  readonly epoch: number;
  /** The version of the voter set. */
  readonly version: number;
  /** The voters. */
  readonly voters: readonly PeerId[];
};

/**
 * The events of election steps. These events are sufficient to check the invariants. The host adds
 * the peer, its incarnation and the time. Regular heartbeats are not traced.
 */
export interface ElectionSteps {
  /** A peer starts taking part in elections, with the epoch stored on its disk. */
  "election.boot": InEpoch & {
    /** 1 at the peer's first start, and higher after each restart. */
    readonly incarnation: number;
  };
  /**
   * A peer starts a pre-vote: it asks whether the voters would vote for it, without starting a new
   * epoch. `fails` counts its failed attempts.
   */
  "election.prevote": InEpoch & {
    /** The number of failed attempts. */
    readonly fails: number;
  };
  /** A peer grants a pre-vote to `candidate`. */
  "election.prevote_grant": InEpoch & {
    /** The peer that asked for the vote. */
    readonly candidate: PeerId;
  };
  /**
   * A peer stops collecting pre-votes, so that a rival with a higher priority can win. `to` names
   * the rival.
   *
   * @see row 5 in docs/internals/election.md
   */
  "election.yield": InEpoch & {
    /** The rival, which has a smaller URI. */
    readonly to: PeerId;
  };
  /** A peer becomes a candidate: it starts a new epoch, votes for itself and requests votes. */
  "election.candidate": InEpoch & {
    /** The sequence number of the disk write that stores the peer's vote for itself. */
    readonly write: number;
  };
  /**
   * A peer votes for `candidate`. `again` is true if it repeats an earlier vote.
   *
   * @see row 12 in docs/internals/election.md
   */
  "election.grant": InEpoch & {
    /** The peer that asked for the vote. */
    readonly candidate: PeerId;
    /** The sequence number of the disk write after which the reply is sent. */
    readonly write: number;
    /** Whether the peer repeats an earlier vote. */
    readonly again: boolean;
  };
  /** A peer denies a pre-vote or a vote. `why` is the reason. */
  "election.deny": InEpoch & {
    /** The denied request. */
    readonly request: "prevote" | "vote";
    /** The peer that asked for the vote. */
    readonly candidate: PeerId;
    /** The reason. */
    readonly why: DenyReason;
  };
  /**
   * A candidate withdraws and votes for a rival with a higher priority. `to` names the rival.
   *
   * @see rule R4 in docs/internals/election.md
   */
  "election.cede": InEpoch & {
    /** The rival, which has a smaller URI. An `election.grant` follows. */
    readonly to: PeerId;
  };
  /** A candidate received a vote from the peer `from`. */
  "election.count": InEpoch & {
    /** The voter. */
    readonly from: PeerId;
    /** The number of votes so far. */
    readonly votes: number;
    /** The number of votes needed to win. */
    readonly needed: number;
  };
  /** A candidate received a quorum of votes and became the tracker. */
  "election.win": InEpoch & {
    /** The peers that voted for the winner. */
    readonly tally: readonly PeerId[];
    /** The number of votes needed to win. */
    readonly quorum: number;
  };
  /**
   * A candidate or tracker stepped down. `why` is `higher_epoch` (a later election exists),
   * `timeout` (too few votes), `tracker_found`, `lease_lost`, `resign`, `violation` or `config`
   * (the voter set changed).
   */
  "election.stepdown": InEpoch & {
    /** The role that the peer gave up. */
    readonly role: "candidate" | "precandidate" | "tracker";
    /** The reason. */
    readonly why: StepDownReason;
  };
  /**
   * A quorum acknowledged the tracker, which now holds a lease. `until` is the expiry time in
   * milliseconds on the tracker's clock.
   */
  "election.lease_gained": InEpoch & {
    /** The expiry time, in milliseconds on the tracker's clock. */
    readonly until: number;
  };
  /**
   * The tracker steps down, because too few voters replied in time to renew its lease. Voters may
   * be down or unreachable, or the machine may be overloaded. Run `troupe doctor` to measure the
   * load.
   */
  "election.lease_lost": InEpoch & {
    /** The expiry time, in milliseconds on the tracker's clock. */
    readonly until: number;
  };
  /**
   * The tracker detected a clock jump, probably caused by system sleep. `ms` is how far the wall
   * clock moved ahead of the monotonic clock. The tracker stops serving requests until a quorum of
   * voters responds.
   */
  "election.slept": InEpoch & {
    /** How far the wall clock moved ahead of the monotonic clock, in milliseconds. */
    readonly ms: number;
  };
  /**
   * The tracker's next heartbeat is waiting behind other messages, so the tracker repeats its last
   * heartbeat to keep its role. The repetition does not extend its lease.
   */
  "election.backlog": InEpoch & {
    /** The time since the last regular heartbeat, in milliseconds. */
    readonly ms: number;
  };
  /**
   * A peer's event loop is delayed, so the peer extends its election timeout by `ms` milliseconds.
   * `ms` is a rounded and capped estimate, and 0 when the lag ends. `delay` is the longest measured
   * delay since the previous event. If many peers report lag, the machine is overloaded.
   */
  "election.lag": {
    /** The extension of the election timeout, in milliseconds. */
    readonly ms: number;
    /** The time at which the election timeout now expires. */
    readonly deadline: number;
    /**
     * The longest measured delay since the previous event, in milliseconds. The host adds this
     * field.
     */
    readonly delay?: number;
  };
  /** A peer learned that a newer epoch (election term) exists, and switched to that epoch. */
  "election.adopt": InEpoch & {
    /** The previous epoch. */
    readonly before: number;
    /** The source from which the peer learned of the epoch. */
    readonly why: AdoptReason;
  };
  /** A peer starts following `tracker`. */
  "election.follow": InEpoch & {
    /** The tracker. */
    readonly tracker: PeerId;
  };
  /**
   * A peer stops following `tracker`. `why` is `timeout` (no heartbeats), `resigned`, `down` (the
   * tracker's thread exited) or `campaign` (the peer starts an election).
   */
  "election.forget": InEpoch & {
    /** The former tracker. */
    readonly tracker: PeerId;
    /** The reason. */
    readonly why: ForgetReason;
  };
  /** The tracker resigns, on request or because it is stopping. */
  "election.resign": InEpoch;
  /**
   * A peer starts writing its epoch and vote to disk. `write` is the sequence number of the write.
   */
  "election.persist": InEpoch & {
    /** The sequence number of the disk write. */
    readonly write: number;
    /** The peer that received the vote, if any. */
    readonly votedFor: PeerId | undefined;
  };
  /** The disk write with sequence number `write` completed. */
  "election.persisted": {
    /** The sequence number of the disk write. */
    readonly write: number;
  };
  /** The disk write with sequence number `write` failed. */
  "election.persist_failed": {
    /** The sequence number of the disk write. */
    readonly write: number;
    /** The error message. */
    readonly why: string;
  };
  /** A new tracker asks the registry to register its name. */
  "election.register": InEpoch;
  /** A former tracker releases its name in the registry. */
  "election.unregister": InEpoch;
  /**
   * A peer became a learner (a peer that cannot vote). If the peer's vote record on disk is
   * unusable, `why` is `missing`, `torn` (damaged), `foreign` (written by another peer) or `newer`
   * (written in a newer format). If the peer is not in the voter set, `why` is `not_in_electorate`
   * or `removed`.
   */
  "election.learner": {
    /** The reason why the peer cannot vote. */
    readonly why: LearnerReason;
    /** More information about the reason. */
    readonly detail: string;
  };
  /** A peer became a voter. */
  "election.voter": InEpoch;
  /**
   * A voter stopped responding to the tracker, or started responding again. `missing` lists the
   * voters that have been silent for three seconds. `spare` is the number of additional voters that
   * can fail without losing the quorum.
   */
  "election.voters_missing": InEpoch & {
    /** The voters that have been silent for three seconds. */
    readonly missing: readonly PeerId[];
    /** The number of additional voters that can fail without losing the quorum. */
    readonly spare: number;
  };
  /** A peer adopted a new voter set. */
  "election.config": VoterSet & {
    /** The previous voters. */
    readonly before: readonly PeerId[];
  };
  /** A quorum has stored the new voter set. */
  "election.config_agreed": VoterSet;
  /**
   * The voter set on a peer's disk differs from the configured one. The peer keeps the stored set.
   */
  "election.config_kept": {
    /** The stored voters. */
    readonly kept: readonly PeerId[];
    /** The configured voters. */
    readonly asked: readonly PeerId[];
  };
  /** A change to the voter set was rejected. */
  "election.config_refused": {
    /** The rejected change. */
    readonly change: VoterSetChange;
    /** The reason. */
    readonly why: ChangeRefusal;
    /** With `no_quorum`, the voters that do not respond. */
    readonly missing?: readonly PeerId[];
  };
  /** The tracker stepped down before it applied a change to the voter set. */
  "election.config_dropped": {
    /** The change that was not applied. */
    readonly change: VoterSetChange;
  };
  /** `cluster.forceVoters` replaced a peer's voter set. */
  "election.config_forced": VoterSet & {
    /** The previous voters. */
    readonly before: readonly PeerId[];
  };
  /**
   * A peer joined a newer generation of elections. Creating a network or forcing its voter set
   * starts a generation.
   *
   * @see rule R11 in docs/internals/election.md
   */
  "election.generation": InEpoch & {
    /** The ID of the generation. */
    readonly generation: string;
  };
  /** A safety invariant was violated, such as by two trackers in one epoch (split brain). */
  "election.violation": InEpoch & {
    /** The ID of the invariant. */
    readonly invariant: "I1" | "I7";
    /** The peers that violate the invariant. */
    readonly peers: readonly PeerId[];
  };
  /** A peer stops taking part in elections. */
  "election.stop": object;
}

/** An event emitted by an election step. Its `kind` lacks the prefix `election.`. */
export type TraceEvent = {
  [K in keyof ElectionSteps]:
    & { readonly kind: K extends `election.${infer Step}` ? Step : never }
    & ElectionSteps[K];
}[keyof ElectionSteps];
