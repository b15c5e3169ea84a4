// Holds delayed messages in the receiving thread until they are due.

import timers from "node:timers";
import type { Envelope } from "../../codec/envelope.ts";
import type { Clock } from "../../mod.ts";
import { bisect } from "../../util/bisect.ts";
import { ArrivalOrder } from "../core/faults/message_rule.ts";
import type { LoadMeter } from "../core/thread_load.ts";
import type { Arrival } from "./packing.ts";

/** The longest single wait. Longer delays exceed the range of `setTimeout`. */
const MAX_WAIT_MS = 2 ** 31 - 1;

/**
 * The messages that are in flight on one direction of a link. They wait at the receiver, so that
 * they arrive even if their sender exits, pauses or blocks in the meantime.
 */
export class Arrivals {
  readonly #clock: Pick<Clock, "now">;
  readonly #deliver: (envelopes: readonly Envelope[]) => void;
  readonly #load: LoadMeter | undefined;
  /** Sorted by due time. */
  #inFlight: { readonly due: number; readonly envelopes: readonly Envelope[] }[] = [];
  readonly #order = new ArrivalOrder();
  #cancelTimer: (() => void) | undefined;
  readonly #waiters: (() => void)[] = [];

  constructor(
    clock: Pick<Clock, "now">,
    deliver: (envelopes: readonly Envelope[]) => void,
    load?: LoadMeter,
  ) {
    this.#load = load;
    this.#clock = clock;
    this.#deliver = deliver;
  }

  get isEmpty(): boolean {
    return this.#inFlight.length === 0;
  }

  /** Without an `arrival`, the messages wait only for earlier ordered messages. */
  add(envelopes: readonly Envelope[], arrival: Arrival | undefined): void {
    let due = arrival?.due ?? this.#clock.now();
    if (arrival?.isOrdered !== false) due = this.#order.place(due, arrival?.lane);
    const index = this.#countDue(due);
    this.#inFlight.splice(index, 0, { due, envelopes });
    if (index === 0) this.#deliverDue();
  }

  /** Calls `fn` when every ordered message has been delivered or discarded. */
  whenDelivered(fn: () => void): void {
    if (this.#countDue(this.#order.last) === 0) fn();
    else this.#waiters.push(fn);
  }

  /** Discards the messages. */
  close(): void {
    this.#inFlight = [];
    this.#deliverDue();
  }

  #countDue(time: number): number {
    return bisect(this.#inFlight.length, (i) => this.#inFlight[i]!.due <= time);
  }

  readonly #deliverDue = (): void => {
    const arrived = this.#inFlight.splice(0, this.#countDue(this.#clock.now()));
    this.#cancelTimer?.();
    const [next] = this.#inFlight;
    this.#cancelTimer = next && wakeAfter(next.due - this.#clock.now(), this.#deliverDue);
    for (const { envelopes, due } of arrived) this.#load?.onReceived(envelopes, due);
    if (arrived.length > 0) this.#deliver(arrived.flatMap(({ envelopes }) => envelopes));
    for (const fn of this.#waiters.splice(0)) this.whenDelivered(fn);
  };
}

/**
 * Calls `fn` after about `ms` milliseconds, possibly early, and returns a function that cancels the
 * call. Timers count whole milliseconds, so the last fraction is polled. The global timers are not
 * used, because a `slow` fault delays them.
 */
function wakeAfter(ms: number, fn: () => void): () => void {
  if (ms < 1) {
    const immediate = timers.setImmediate(fn);
    return () => timers.clearImmediate(immediate);
  }
  const timer = timers.setTimeout(fn, Math.min(Math.floor(ms), MAX_WAIT_MS));
  return () => timers.clearTimeout(timer);
}
