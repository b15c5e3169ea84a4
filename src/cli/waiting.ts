// Helpers that wait for a promise, an abort signal or a timeout.

import type { Clock } from "../actors/mod.ts";
import { unlessAborted } from "../actors/clock.ts";

export { unlessAborted };

/** Resolves when `signal` is aborted. */
export function waitForAbort(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener("abort", () => resolve(), { once: true });
  });
}

/** Resolves after `ms`, or rejects with the signal's reason. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const over = new Promise<void>((resolve) => timer = setTimeout(resolve, ms));
  return unlessAborted(over, signal).finally(() => clearTimeout(timer));
}

/** The length of the steps in which {@linkcode excludePauses} counts time. */
const STEP_MS = 20;

/**
 * Returns timers that count only the time in which this thread gets to run. A timer is a chain of
 * short timers, so a pause of any length counts as one step.
 */
export function excludePauses(clock: Pick<Clock, "setTimeout">): Pick<Clock, "setTimeout"> {
  return {
    setTimeout(fn: () => void, ms: number): Disposable {
      let timer: Disposable;
      const wait = (leftMs: number): void => {
        const next = leftMs > STEP_MS ? () => wait(leftMs - STEP_MS) : fn;
        timer = clock.setTimeout(next, Math.min(leftMs, STEP_MS));
      };
      wait(ms);
      return { [Symbol.dispose]: () => timer[Symbol.dispose]() };
    },
  };
}

/** Aborts its signal if no progress is reported within a time limit. */
export class Watchdog implements Disposable {
  readonly #ms: number;
  readonly #clock: Pick<Clock, "setTimeout">;
  readonly #controller = new AbortController();
  #timer: Disposable | undefined;
  #isDisposed = false;

  /** The time limit of `ms` milliseconds starts now. */
  constructor(ms: number, clock: Pick<Clock, "setTimeout">) {
    this.#ms = ms;
    this.#clock = clock;
    this.reset();
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Reports progress, which restarts the time limit. */
  reset(): void {
    this.#timer?.[Symbol.dispose]();
    if (this.#isDisposed) return;
    this.#timer = this.#clock.setTimeout(() => {
      const seconds = this.#ms / 1_000;
      this.#controller.abort(
        new Error(`no progress for ${seconds} s; this machine may be overloaded`),
      );
    }, this.#ms);
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#timer?.[Symbol.dispose]();
  }
}
