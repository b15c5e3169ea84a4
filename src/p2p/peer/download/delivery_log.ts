// Collects the chunk deliveries of one download for its events.
//
// Deliveries have no event of their own, because each event costs time on real threads, and shifts
// the times of a seeded simulation.

import type { Clock } from "../../../actors/mod.ts";
import type { PeerEvents } from "../events.ts";

type ChunkDeliveries = Pick<PeerEvents["download.progress"], "chunks">;

/** The number of deliveries at which the log is full. The next progress event then empties it. */
const FULL_LOG_LENGTH = 256;

export class DeliveryLog {
  readonly #clock: Pick<Clock, "now">;
  readonly #deliveries: { readonly index: number; readonly from: string; readonly at: number }[] =
    [];

  constructor(clock: Pick<Clock, "now">) {
    this.#clock = clock;
  }

  add(index: number, from: string): void {
    this.#deliveries.push({ index, from, at: this.#clock.now() });
  }

  /** Empties the log, and returns its deliveries as the fields of an event that is emitted now. */
  take(): ChunkDeliveries {
    if (this.#deliveries.length === 0) return {};
    const now = this.#clock.now();
    return {
      chunks: this.#deliveries.splice(0)
        .map(({ index, from, at }) => ({ index, from, msAgo: now - at })),
    };
  }

  takeIfFull(): ChunkDeliveries {
    return this.#deliveries.length < FULL_LOG_LENGTH ? {} : this.take();
  }
}
