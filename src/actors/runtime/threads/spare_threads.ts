// Starts worker threads in advance, so that an actor does not have to wait for one.

import { clearTimeout, setTimeout } from "node:timers";
import { isDeepStrictEqual } from "node:util";
import { Worker } from "node:worker_threads";
import type { ThreadNeeds } from "../../definition.ts";
import { RUNTIME } from "../core/platform.ts";
import { CORES, environmentSnapshot, moduleUrl, workerEntry } from "./platform.ts";
import { THREAD_ENTRY } from "./thread_entry.ts";
import type { ThreadStart } from "./thread_script.ts";
import { collectCodeCache, scriptOf } from "./thread_script.ts";

/**
 * Some of troupe's built-in actors have their own entry point for a worker thread. This maps the
 * URL of such an actor's module to the URL of that entry point.
 */
const DEDICATED_ENTRIES: ReadonlyMap<string | undefined, URL> = new Map([
  [
    moduleUrl("../../../../workers/peer.ts", import.meta.url).href,
    moduleUrl("../../../../workers/peer_thread.ts", import.meta.url),
  ],
  [
    moduleUrl("../../../../workers/registry.ts", import.meta.url).href,
    moduleUrl("../../../../workers/registry_thread.ts", import.meta.url),
  ],
]);
/**
 * The URL of a small worker entry point that loads the thread's real, bundled CommonJS script,
 * using the V8 code cache to skip compilation.
 */
const RUN_SCRIPT = moduleUrl("../../../../workers/compiled.cjs", import.meta.url);
/**
 * Whether bundled entry scripts are used. They exist only in the compiled package, and only Node
 * runs them.
 */
const USES_ENTRY_SCRIPTS = RUNTIME === "node" && THREAD_ENTRY.pathname.endsWith(".js");
/**
 * The URL prefix of troupe's own actor modules, which are safe to preload. A user's module may have
 * side effects, which must not run before its actor is started.
 */
const BUILT_IN_MODULES_URL = new URL(".", THREAD_ENTRY).href;

/**
 * The maximum number of threads that are started in advance at once. More would only slow each
 * other down.
 */
const MAX_PRESTARTED_THREADS = 2 * CORES;

/**
 * The delay between a thread's exit and the start of a spare thread, so that the start does not
 * compete with the other threads' recovery.
 */
const SPARE_START_DELAY_MS = 250;

/** A thread that was started in advance and has no actor yet. */
interface SpareThread {
  readonly worker: Worker;
  readonly needs: ThreadNeeds;
  /** The environment that the thread copied when it started. See {@linkcode inheritedEnvironment}. */
  readonly environment: string | undefined;
  /**
   * Whether the thread is kept for a future restart. If false, it was started for an upcoming spawn
   * (see {@linkcode SpareThreads.expect}).
   */
  readonly kept: boolean;
  /** Removes the thread from the list of spare threads, for example when it exits. */
  readonly gone: () => void;
}

/**
 * Worker threads that were started in advance and wait for an actor. They do not keep the process
 * alive.
 */
export class SpareThreads {
  readonly #keepsSpare: boolean;
  readonly #spareStartDelayMs: number;
  #waiting: SpareThread[] = [];
  /**
   * The queue of threads that should be started in advance (see {@linkcode expect}) but have not
   * been started yet.
   */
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

  /**
   * Returns a worker that matches `needs`: a spare worker if there is one, and otherwise a new
   * worker. Discards the spare workers that were started before `process.env` changed.
   */
  take(needs: ThreadNeeds): Worker {
    this.#terminateWhere((each) => each.environment !== inheritedEnvironment(each.needs));
    const found = this.#waiting.find((each) => haveSameNeeds(each.needs, needs));
    if (found === undefined) {
      // If `expect()` planned to start this thread in advance, cancel that, so that the thread is
      // not started twice.
      const next = this.#expected.findIndex((each) => haveSameNeeds(each, needs));
      if (next >= 0) this.#expected.splice(next, 1);
      return start(needs);
    }
    const { worker, gone } = found;
    gone();
    worker.off("error", gone);
    worker.off("exit", gone);
    worker.ref();
    this.#startAhead();
    return worker;
  }

  /**
   * Starts `threads` in advance and in parallel, because the caller is about to request them one
   * after another. Disposing the result terminates any of them that were never requested.
   */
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

  /**
   * Schedules the start of a spare thread with the same `needs` as a thread that has exited, so
   * that the next restart is fast.
   */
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
    while (this.#waiting.length < MAX_PRESTARTED_THREADS && !this.#closed) {
      const needs = this.#expected.shift();
      if (needs === undefined) return;
      this.#add(needs, false);
    }
  }

  /** Starts a spare thread that does not keep the process alive. */
  #add(needs: ThreadNeeds, kept: boolean): void {
    const worker = start(needs);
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

/** Creates a `Worker` with the entry module, heap limits and options that `needs` specifies. */
function start(needs: ThreadNeeds): Worker {
  const { oldMb, youngMb } = needs.heap ?? {};
  const { name, env, execArgv } = needs.worker ?? {};
  const module = preloadableModule(needs);
  const entry = DEDICATED_ENTRIES.get(module) ?? THREAD_ENTRY;
  const script = USES_ENTRY_SCRIPTS && entry !== THREAD_ENTRY ? scriptOf(entry) : undefined;
  const given: ThreadStart = { ...(module && { module }), ...(script && { script }) };
  const worker = new Worker(workerEntry(script ? RUN_SCRIPT : entry), {
    workerData: given,
    ...(name !== undefined && { name }),
    ...(env !== undefined && { env }),
    ...(execArgv !== undefined && { execArgv: [...execArgv] }),
    resourceLimits: {
      ...(oldMb !== undefined && { maxOldGenerationSizeMb: oldMb }),
      ...(youngMb !== undefined && { maxYoungGenerationSizeMb: youngMb }),
    },
  });
  if (script !== undefined) collectCodeCache(worker, script);
  return worker;
}

/** Returns the environment that a new thread would inherit, unless the thread has its own `env`. */
function inheritedEnvironment({ worker }: ThreadNeeds): string | undefined {
  return worker?.env === undefined ? environmentSnapshot() : undefined;
}

/** Returns the module that a thread may preload, or `undefined` for a user's module. */
function preloadableModule({ module }: ThreadNeeds): string | undefined {
  return module?.startsWith(BUILT_IN_MODULES_URL) ? module : undefined;
}

/**
 * Returns whether two thread specifications are interchangeable: they have the same heap limits,
 * preloaded module and worker options.
 */
function haveSameNeeds(a: ThreadNeeds, b: ThreadNeeds): boolean {
  return a.heap?.oldMb === b.heap?.oldMb && a.heap?.youngMb === b.heap?.youngMb &&
    preloadableModule(a) === preloadableModule(b) && isDeepStrictEqual(a.worker, b.worker);
}
