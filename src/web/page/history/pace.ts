// Converts between run time and real playback time.

import { indexAfter } from "./by_time.ts";

/** A time range, in milliseconds of run time. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/**
 * Maps run time to playback time. Playback has one normal speed, and a slower speed for short
 * periods that would otherwise be invisible. For example, an election takes about 2 ms.
 *
 * Speeds are in milliseconds of run time per millisecond of playback.
 */
export class Pace {
  readonly #slowed: readonly Span[];
  readonly #speed: number;
  readonly #slow: number;

  /** @param slowed the periods to play at the `slow` speed, sorted by time and not overlapping */
  constructor(slowed: readonly Span[], speed: number, slow: number) {
    this.#slowed = slowed;
    this.#speed = speed;
    this.#slow = Math.min(slow, speed);
  }

  /** Returns the playback speed at run time `t`. */
  at(t: number): number {
    const last = this.#slowed[this.#indexAfter(t) - 1];
    return last !== undefined && t < last.to ? this.#slow : this.#speed;
  }

  /** Returns the run time that playback reaches `ms` real milliseconds after run time `t`. */
  after(t: number, ms: number): number {
    let left = ms;
    for (let i = Math.max(0, this.#indexAfter(t) - 1); i < this.#slowed.length; i++) {
      const { from, to } = this.#slowed[i]!;
      if (t >= to) continue;
      if (t < from) {
        const reached = t + left * this.#speed;
        if (reached <= from) return reached;
        left -= (from - t) / this.#speed;
        t = from;
      }
      const reached = t + left * this.#slow;
      if (reached <= to) return reached;
      left -= (to - t) / this.#slow;
      t = to;
    }
    return t + left * this.#speed;
  }

  /** Returns the run time that was displayed `ms` real milliseconds before run time `t`. */
  before(t: number, ms: number): number {
    let left = ms;
    for (let i = this.#indexAfter(t) - 1; i >= 0; i--) {
      const { from, to } = this.#slowed[i]!;
      if (t > to) {
        const reached = t - left * this.#speed;
        if (reached >= to) return reached;
        left -= (t - to) / this.#speed;
        t = to;
      }
      const reached = t - left * this.#slow;
      if (reached >= from) return reached;
      left -= (t - from) / this.#slow;
      t = from;
    }
    return t - left * this.#speed;
  }

  /** Returns the real milliseconds that playback takes from run time `from` to run time `to`. */
  between(from: number, to: number): number {
    let ms = (to - from) / this.#speed;
    for (let i = Math.max(0, this.#indexAfter(from) - 1); i < this.#slowed.length; i++) {
      const slowed = this.#slowed[i]!;
      if (slowed.from >= to) break;
      const part = Math.min(to, slowed.to) - Math.max(from, slowed.from);
      if (part > 0) ms += part / this.#slow - part / this.#speed;
    }
    return ms;
  }

  /** Returns the index of the first slowed period that starts after `t`. */
  #indexAfter(t: number): number {
    return indexAfter(this.#slowed, t, ({ from }) => from);
  }
}
