// Defines the election events that the voter emits in addition to those of the election's steps.

import type { PeerId } from "../election/mod.ts";

/**
 * The events of the actor that runs the election, without the field `peer`, which they all have.
 */
export interface VoterEvents {
  /**
   * The disk that stores a peer's votes failed, became slow or recovered. `error` is set if a write
   * failed. `ms` is set if a write takes longer than the minimum election timeout. If neither field
   * is set, the disk has recovered.
   */
  "election.disk": {
    /** The error message, if a write failed. */
    readonly error?: string;
    /** The duration of a slow write, in milliseconds. */
    readonly ms?: number;
  };
  /** A peer's vote record is safely on disk. Messages that depend on the record are sent next. */
  "election.stored": {
    /** The epoch (election term). */
    readonly epoch: number;
    /** The peer that received the vote, if any. */
    readonly votedFor: PeerId | undefined;
  };
  /**
   * The tracker stopped serving requests, because it stepped down or because too few of the current
   * voters responded. `until` is the time at which serving ended, on the tracker's clock. `lapsed`
   * is the number of milliseconds between that time and this event.
   */
  "election.served": {
    /** The epoch (election term). */
    readonly epoch: number;
    /** The time at which serving ended, in milliseconds on the tracker's clock. */
    readonly until: number;
    /** The time between `until` and this event, in milliseconds. */
    readonly lapsed: number;
  };
  /** A peer rejected an invalid election message. */
  "election.refused": {
    /** The sender of the message. */
    readonly from: PeerId;
  };
  /** The election options are valid but probably a mistake. */
  "election.warning": {
    /** The warning. */
    readonly text: string;
  };
}
