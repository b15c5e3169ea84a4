// Runs work that is not simulated, such as module imports and `ctx.real` callbacks. Virtual time is
// paused while such work runs.

import { afterEvents, afterRealTime, ASYNC_CONTEXTS } from "../../actors/runtime/core/platform.ts";
import { CallbackEvent, type ThreadLoop, type WorldEvent } from "../thread_loop.ts";

/** The description of the event that delivers the result of a real call. */
export const REAL_RESULT = "real work ends";

/** The real time after which a call is assumed to be waiting for the next call. */
const MAX_WAIT_MS = 1_000;
/** The same limit for a callback that has exceeded it before, so that a search stays fast. */
const SHORT_WAIT_MS = 10;
const blockingSources = new Set<string>();

export interface RealCall<T = unknown> {
  readonly loop: ThreadLoop;
  /** The virtual time at which the actor receives the result. */
  readonly dueAt: number;
  /** Names the call and its actor in error messages. */
  readonly description: string;
  /** The source text of the callback. */
  readonly source: string;
  work(): T | PromiseLike<T>;
  /** Called if the next call has to start before this call has finished. */
  onOverlap(): void;
}

/** The non-simulated work that is in progress in one simulation. */
export class RealWork {
  readonly #tasks = new Set<Promise<unknown>>();
  /** The calls of the current virtual instant. `run` resolves with the event for the result. */
  readonly #calls: (RealCall & { run(): Promise<WorldEvent> })[] = [];

  /** The calls that have begun and not finished. */
  readonly running: Set<RealCall> = new Set();
  finishedCalls = 0;

  get isPending(): boolean {
    return this.#tasks.size > 0;
  }

  /** Counts `work` as pending until it settles. */
  track(work: Promise<unknown>): void {
    const done: Promise<unknown> = work.catch(() => {}).then(() => this.#tasks.delete(done));
    this.#tasks.add(done);
  }

  async finish(): Promise<void> {
    await Promise.all(this.#tasks);
  }

  /** Queues `call`. The promise settles in a simulated event, at the call's due time. */
  start<T>(call: RealCall<T>): Promise<T> {
    const context = ASYNC_CONTEXTS.current();
    return new Promise((resolve) => {
      const run = async (): Promise<WorldEvent> => {
        const result = context.runInAsyncScope(async () => await call.work());
        this.running.add(call);
        await result.catch(() => {});
        this.running.delete(call);
        this.finishedCalls++;
        return new CallbackEvent(call.loop, REAL_RESULT, () => resolve(result));
      };
      if (this.#calls.push({ ...call, run }) === 1) this.track(this.#runCalls());
    });
  }

  /**
   * Runs the calls of one instant one at a time, so that the operating system cannot reorder them.
   * They take effect in the order of their due times, which the seed determines.
   */
  async #runCalls(): Promise<void> {
    await new Promise<void>((resolve) => afterEvents(resolve));
    const calls = this.#calls.splice(0).sort((a, b) => a.dueAt - b.dueAt);
    const results: Promise<WorldEvent>[] = [];
    for (const { run, source, onOverlap } of calls) {
      const result = run();
      if (results.push(result) === calls.length) break;
      const isInTime = await new Promise<boolean>((resolve) => {
        const ms = blockingSources.has(source) ? SHORT_WAIT_MS : MAX_WAIT_MS;
        const cancel = afterRealTime(ms, () => resolve(false));
        void result.then(cancel).then(() => resolve(true));
      });
      if (isInTime) continue;
      blockingSources.add(source);
      onOverlap();
    }
    for (const [i, event] of (await Promise.all(results)).entries()) {
      const { loop: { world }, dueAt } = calls[i]!;
      world.at(dueAt, event);
    }
  }
}
