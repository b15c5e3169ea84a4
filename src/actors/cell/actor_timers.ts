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
  readonly #running = new Map<Disposable, { readonly ms: number; readonly postpones: boolean }>();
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
    return this.#running.values().next().value?.ms;
  }

  listPending(): Disposable[] {
    return [...this.#running.keys()];
  }

  /** Returns the pending timers that postpone the idle stop of a key. */
  listPostponing(): Disposable[] {
    return this.listPending().filter((timer) => this.#running.get(timer)!.postpones);
  }

  /** Calls `listener` when the pending `timers` have ended. Replaces an earlier listener. */
  whenEnded(timers: readonly Disposable[], listener: () => void): void {
    this.#awaited = { timers: new Set(timers), listener };
  }

  #noteEnd(timer: Disposable): void {
    const awaited = this.#awaited;
    if (awaited?.timers.delete(timer) && awaited.timers.size === 0) awaited.listener();
  }

  /** Queues `fn` after `ms`. Disposing of the result cancels it, even if it is already queued. */
  after(ms: number, fn: Callback, postpones: boolean = false): Disposable {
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
    this.#running.set(handle, { ms, postpones });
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

  /** Cancels all timers, and rejects pending sleeps. An error costs a stack trace. */
  clear(createError: () => Error): void {
    let why: Error | undefined;
    for (const end of this.#sleeping) end(why ??= createError());
    this.#sleeping.clear();
    for (const timer of this.#running.keys()) timer[Symbol.dispose]();
  }
}
