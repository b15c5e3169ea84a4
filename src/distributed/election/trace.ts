// The trace events that describe the actions of an election step.

import type { PeerId, VoterSetChange } from "./config.ts";
import type { DenyReason } from "./wire.ts";

/** The peer's election role. */
export type Role = "learner" | "follower" | "precandidate" | "candidate" | "tracker";

/** Why a candidate or tracker stepped down. */
export type StepDownReason =
  /** A higher epoch exists (see rows 10, 17, 18, 20, 28 in docs/election.md). */
  | "higher_epoch"
  /** The round ended without quorum (see row 3 in docs/election.md). */
  | "timeout"
  /** Another peer is already the tracker of this epoch (see row 18 in docs/election.md). */
  | "tracker_found"
  /** A quorum no longer responds to the tracker (see row 24 in docs/election.md). */
  | "lease_lost"
  /** The tracker was asked to resign, or is stopping (see row 25 in docs/election.md). */
  | "resign"
  /**
   * Two trackers share one epoch, and the tracker with the larger URI steps down (see row 20 in
   * docs/election.md).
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

/**
 * An event emitted by an election step. These events are sufficient to check the invariants. The
 * host adds the peer, its incarnation and the time. Heartbeats are not traced.
 */
export type TraceEvent =
  | { readonly kind: "boot"; readonly epoch: number; readonly incarnation: number }
  | { readonly kind: "learner"; readonly why: LearnerReason; readonly detail: string }
  /** The voter set on disk differs from the configured set and takes precedence. */
  | {
    readonly kind: "config_kept";
    readonly kept: readonly PeerId[];
    readonly asked: readonly PeerId[];
  }
  /** A learner became a voter. */
  | { readonly kind: "voter"; readonly epoch: number }
  /** The peer adopted or created the voter set with the ID (`epoch`, `version`). */
  | {
    readonly kind: "config";
    readonly epoch: number;
    readonly version: number;
    readonly voters: readonly PeerId[];
    readonly before: readonly PeerId[];
  }
  /** A quorum has stored this voter set, so no tracker can be elected under an older set. */
  | {
    readonly kind: "config_agreed";
    readonly epoch: number;
    readonly version: number;
    readonly voters: readonly PeerId[];
  }
  /** A change was rejected. With `no_quorum`, `missing` lists the voters that do not respond. */
  | {
    readonly kind: "config_refused";
    readonly change: VoterSetChange;
    readonly why: ChangeRefusal;
    readonly missing?: readonly PeerId[];
  }
  /** The tracker stepped down before it applied the change. */
  | { readonly kind: "config_dropped"; readonly change: VoterSetChange }
  /** The host replaced the voter set by force. The new set has the ID (`epoch`, `version`). */
  | {
    readonly kind: "config_forced";
    readonly epoch: number;
    readonly version: number;
    readonly voters: readonly PeerId[];
    readonly before: readonly PeerId[];
  }
  /**
   * The peer adopted a voter set from a newer forced replacement of the voters, and raised its
   * epoch to `epoch`. `generation` is the ID of that replacement (see rule R11 in
   * docs/election.md).
   */
  | { readonly kind: "generation"; readonly generation: string; readonly epoch: number }
  /**
   * The set of unresponsive voters changed. `spare` is the number of additional voters that can
   * fail without losing the quorum.
   */
  | {
    readonly kind: "voters_missing";
    readonly epoch: number;
    readonly missing: readonly PeerId[];
    readonly spare: number;
  }
  /** A pre-vote for `epoch` begins after `fails` failed rounds. */
  | { readonly kind: "prevote"; readonly epoch: number; readonly fails: number }
  | { readonly kind: "prevote_grant"; readonly epoch: number; readonly candidate: PeerId }
  /** A pre-candidate yields to a peer with a smaller URI (see row 5 in docs/election.md). */
  | { readonly kind: "yield"; readonly epoch: number; readonly to: PeerId }
  /**
   * The peer became a candidate in a new epoch. `write` is the sequence number of the disk write
   * that stores the peer's vote for itself.
   */
  | { readonly kind: "candidate"; readonly epoch: number; readonly write: number }
  /**
   * The peer grants a vote. The reply is sent once the disk write with the sequence number `write`
   * has finished. `again` is true if the peer repeats an earlier vote (see row 12 in
   * docs/election.md).
   */
  | {
    readonly kind: "grant";
    readonly epoch: number;
    readonly candidate: PeerId;
    readonly write: number;
    readonly again: boolean;
  }
  | {
    readonly kind: "deny";
    readonly request: "prevote" | "vote";
    readonly epoch: number;
    readonly candidate: PeerId;
    readonly why: DenyReason;
  }
  /**
   * A candidate transfers its own vote to a peer with a smaller URI (see rule R4 in
   * docs/election.md). A `grant` follows.
   */
  | { readonly kind: "cede"; readonly epoch: number; readonly to: PeerId }
  /** The candidate counted a vote and now has `votes` of the `needed` votes. */
  | {
    readonly kind: "count";
    readonly epoch: number;
    readonly from: PeerId;
    readonly votes: number;
    readonly needed: number;
  }
  | {
    readonly kind: "win";
    readonly epoch: number;
    readonly tally: readonly PeerId[];
    readonly quorum: number;
  }
  | {
    readonly kind: "stepdown";
    readonly epoch: number;
    readonly role: "candidate" | "precandidate" | "tracker";
    readonly why: StepDownReason;
  }
  | {
    readonly kind: "adopt";
    readonly epoch: number;
    readonly before: number;
    readonly why: AdoptReason;
  }
  | { readonly kind: "follow"; readonly epoch: number; readonly tracker: PeerId }
  | {
    readonly kind: "forget";
    readonly epoch: number;
    readonly tracker: PeerId;
    readonly why: ForgetReason;
  }
  /** The peer requested the disk write with the sequence number `write`. */
  | {
    readonly kind: "persist";
    readonly write: number;
    readonly epoch: number;
    readonly votedFor: PeerId | undefined;
  }
  | { readonly kind: "persisted"; readonly write: number }
  | { readonly kind: "persist_failed"; readonly write: number; readonly why: string }
  | { readonly kind: "register"; readonly epoch: number }
  | { readonly kind: "unregister"; readonly epoch: number }
  /** A quorum responded. The tracker may serve until `until`, in milliseconds on its own clock. */
  | { readonly kind: "lease_gained"; readonly epoch: number; readonly until: number }
  | { readonly kind: "lease_lost"; readonly epoch: number; readonly until: number }
  /** The tracker's clock may have stopped for `ms`. It has no lease until a quorum responds. */
  | { readonly kind: "slept"; readonly epoch: number; readonly ms: number }
  | { readonly kind: "resign"; readonly epoch: number }
  /** The peer observed a violation of a safety invariant. See src/lab/invariants/. */
  | {
    readonly kind: "violation";
    readonly invariant: "I1";
    readonly epoch: number;
    readonly peers: readonly PeerId[];
  }
  /** The event loop's lag changed to `ms` milliseconds. `deadline` is the resulting timeout. */
  | {
    readonly kind: "lag";
    readonly ms: number;
    readonly deadline: number;
    /** The longest measured delay since the previous such event. The host adds this field. */
    readonly delay?: number;
  }
  | { readonly kind: "stop" };
