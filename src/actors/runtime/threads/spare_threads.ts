// Starts worker threads in advance, so that an actor does not have to wait for one.

import { clearTimeout, setTimeout } from "node:timers";
import { isDeepStrictEqual } from "node:util";
import type { Worker } from "node:worker_threads";
import type { ThreadNeeds } from "../../definition.ts";
import { countParallelJobs } from "./machine_limits.ts";
import { environmentSnapshot } from "./portability.ts";
import { preloadableModule, startWorker } from "./start_worker.ts";

/** More threads that start at once would only slow each other down. */
const MAX_PRESTARTED_THREADS_PER_CORE = 2;

/** A spare thread waits after an exit, so that it does not compete with the recovery of others. */
const SPARE_START_DELAY_MS = 250;

/** A thread that was started in advance and has no actor yet. */
interface SpareThread {
  readonly worker: Worker;
  readonly needs: ThreadNeeds;
  /** The environment that the thread copied when it started. See {@linkcode inheritedEnvironment}. */
  readonly environment: string | undefined;
  /** True if the thread is kept for a future restart, and false if it is for an expected spawn. */
  readonly kept: boolean;
  /** Removes the thread from the list of spare threads, for example when it exits. */
  readonly gone: () => void;
}

/** Worker threads that were started in advance. They do not keep the process alive. */
export class SpareThreads {
  readonly #keepsSpare: boolean;
  readonly #spareStartDelayMs: number;
  #waiting: SpareThread[] = [];
  /** The threads that were passed to {@linkcode expect} but have not been started yet. */
  #expected: ThreadNeeds[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;
  #closed = false;

  /**
   * @param keeps whether to keep a spare thread after the first thread exits
   * @param later milliseconds between a thread's exit and the start of the spare thread
   */
  constructor(keeps: boolean, later: number = SPARE_START_DELAY_MS) {
    this.#keepsSpare = keeps;
    this.#spareStartDelayMs = later;
  }

  /** Prefers a spare worker, but discards those that were started before `process.env` changed. */
  take(needs: ThreadNeeds): Worker {
    this.#terminateWhere((each) => each.environment !== inheritedEnvironment(each.needs));
    const found = this.#waiting.find((each) => haveSameNeeds(each.needs, needs));
    if (found === undefined) {
      // If `expect()` planned to start this thread in advance, cancel that, so that the thread is
      // not started twice.
      const next = this.#expected.findIndex((each) => haveSameNeeds(each, needs));
      if (next >= 0) this.#expected.splice(next, 1);
      return startWorker(needs);
    }
    const { worker, gone } = found;
    gone();
    worker.off("error", gone);
    worker.off("exit", gone);
    worker.ref();
    this.#startAhead();
    return worker;
  }

  /** Starts `threads` early and in parallel. Disposing of the result terminates the unused ones. */
  expect(threads: readonly ThreadNeeds[]): Disposable {
    this.#expected.push(...threads);
    this.#startAhead();
    return {
      [Symbol.dispose]: () => {
        this.#expected = [];
        this.#terminateWhere(({ kept }) => !kept);
      },
    };
  }

  /** Schedules a spare thread like the thread that has exited, so that the next restart is fast. */
  keep(needs: ThreadNeeds): void {
    if (!this.#keepsSpare || this.#closed) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      if (this.#waiting.some((each) => each.kept && haveSameNeeds(each.needs, needs))) return;
      this.#terminateWhere(({ kept }) => kept);
      this.#add(needs, true);
    }, this.#spareStartDelayMs).unref();
  }

  /** Terminates all spare threads, and starts no new ones. */
  close(): void {
    this.#closed = true;
    this.#expected = [];
    clearTimeout(this.#timer);
    this.#terminateWhere(() => true);
  }

  /** Starts the threads that were passed to {@linkcode expect}, up to the limit on idle threads. */
  #startAhead(): void {
    while (this.#expected.length > 0 && !this.#closed) {
      if (this.#waiting.length >= MAX_PRESTARTED_THREADS_PER_CORE * countParallelJobs()) return;
      this.#add(this.#expected.shift()!, false);
    }
  }

  /** Starts a spare thread that does not keep the process alive. */
  #add(needs: ThreadNeeds, kept: boolean): void {
    const worker = startWorker(needs);
    const gone = (): void => {
      this.#waiting = this.#waiting.filter((each) => each.worker !== worker);
    };
    this.#waiting.push({ worker, needs, environment: inheritedEnvironment(needs), kept, gone });
    worker.unref();
    // Discard a failed spare thread silently. The next spawn starts a new thread and reports the
    // error.
    worker.on("error", gone);
    worker.on("exit", gone);
  }

  #terminateWhere(which: (waiting: SpareThread) => boolean): void {
    for (const { worker, gone } of this.#waiting.filter(which)) {
      worker.terminate().catch(() => {});
      gone();
    }
  }
}

/** Returns the environment that a new thread would inherit, unless the thread has its own `env`. */
function inheritedEnvironment({ worker }: ThreadNeeds): string | undefined {
  return worker?.env === undefined ? environmentSnapshot() : undefined;
}

function haveSameNeeds(a: ThreadNeeds, b: ThreadNeeds): boolean {
  return a.heap?.oldMb === b.heap?.oldMb && a.heap?.youngMb === b.heap?.youngMb &&
    preloadableModule(a) === preloadableModule(b) && isDeepStrictEqual(a.worker, b.worker);
}
