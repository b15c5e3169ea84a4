// A model of physical lines, which decides when file data has crossed from one peer to another.

import type { Clock } from "../../../actors/mod.ts";

/** The rates of a peer's line, in bytes per second. */
export interface LineRates {
  readonly up: number;
  readonly down: number;
}

/** Combines a line's setting and its ongoing faults. In each direction, the lowest rate wins. */
export function combineRates(all: readonly Partial<LineRates>[]): LineRates {
  return {
    up: Math.min(...all.map(({ up = Infinity }) => up)),
    down: Math.min(...all.map(({ down = Infinity }) => down)),
  };
}

/** A reply that is crossing the sender's uplink and the receiver's downlink. */
interface Flow {
  readonly from: string;
  /** `undefined` if the receiver is not a peer of this machine. */
  readonly to: string | undefined;
  readonly arrive: () => void;
  bytesLeft: number;
  bytesPerMs: number;
}

/** Rounding errors can leave a fraction of a byte. */
const NEGLIGIBLE_BYTES = 1e-3;

/**
 * The lines of one machine's peers. Replies are served in order: each gets the capacity that older
 * replies leave on both of its lines. A reply that a slow downlink holds back therefore leaves the
 * rest of the uplink to later replies. Nothing withdraws a reply, not even a crash.
 */
export class Lines {
  readonly #clock: Pick<Clock, "now" | "setTimeout">;
  #rates: ReadonlyMap<string | undefined, LineRates> = new Map();
  /** Oldest first. */
  #flows: Flow[] = [];
  /** The time at which `bytesLeft` of all flows was correct. */
  #updatedAt = 0;
  #timer: Disposable | undefined;

  constructor(clock: Pick<Clock, "now" | "setTimeout">) {
    this.#clock = clock;
  }

  /** Replaces all rates, also for the data that is on a line. Omitted peers have no limit. */
  setRates(rates: ReadonlyMap<string, LineRates>): void {
    this.#update(() => this.#rates = rates);
  }

  /** Resolves when `bytes` have crossed both lines. */
  carry(from: string, to: string | undefined, bytes: number): Promise<void> {
    return new Promise((arrive) =>
      this.#update(() => this.#flows.push({ from, to, arrive, bytesLeft: bytes, bytesPerMs: 0 }))
    );
  }

  /** In bytes per millisecond. */
  #rateOf(peer: string | undefined, direction: keyof LineRates): number {
    return (this.#rates.get(peer)?.[direction] ?? Infinity) / 1_000;
  }

  /** Applies `change` at the current time, and sets the timer for the next arrival. */
  #update(change?: () => void): void {
    const now = this.#clock.now();
    // A real timer can be late, so several replies may have arrived one after another.
    while (this.#updatedAt + this.#msToNextArrival() <= now) this.#advance(this.#msToNextArrival());
    this.#advance(Math.max(0, now - this.#updatedAt));
    change?.();
    this.#shareCapacity();
    this.#timer?.[Symbol.dispose]();
    this.#timer = this.#flows.length === 0
      ? undefined
      : this.#clock.setTimeout(() => this.#update(), this.#msToNextArrival());
  }

  #msToNextArrival(): number {
    return this.#flows.reduce(
      (ms, { bytesLeft, bytesPerMs }) => Math.min(ms, bytesLeft / bytesPerMs),
      Infinity,
    );
  }

  #advance(ms: number): void {
    this.#updatedAt += ms;
    for (const flow of this.#flows) flow.bytesLeft -= ms * flow.bytesPerMs;
    this.#shareCapacity();
  }

  /** Ends the flows that have arrived, and assigns a rate to each of the others. */
  #shareCapacity(): void {
    const upLeft = new Map<string, number>();
    const downLeft = new Map<string | undefined, number>();
    const unfinished: Flow[] = [];
    for (const flow of this.#flows) {
      const up = upLeft.get(flow.from) ?? this.#rateOf(flow.from, "up");
      const down = downLeft.get(flow.to) ?? this.#rateOf(flow.to, "down");
      flow.bytesPerMs = Math.min(up, down);
      if (flow.bytesLeft < NEGLIGIBLE_BYTES || flow.bytesPerMs === Infinity) {
        flow.arrive();
        continue;
      }
      upLeft.set(flow.from, up - flow.bytesPerMs);
      downLeft.set(flow.to, down - flow.bytesPerMs);
      unfinished.push(flow);
    }
    this.#flows = unfinished;
  }
}
