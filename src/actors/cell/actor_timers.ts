// Implements the timers and sleeps of one actor, which end when the actor exits.

import { type Clock, timerHandle } from "../clock.ts";
import type { Callback } from "./mailbox.ts";

/**
 * The timers of one actor. Their callbacks go through the mailbox, and are cancelled when the actor
 * exits.
 */
export class ActorTimers {
  readonly #clock: Clock;
  readonly #post: (callback: Callback) => void;
  /** The pending timers with their delays. */
  readonly #running = new Map<Disposable, number>();
  /** The timers for whose end {@linkcode whenEnded} waits. */
  #awaited: { readonly timers: Set<Disposable>; readonly listener: () => void } | undefined;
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

  /** The delay with which the oldest pending timer was set, if there is one. */
  get pendingDelay(): number | undefined {
    return this.#running.values().next().value;
  }

  /** Calls `listener` when all timers that are pending now have ended. Replaces an earlier one. */
  whenEnded(listener: () => void): void {
    this.#awaited = { timers: new Set(this.#running.keys()), listener };
  }

  #noteEnd(timer: Disposable): void {
    const awaited = this.#awaited;
    if (awaited?.timers.delete(timer) && awaited.timers.size === 0) awaited.listener();
  }

  /** Queues `fn` after `ms`. Disposing of the result cancels it, even if it is already queued. */
  after(ms: number, fn: Callback): Disposable {
    let isCancelled = false;
    const timer = this.#clock.setTimeout(() => {
      this.#running.delete(handle);
      this.#post(() => isCancelled ? undefined : fn());
      this.#noteEnd(handle);
    }, ms);
    const handle = timerHandle(() => {
      isCancelled = true;
      this.#running.delete(handle);
      timer[Symbol.dispose]();
      this.#noteEnd(handle);
    });
    this.#running.set(handle, ms);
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
    for (const timer of this.#running.keys()) timer[Symbol.dispose]();
  }
}
