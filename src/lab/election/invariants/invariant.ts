// The types for invariants, their input events and their violations, and a formatter for
// violations.

import type { PeerId, TraceEvent } from "../../../distributed/election/mod.ts";
import type { ClaimVerifier } from "./claims.ts";

/** Describes the cluster whose trace is checked. */
export interface CheckerSetup {
  /** The initial voters. Later voter sets are read from the events. */
  readonly voters: readonly PeerId[];
  /**
   * Number of votes needed to win. Default: a majority of the current voters. A smaller value is
   * raised to the majority unless `unsafe` is set. The value is capped at the number of voters.
   */
  readonly quorum?: number;
  readonly unsafe?: boolean;
  /** The URI breaks ties between candidates (see `precedes`). Default: `peer://<id>`. */
  readonly uriOf?: (peer: PeerId) => string;
  /**
   * Whether all events arrive, in timestamp order, as in a simulation. On real threads, a crashed
   * peer loses its last events, and the events of two peers can arrive in either order. A missing
   * event then counts as a violation only when it can no longer arrive.
   *
   * @default false
   */
  readonly complete?: boolean;
  /** The timestamp, in milliseconds, that violation messages show as time zero. Default: 0. */
  readonly origin?: () => number;
  /** IDs of the invariants to check. Default: all. */
  readonly only?: readonly string[];
}

export interface InvariantContext {
  readonly setup: CheckerSetup;
  readonly claims: ClaimVerifier;
  /** Returns the number of votes needed to win under the voter set that `peer` currently holds. */
  quorumOf(peer: PeerId): number;
  votersOf(peer: PeerId): readonly PeerId[];
  precedes(a: PeerId, b: PeerId): boolean;
  broken(message: string, epoch: number, about: readonly PeerId[], key?: string): void;
}

/** Checks one event, and reports any violation through the invariant's context. */
export type InvariantHandler = (occurrence: Occurrence) => void;

/** A safety property of the election that is checked against the event trace. */
export interface Invariant {
  readonly id: string;
  readonly description: string;
  /** The event kinds that the invariant subscribes to. */
  readonly on: readonly ObservedEvent["kind"][];
  watch(context: InvariantContext): InvariantHandler;
}

/** An event that the election's host emits, in addition to the state machine's own trace events. */
type HostEvent =
  /** The vote record has reached the disk. Messages that depend on it have not been sent yet. */
  | { readonly kind: "stored"; readonly epoch: number; readonly votedFor: PeerId | undefined }
  /**
   * A tracker stepped down. `until` is the latest time at which its lease allowed it to serve, on
   * the clock that timestamps the events.
   */
  | { readonly kind: "served"; readonly epoch: number; readonly until: number }
  /**
   * The peer registered itself in the registry as the tracker of `epoch`. `highest` is the epoch of
   * the tracker that the registry now lists as current.
   */
  | { readonly kind: "registered"; readonly epoch: number; readonly highest: number }
  /** The peer crashed or stopped. */
  | { readonly kind: "down" };

/** Any peer event that the invariants can check. */
export type ObservedEvent = TraceEvent | HostEvent;

export interface Occurrence {
  /** Time of the event in milliseconds, on a clock that all peers share. */
  readonly at: number;
  readonly peer: PeerId;
  readonly event: ObservedEvent;
}

/** A violation of an invariant, with the events that prove it. */
export interface Violation {
  /** ID of the violated invariant, `I1` to `I10`. See src/lab/election/invariants/. */
  readonly invariant: string;
  readonly message: string;
  /** Reports with the same key describe one violation, and the later report is more complete. */
  readonly key?: string;
  /** The events that prove the violation, in the order in which they arrived. */
  readonly evidence: readonly Occurrence[];
}

/** Formats a violation as lines of text: the message, followed by one line per evidence event. */
export function formatViolation({ invariant, message, evidence }: Violation): string[] {
  return [`${invariant}: ${message}`, ...evidence.map(formatOccurrence)];
}

function formatOccurrence({ at, peer, event }: Occurrence): string {
  const { kind, ...rest } = event;
  const facts = Object.entries(rest).map(([name, value]) =>
    `${name} ${Array.isArray(value) ? value.join("+") : String(value)}`
  );
  return `  ${at.toFixed(3).padStart(12)} ms  ${peer}  ${kind}  ${facts.join(", ")}`.trimEnd();
}

const DEFAULT_CAPACITY = 1024;

/**
 * A map that evicts its oldest entry when full, so that memory use does not grow with the length of
 * a run.
 */
export class BoundedMap<K, V> {
  readonly #map = new Map<K, V>();
  readonly #capacity: number;

  constructor(most: number = DEFAULT_CAPACITY) {
    this.#capacity = most;
  }

  get(key: K): V | undefined {
    return this.#map.get(key);
  }

  set(key: K, value: V): void {
    this.#map.set(key, value);
    if (this.#map.size > this.#capacity) this.#map.delete(this.#map.keys().next().value!);
  }
}
