// Measures how late the main thread runs during a live run, which shows an overloaded machine.

import type { Clock } from "../../actors/mod.ts";

const INTERVAL_MS = 10;
/** Shorter delays also occur on an idle machine. */
const MIN_STALL_MS = 25;

/** Faults never block the main thread, so its delays come from the machine or from user code. */
export class LagMeter implements Disposable {
  /** The largest delay of a timer so far, in milliseconds. */
  max = 0;
  /** The sum of the long delays so far, in milliseconds. */
  stalledMs = 0;
  readonly #clock: Pick<Clock, "now" | "setTimeout">;
  #timer: Disposable;

  constructor(clock: Pick<Clock, "now" | "setTimeout">) {
    this.#clock = clock;
    this.#timer = this.#arm();
  }

  #arm(): Disposable {
    const due = this.#clock.now() + INTERVAL_MS;
    return this.#clock.setTimeout(() => {
      const delay = this.#clock.now() - due;
      this.max = Math.max(this.max, delay);
      if (delay > MIN_STALL_MS) this.stalledMs += delay;
      this.#timer = this.#arm();
    }, INTERVAL_MS);
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
  }
}
