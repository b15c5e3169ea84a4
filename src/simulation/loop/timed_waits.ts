// The waits of a test for a virtual time or for a condition.

import { NotReachedError, StalledError } from "../errors.ts";
import { rejectWithAwaitingFrames } from "../../actors/util/awaiting_frames.ts";

interface TimedWait {
  readonly description: string;
  /** The virtual time at which the wait ends or times out. */
  readonly end: number;
  readonly from: number;
  /** The condition that ends the wait, or `undefined` if the wait simply lasts until `end`. */
  readonly holds: (() => boolean) | undefined;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
  /** Suppresses the unhandled rejection of the wait's promise. */
  readonly markHandled: () => void;
}

/**
 * The pending `advance`, `until` and `settle` calls of a test, which keep virtual time advancing.
 */
export class TimedWaits {
  readonly #pending = new Set<TimedWait>();
  readonly #describeWaits: () => readonly string[];

  /** @param describeWaits describes what each actor is waiting for, for error messages */
  constructor(describeWaits: () => readonly string[]) {
    this.#describeWaits = describeWaits;
  }

  get size(): number {
    return this.#pending.size;
  }

  /**
   * Starts a wait at the virtual time `now`. If a condition is given, the promise resolves when the
   * condition is true, and `ms` is the timeout. Otherwise, the promise resolves after `ms` virtual
   * milliseconds.
   *
   * @throws NotReachedError, StalledError, or any error that the condition throws
   */
  begin(
    description: string,
    now: number,
    ms: number,
    condition: (() => boolean) | undefined,
  ): Promise<void> {
    const promise = new Promise<void>((resolve, reject) => {
      let thrown = false;
      const check = (): boolean => {
        try {
          return thrown || condition?.() === true;
        } catch (error) {
          reject(error);
          thrown = true;
          return true;
        }
      };
      this.#pending.add({
        description,
        from: now,
        end: now + ms,
        holds: condition && check,
        resolve,
        reject,
        markHandled: () => void promise.catch(() => {}),
      });
    });
    return promise;
  }

  /** Returns whether a wait's condition is true, or it expires before the next event at `next`. */
  canEnd(next: number): boolean {
    for (const { end, holds } of this.#pending) {
      if (next > end || holds?.()) return true;
    }
    return false;
  }

  /**
   * Settles one pending wait, either because its condition is true or because its time expires
   * before `next`, the time of the next event. Returns the virtual time at which that wait ended,
   * or `undefined` if no wait can end yet.
   */
  endFirst(now: number, next: number): number | undefined {
    let first: TimedWait | undefined;
    for (const wait of this.#pending) {
      if (wait.holds?.()) {
        this.#pending.delete(wait);
        wait.resolve();
        return now;
      }
      if (next > wait.end && (first === undefined || wait.end < first.end)) first = wait;
    }
    if (first === undefined) return undefined;
    this.#pending.delete(first);
    const { description, end, from, holds } = first;
    if (holds !== undefined && next === Infinity) {
      rejectWithAwaitingFrames(
        first,
        () => new StalledError(description, now, this.#describeWaits()),
      );
      return now;
    }
    if (holds === undefined) first.resolve();
    else {
      rejectWithAwaitingFrames(
        first,
        () => new NotReachedError(description, end - from, this.#describeWaits()),
      );
    }
    return end;
  }

  fail(errorOf: (description: string) => Error): void {
    for (const { markHandled, reject, description } of this.#pending) {
      markHandled();
      reject(errorOf(description));
    }
    this.#pending.clear();
  }
}
