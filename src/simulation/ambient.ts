// The hooks through which global timers, clocks and random functions are redirected to a
// simulation. `troupe/testing` provides the implementation, because it cannot run in a browser.

import type { ErrorClasses } from "../actors/codec/error_codec.ts";
import type { Random } from "../actors/mod.ts";
import type { ModuleExports } from "../actors/runtime/core/import_module.ts";
import type { LocalClock } from "./thread_loop.ts";
import type { HistoryObserver } from "./search/coverage.ts";

/** One simulated thread's replacement for global APIs such as `setTimeout` and `Math.random`. */
export interface SimulatedEnvironment {
  readonly clock: LocalClock;
  readonly random: Random;
  readonly threadName: string;
  /** Identifies the world. All of its threads share the same object. */
  readonly world: object;
  /** Runs `work` in real time, and pauses virtual time until it finishes. */
  real<T>(work: () => T | PromiseLike<T>): Promise<T>;
  /** Reports a write to the real file system through `api`, such as `fs.promises.writeFile`. */
  writesRealFile(api: string): void;
  /** Reports a call such as `console.log(...args)`. Returns whether the simulation traces it. */
  traceConsole(method: string, args: readonly unknown[]): boolean;
  /** The error classes that this thread has registered. Absent for the main thread. */
  readonly errorClasses: ErrorClasses | undefined;
  /** Called when a simulated global timer, such as one from `setTimeout`, fires. */
  timerFires(): void;
  /** Reports something that the seed does not control. `what` completes "An actor ...". */
  unsimulated(what: string): void;
  /**
   * Exits the thread as `process.exit(code)` does, and throws to unwind the caller's stack. Returns
   * on the main thread, whose exit ends the process.
   */
  exit(code: number): void;
  /** Returns whether the thread has exited, or its world has closed. */
  hasExited(): boolean;
  /** Calls `fn` as soon as {@linkcode hasExited} is true, unless the result is disposed first. */
  onExit(fn: () => void): Disposable;
  isWorldClosed(): boolean;
  /** Reports an uncaught error. Returns `true` if the simulation takes it and fails the run. */
  stray(error: unknown): boolean;
}

/** Runs `work` on the real platform while virtual time is paused, and returns its result. */
export type PauseTime = <T>(work: () => Promise<T>) => Promise<T>;

/** One simulated thread's own copies of modules. */
export interface ThreadModules {
  /** Evaluates the module at `url` and its imports, unless the thread has already done so. */
  import(url: string): Promise<ModuleExports>;
}

/** Platform hooks that make the libraries used by actors run on simulated time and randomness. */
export interface PlatformHooks {
  /** Called for each new simulated world. Reinstalls hooks that other code has replaced. */
  open(): void;
  /** Runs `fn` and its async work in `environment`, or on the real platform if `undefined`. */
  within<T>(environment: SimulatedEnvironment | undefined, fn: () => T): T;
  /**
   * Calls `fn` with the real timers, clock and file system. Reports its writes to real files, and
   * the timers that it leaves behind, to the simulated thread `caller`.
   */
  onBehalfOf<T>(caller: SimulatedEnvironment, fn: () => T | PromiseLike<T>): Promise<T>;
  /** Returns an empty table of modules for one simulated thread. */
  createModules(pauseTime: PauseTime): ThreadModules;
  /** Returns whether the module at `url` is a part of troupe, which all threads share. */
  isOwnModule(url: string): boolean;
  /** Makes new threads read the modules again if one of the user's files has been edited. */
  forgetEditedFiles(): void;
  /** Notifies `observer` of the linearizability checks in `test`, and of their operations. */
  observing<T>(observer: HistoryObserver, test: () => T): T;
}

let platformHooks: PlatformHooks | undefined;

export function setPlatformHooks(hooks: PlatformHooks): void {
  platformHooks = hooks;
}

/** Returns the platform hooks, or `undefined` until `troupe/testing` has been imported. */
export function getPlatformHooks(): PlatformHooks | undefined {
  return platformHooks;
}
