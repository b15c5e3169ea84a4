// The interface between a protocol and the model checker, and the packed fault budget.

import type { PeerId } from "../../../distributed/election/mod.ts";

/** A sent message. It may be delivered at any later time, repeatedly, or never. */
export interface Sent {
  readonly from: number;
  /** The receivers as a bit set: bit `p` is set if the message was sent to peer `p`. */
  readonly to: number;
  /**
   * Whether the message can also affect peers other than its receivers. See
   * {@linkcode Protocol.delivered}.
   */
  readonly public: boolean;
  /** The serialized message. Messages with the same sender, receivers and text are equal. */
  readonly text: string;
}

/** A kind of fault that the model checker can inject. */
export type Fault = "restart" | "wipe" | "diskFault";

/** How many faults of each kind one run may have. */
export type FaultBudget = Readonly<Record<Fault, number>>;

export interface InvariantViolation {
  /** The ID of the invariant, such as `I1`. See src/lab/election/invariants/. */
  readonly invariant: string;
  readonly message: string;
}

/** A possible step of a peer, with its result. */
export interface Outcome<L> {
  /** The peer's state afterwards. */
  readonly local: L;
  readonly sent: readonly Sent[];
  readonly fault?: Fault;
  readonly broken?: InvariantViolation;
  /** Returns a readable description of the event and the peer's reaction. */
  readonly label: () => string;
  /** The kinds of events that occur in the step, such as `win`, for coverage reports. */
  readonly tags: readonly string[];
}

/**
 * A protocol that the model checker can search. `L` is the memory and disk state of one peer. Peers
 * are numbered from 0. All methods must be pure, because each result is computed once and reused.
 */
export interface Protocol<L> {
  readonly peers: number;
  start(peer: number): L;
  /** Returns a key that is equal for equal peer states. */
  key(local: L): string;
  /** The steps that a peer may take at any time, faults included. */
  spontaneous(peer: number, local: L): readonly Outcome<L>[];
  /**
   * Returns the steps that the message `sent` enables at `peer`. A message marked `public` can also
   * enable steps at peers that it was not sent to.
   */
  delivered(peer: number, local: L, sent: Sent): readonly Outcome<L>[];
  /**
   * Returns whether `sent` is obsolete for the peer: it can never again change the peer's state,
   * and the peer will never send a conflicting message. The search drops messages that are obsolete
   * for all peers, and throws if an obsolete message changes the current state.
   */
  isObsolete(peer: number, local: L, sent: Sent): boolean;
  /** Returns a violation if no run may contain both messages. */
  conflict(a: Sent, b: Sent): InvariantViolation | undefined;
  /** Returns the name of a peer for counterexamples. */
  name(peer: number): string;
  /** Describes the state of a peer in a few words. */
  describe(local: L): string;
}

/** Fault counts packed into an integer, with one byte per kind. */
export type PackedFaults = number;

/** The packed value of a single fault of each kind. */
export const FAULT_UNIT: Readonly<Record<Fault, PackedFaults>> = {
  restart: 1,
  wipe: 1 << 8,
  diskFault: 1 << 16,
};

/** The maximum number of faults of one kind in a search. */
export const MAX_FAULTS_PER_KIND = 255;

/** Packs `counts` into an integer. Each count must be at most {@linkcode MAX_FAULTS_PER_KIND}. */
export function packFaults(counts: Readonly<Record<Fault, number>>): PackedFaults {
  let packed = 0;
  for (const fault of Object.keys(FAULT_UNIT) as Fault[]) {
    packed += counts[fault] * FAULT_UNIT[fault];
  }
  return packed;
}

/** Returns whether `used` is at most `allowed` for every kind of fault. */
export function fitsBudget(used: PackedFaults, allowed: PackedFaults): boolean {
  return (used & 0xff) <= (allowed & 0xff) && (used & 0xff00) <= (allowed & 0xff00) &&
    (used & 0xff0000) <= (allowed & 0xff0000);
}

/** Returns the address of a peer in the models. */
export function uriOf(peer: PeerId): string {
  return `peer://${peer}`;
}
