// The inputs (events) and outputs (effects) of the election state machine.

import type { PeerId, VoterSetChange } from "./config.ts";
import type { DurableRecord, RecordRead } from "./record.ts";
import type { TraceEvent } from "./trace.ts";
import type { Message, Outgoing } from "./wire.ts";

/** An input to the election state machine. The current time is passed to `step` separately. */
export type Event =
  /**
   * The first event after each start. It carries the vote record read from disk (see rows 1, 2 in
   * docs/internals/election.md).
   */
  | { readonly kind: "boot"; readonly disk: RecordRead }
  /**
   * The election timer fired. `generation` is the serial number from the `timer` effect that set
   * the timer. The state machine tolerates a timer that fires early, late, or after it was
   * replaced.
   */
  | { readonly kind: "timer"; readonly generation: number }
  /**
   * A message arrived. The code that delivers the event must guarantee that `from` is the real
   * sender.
   */
  | { readonly kind: "message"; readonly from: PeerId; readonly message: Message }
  /**
   * The disk write with the sequence number `write` has finished, and the messages that were
   * waiting for it have been sent.
   */
  | { readonly kind: "persisted"; readonly write: number; readonly incarnation: number }
  /**
   * The disk write with the sequence number `write` failed, and the messages that were waiting for
   * it were dropped.
   */
  | {
    readonly kind: "persist_failed";
    readonly write: number;
    readonly incarnation: number;
    readonly why: string;
  }
  /**
   * `peer` has exited (see row 27 in docs/internals/election.md). Ignored unless the option `downDetector` is
   * set.
   */
  | { readonly kind: "peer_down"; readonly peer: PeerId }
  /**
   * The cluster's name registry lists a tracker for `epoch`. A tracker of an older epoch then steps
   * down (see row 28 in docs/internals/election.md).
   */
  | { readonly kind: "registry_epoch"; readonly epoch: number }
  /**
   * `peer` has connected or disconnected, so the lag that it reported no longer applies (see row 34
   * in docs/internals/election.md).
   */
  | { readonly kind: "peer_changed"; readonly peer: PeerId }
  /** Replaces the list of peers outside the voter set that receive heartbeats. */
  | { readonly kind: "learners"; readonly peers: readonly PeerId[] }
  /**
   * Reports how many other voters this peer can currently reach. Until this event arrives, all
   * voters count as reachable. The peer postpones elections while it cannot reach a quorum.
   */
  | { readonly kind: "reach"; readonly voters: number }
  /**
   * Asks the tracker to add or remove a voter. It later emits `config_agreed` or `config_refused`.
   */
  | { readonly kind: "reconfigure"; readonly change: VoterSetChange }
  /**
   * Replaces the voter set by force, after so many voters have lost their stored votes that no
   * quorum is left. `epoch` must be higher than every epoch used so far. The peer ignores the event
   * unless `epoch` is higher than its own.
   */
  | {
    readonly kind: "force";
    readonly epoch: number;
    readonly voters: readonly PeerId[];
    /**
     * A new, unique ID that isolates the forced voter set from the old voters: votes count only
     * between peers with the same generation ID (see rule R11 in docs/internals/election.md). The ID is
     * required if a quorum of the old voters may still have their vote records. The peer ignores
     * the event unless this ID is newer than its own.
     */
    readonly generation?: string;
  }
  /**
   * The host's event loop lags by `ms` milliseconds, so a follower waits that much longer for
   * heartbeats. A value of 0 resets the lag.
   */
  | { readonly kind: "lag"; readonly ms: number }
  /**
   * The host is handling other messages, behind which the tracker's timer may be waiting (see row 35
   * in docs/internals/election.md).
   */
  | { readonly kind: "busy" }
  /**
   * The peer's clock may have stopped for `ms`, such as during system sleep. The host must deliver
   * this event before any other event after the sleep (see rule R10 in docs/internals/election.md).
   */
  | { readonly kind: "slept"; readonly ms: number }
  /**
   * Forces an election, as the `election` command does: a follower starts a pre-vote at once, and a
   * tracker resigns.
   */
  | { readonly kind: "campaign" }
  /** Makes a tracker resign (see row 25 in docs/internals/election.md). Other peers ignore this event. */
  | { readonly kind: "resign" }
  /**
   * The peer stops gracefully (see row 25 in docs/internals/election.md). It then ignores all events except
   * `boot`.
   */
  | { readonly kind: "stop" };

/**
 * A side effect, such as sending a message. The election state machine is pure, so it returns
 * effects for its caller (the host) to perform.
 */
export type Effect =
  /**
   * Write `record` durably to disk. Afterwards, send the messages in `then` and deliver a
   * `persisted` event with the sequence number `write`. Writes must reach the disk in order. The
   * state machine keeps handling other events during the write.
   */
  | {
    readonly kind: "persist";
    readonly write: number;
    readonly record: DurableRecord;
    readonly then: readonly Outgoing[];
  }
  | { readonly kind: "send"; readonly to: PeerId; readonly message: Message }
  /**
   * Deliver a `timer` event at `at`, in milliseconds on the peer's clock. This replaces the peer's
   * previous timer.
   */
  | { readonly kind: "timer"; readonly at: number; readonly generation: number }
  /**
   * Publish this peer in the cluster's name registry as the tracker of `epoch`. Retry until that
   * succeeds or an `unregister` effect follows.
   */
  | { readonly kind: "register"; readonly epoch: number }
  /**
   * Remove this peer's entry as the tracker of `epoch` from the name registry, if the entry is
   * still its own.
   */
  | { readonly kind: "unregister"; readonly epoch: number }
  | { readonly kind: "emit"; readonly event: TraceEvent };
