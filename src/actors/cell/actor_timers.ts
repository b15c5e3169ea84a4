// Implements the timers and sleeps of one actor, which end when the actor exits.

import type { Clock } from "../clock.ts";
import type { Callback } from "./mailbox.ts";

/**
 * The timers of one actor. Their callbacks go through the mailbox, and are cancelled when the actor
 * exits.
 */
export class ActorTimers {
  readonly #clock: Clock;
  readonly #post: (callback: Callback) => void;
  readonly #running = new Set<Disposable>();
  readonly #sleeping = new Set<(why: Error) => void>();

  /** @param post queues a callback in the actor's mailbox */
  constructor(clock: Clock, post: (callback: Callback) => void) {
    this.#clock = clock;
    this.#post = post;
  }

  /** Whether a {@linkcode sleep} call is pending. */
  get sleeping(): boolean {
    return this.#sleeping.size > 0;
  }

  /** Queues `fn` after `ms`. Disposing of the result cancels it, even if it is already queued. */
  after(ms: number, fn: Callback): Disposable {
    const handle = new TimerHandle(this.#running);
    handle.timer = this.#clock.setTimeout(() => {
      this.#running.delete(handle);
      this.#post(() => handle.timer === undefined ? undefined : fn());
    }, ms);
    this.#running.add(handle);
    return handle;
  }

  /** Rejects if the actor exits. The wake-up bypasses the mailbox, which the caller may block. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const wake = (): void => {
        this.#sleeping.delete(end);
        resolve();
      };
      const timer = this.#clock.setTimeout(wake, ms);
      const end = (why: Error): void => {
        timer[Symbol.dispose]();
        reject(why);
      };
      this.#sleeping.add(end);
    });
  }

  /** Cancels all timers, and rejects pending sleeps with the error `why`. */
  clear(why: Error): void {
    for (const end of this.#sleeping) end(why);
    this.#sleeping.clear();
    for (const timer of this.#running) timer[Symbol.dispose]();
  }
}

/** This is a class because an object literal with a symbol key is slow to create. */
class TimerHandle implements Disposable {
  /** Undefined once the handle is disposed. */
  timer: Disposable | undefined;
  readonly #running: Set<Disposable>;

  constructor(running: Set<Disposable>) {
    this.#running = running;
  }

  [Symbol.dispose](): void {
    this.#running.delete(this);
    this.timer?.[Symbol.dispose]();
    this.timer = undefined;
  }
}
