// Starts worker threads in advance, so that an actor does not have to wait for one.

import { clearTimeout, setTimeout } from "node:timers";
import { isDeepStrictEqual } from "node:util";
import { Worker } from "node:worker_threads";
import type { ThreadNeeds } from "../../definition.ts";
import { RUNTIME } from "../core/platform.ts";
import { CORES, environmentSnapshot, moduleUrl, workerEntry } from "./portability.ts";
import { THREAD_ENTRY } from "./thread_entry.ts";
import type { ThreadStart } from "./thread_script.ts";
import { collectCodeCache, scriptOf } from "./thread_script.ts";

/** The thread entry points of the built-in actors that have their own, by module URL. */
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
/** A small entry point that loads the thread's bundled CommonJS script with the V8 code cache. */
const RUN_SCRIPT = moduleUrl("../../../../workers/compiled.cjs", import.meta.url);
/** Bundled entry scripts exist only in the compiled package, and only Node runs them. */
const USES_ENTRY_SCRIPTS = RUNTIME === "node" && THREAD_ENTRY.pathname.endsWith(".js");
/**
 * The URL prefix of troupe's own actor modules, which are safe to preload. A user's module may have
 * side effects, which must not run before its actor is started.
 */
const BUILT_IN_MODULES_URL = new URL(".", THREAD_ENTRY).href;

/** More threads that start at once would only slow each other down. */
const MAX_PRESTARTED_THREADS = 2 * CORES;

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

function haveSameNeeds(a: ThreadNeeds, b: ThreadNeeds): boolean {
  return a.heap?.oldMb === b.heap?.oldMb && a.heap?.youngMb === b.heap?.youngMb &&
    preloadableModule(a) === preloadableModule(b) && isDeepStrictEqual(a.worker, b.worker);
}
