// The wire format of events on the control socket, event filters, and a buffer of recent events.

import type { NodeId, SystemEvent } from "../mod.ts";
import { timeOf } from "../observer/time_of_day.ts";
import { isRecord } from "../util/records.ts";

/** An event as JSON. `node` is the ID of the thread that emitted it. */
export interface WireEvent {
  readonly kind: string;
  /** Milliseconds since the cluster started. */
  readonly at: number;
  /** The wall-clock time in ISO 8601 format. */
  readonly time: string;
  readonly node: string;
  readonly actor?: string | undefined;
  readonly name?: string | undefined;
  readonly data: Readonly<Record<string, unknown>>;
}

function toWire(event: SystemEvent): WireEvent {
  const { kind, at, node, actor, name, data } = event;
  const time = timeOf(event).toISOString();
  return { kind, at: Math.round(at * 1000) / 1000, time, node: String(node), actor, name, data };
}

/** The result's data contains only JSON values, and `actor` is not restored. */
export function fromWire(event: WireEvent): SystemEvent {
  const { kind, at, node, name, data } = event;
  const time = Date.parse(event.time);
  return { kind, at, time, node: node as NodeId, actor: undefined, name, data };
}

export function isWireEvent(value: unknown): value is WireEvent {
  return isRecord(value) && typeof value["kind"] === "string" &&
    typeof value["at"] === "number" && typeof value["time"] === "string" &&
    isRecord(value["data"]);
}

export interface EventFilter {
  /** Exact kinds, or prefixes such as `election.*`. An empty list matches all kinds. */
  readonly kinds?: readonly string[];
  /** The IDs of the peers whose events match. An empty list matches all events. */
  readonly peers?: readonly string[];
}

export function matchesEventFilter(
  { kinds = [], peers = [] }: EventFilter,
  { kind, data }: Pick<SystemEvent, "kind" | "data">,
): boolean {
  const peer = data["peer"];
  return (kinds.length === 0 || kinds.some((wanted) => matchesKind(wanted, kind))) &&
    (peers.length === 0 || (typeof peer === "string" && peers.includes(peer)));
}

function matchesKind(wanted: string, kind: string): boolean {
  return wanted.endsWith("*") ? kind.startsWith(wanted.slice(0, -1)) : kind === wanted;
}

/** The number of recent events that are kept for later subscribers. */
const EVENT_BUFFER_SIZE = 5_000;

/**
 * Distributes the events of a cluster to subscribers, and keeps the most recent events in a ring
 * buffer.
 */
export class EventFeed {
  readonly #buffer: WireEvent[] = [];
  readonly #subscribers = new Set<(event: WireEvent) => void>();
  /** The index of the oldest event once the ring buffer is full. */
  #oldest = 0;

  /** Returns the `limit` most recent events that match `filter`, oldest first. */
  last(limit: number, filter: EventFilter): WireEvent[] {
    if (limit === 0) return [];
    const inOrder = [...this.#buffer.slice(this.#oldest), ...this.#buffer.slice(0, this.#oldest)];
    return inOrder.filter((event) => matchesEventFilter(filter, event)).slice(-limit);
  }

  /** Calls `fn` for each future event that matches `filter`, until the result is disposed of. */
  subscribe(filter: EventFilter, fn: (event: WireEvent) => void): Disposable {
    const reader = (event: WireEvent): void => {
      if (matchesEventFilter(filter, event)) fn(event);
    };
    this.#subscribers.add(reader);
    return { [Symbol.dispose]: () => void this.#subscribers.delete(reader) };
  }

  add(event: SystemEvent): void {
    const wire = toWire(event);
    if (this.#buffer.length < EVENT_BUFFER_SIZE) this.#buffer.push(wire);
    else {
      this.#buffer[this.#oldest] = wire;
      this.#oldest = (this.#oldest + 1) % EVENT_BUFFER_SIZE;
    }
    for (const reader of [...this.#subscribers]) reader(wire);
  }
}
