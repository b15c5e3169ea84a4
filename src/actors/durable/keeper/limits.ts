// Limits how many alarms and sent messages of one `keyed()` child run at the same time.

import { LinkedQueue } from "../../util/linked_queue.ts";
import type { Timing } from "./timing.ts";

/** The limit on concurrent first attempts. Retries have a separate limit of the same size. */
const MAX_CONCURRENT_ATTEMPTS = 128;
/** An attempt stops counting toward that limit after this time, because its key may hang. */
const SLOW_ATTEMPT_MS = 5_000;

/** Frees a slot. Further calls have no effect. */
export type Release = () => void;

/** A counting semaphore that serves its callers in order. */
export class Slots {
  #free: number;
  readonly #timing: Timing | undefined;
  readonly #waiting = new LinkedQueue<() => void>();

  /** With `timing`, a slow holder loses its slot. */
  constructor(count: number, timing?: Timing) {
    this.#free = count;
    this.#timing = timing;
  }

  async take(): Promise<Release> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    let isHeld = true;
    const release = (): void => {
      if (!isHeld) return;
      isHeld = false;
      timer?.[Symbol.dispose]();
      const next = this.#waiting.shift();
      if (next === undefined) this.#free++;
      else next();
    };
    const timer = this.#timing?.after(SLOW_ATTEMPT_MS, release);
    return release;
  }
}

export class Limits {
  readonly #firstAttempts: Slots;
  readonly #retries: Slots;
  /** Even a hanging key keeps its place, so that half of `maxActive` remains for calls. */
  readonly #places: Slots;
  readonly #keys = new Map<string, { attempts: number; readonly place: Promise<Release> }>();

  constructor(timing: Timing, maxActive: number) {
    const limit = Math.max(1, Math.min(MAX_CONCURRENT_ATTEMPTS, Math.floor(maxActive / 4)));
    this.#firstAttempts = new Slots(limit, timing);
    this.#retries = new Slots(limit, timing);
    this.#places = new Slots(Math.max(1, Math.floor(maxActive / 2)));
  }

  /** Resolves when an attempt for `key` may begin. Call the result once when it has ended. */
  async admit(key: string, isRetry: boolean): Promise<() => void> {
    const releaseSlot = await (isRetry ? this.#retries : this.#firstAttempts).take();
    const running = this.#keys.get(key) ?? { attempts: 0, place: this.#places.take() };
    if (running.attempts++ === 0) this.#keys.set(key, running);
    const releasePlace = await running.place;
    return () => {
      releaseSlot();
      if (--running.attempts > 0) return;
      this.#keys.delete(key);
      releasePlace();
    };
  }
}
