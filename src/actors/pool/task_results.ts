// Settles the promises of a pool's tasks in order, and adds the awaiting functions to their errors.

import { AskAbortedError } from "../mod.ts";
import { addAwaitingFrames, rejectWithAwaitingFrames } from "../util/awaiting_frames.ts";
import type { Task } from "./assignments.ts";

const RESOLVED = Promise.resolve();

/**
 * A failure takes one microtask to find its awaiting functions. Results that follow it meanwhile
 * take a microtask too, so that they cannot overtake it. All other results settle at once.
 */
export class TaskResults {
  /** The number of results that wait for their microtask. */
  #delayed = 0;

  resolve(task: Task, value: unknown): void {
    this.#settleInOrder(task.resolve, value);
  }

  reject(task: Task, error: Error): void {
    // The caller may race the task against its own listener on the signal.
    if (error instanceof AskAbortedError) return this.#settleInOrder(task.reject, error);
    const reject = this.#countAsDelayed(task.reject);
    rejectWithAwaitingFrames({ resolve: task.resolve, reject }, () => {
      addAwaitingFrames(error);
      return error;
    });
  }

  #settleInOrder<T>(settle: (result: T) => void, result: T): void {
    if (this.#delayed === 0) return settle(result);
    void RESOLVED.then(this.#countAsDelayed(settle).bind(undefined, result));
  }

  /** Counts a result as delayed until the returned function settles it. */
  #countAsDelayed<T>(settle: (result: T) => void): (result: T) => void {
    this.#delayed++;
    return (result) => {
      this.#delayed--;
      settle(result);
    };
  }
}
