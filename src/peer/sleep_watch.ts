// Notices that the machine has slept: the monotonic clock stands meanwhile on some systems, the time of day on none.
import type { Clock } from "../actor/mod.ts";

/** Milliseconds that the time of day may gain between two looks: it is told in whole ones, and systems mend it in small steps. */
const GRAIN = 10;

/** Compares the two clocks whenever a peer acts. */
export class SleepWatch {
  readonly #clock: Pick<Clock, "now" | "wall">;
  /** How far the time of day was ahead of the monotonic clock at the last look, at most. */
  #ahead = Infinity;
  #awake = 0;
  #slept = 0;

  constructor(clock: Pick<Clock, "now" | "wall">) {
    this.#clock = clock;
  }

  /** The last moment before the sleep that was noticed, ms on the monotonic clock. */
  get awake(): number {
    return this.#awake;
  }

  /** Milliseconds that it has slept since the last {@linkcode take}; 0 for none. A time of day that was set ahead counts, too. */
  look(): number {
    // A thread may lose its core between two readings.
    const [before, wall, after] = [this.#clock.now(), this.#clock.wall(), this.#clock.now()];
    const gained = wall - after - this.#ahead;
    this.#ahead = wall - before;
    if (gained > GRAIN) this.#slept += gained;
    if (this.#slept === 0) this.#awake = before;
    return this.#slept;
  }

  /** The same, for who acts on it. */
  take(): number {
    const slept = this.look();
    this.#slept = 0;
    return slept;
  }
}
