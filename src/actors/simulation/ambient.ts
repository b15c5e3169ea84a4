// The hooks through which global timers, clocks and random functions are redirected to a
// simulation. `troupe/testing` provides the implementation, because it cannot run in a browser.

import type { ErrorClasses } from "../codec/error_codec.ts";
import type { Random } from "../mod.ts";
import type { ModuleExports } from "../runtime/core/import_module.ts";
import type { LocalClock } from "./thread_loop.ts";
import type { HistoryObserver } from "./search/coverage.ts";

/**
 * The clock, randomness and callbacks of one simulated thread. When code in that thread calls a
 * global API such as `setTimeout` or `Math.random`, the call is redirected to this object.
 */
export interface SimulatedEnvironment {
  readonly clock: LocalClock;
  readonly random: Random;
  /** Runs `work` in real time, and pauses virtual time until it finishes. */
  real<T>(work: () => T | PromiseLike<T>): Promise<T>;
  /** Reports a write to the real file system through `api`, such as `fs.promises.writeFile`. */
  writesRealFile(api: string): void;
  /** The error classes that this thread has registered. Absent for the main thread. */
  readonly errorClasses: ErrorClasses | undefined;
  /** Called when a simulated global timer, such as one from `setTimeout`, fires. */
  timerFires(): void;
  /** Reports something that the seed does not control. `what` completes "An actor ...". */
  unsimulated(what: string): void;
  /**
   * Reports an uncaught exception or unhandled rejection to the simulation. Returns `true` if the
   * simulation takes over the error and counts the run as failed.
   */
  stray(error: unknown): boolean;
}

/** Platform hooks that make the libraries used by actors run on simulated time and randomness. */
export interface PlatformHooks {
  /** Installs the hooks for one simulated world, until the result is disposed. */
  open(): Disposable;
  /**
   * Runs `fn`, and all async work that it starts, in `environment`. If `environment` is
   * `undefined`, uses the real platform.
   */
  within<T>(environment: SimulatedEnvironment | undefined, fn: () => T): T;
  /**
   * Calls `fn` with the real timers, clock and file system. Reports its writes to real files, and
   * the timers that it leaves behind, to the simulated thread `caller`.
   */
  onBehalfOf<T>(caller: SimulatedEnvironment, fn: () => T | PromiseLike<T>): Promise<T>;
  /**
   * Bundles the module at `url` with all of its imports except troupe. Returns a function that
   * evaluates a fresh copy of the bundle.
   */
  bundle(url: string): Promise<() => Promise<ModuleExports>>;
  /** Replaces the bundle locations in `text` with the corresponding source locations. */
  mapToSources(text: string): string;
  /**
   * Calls `test`. Whenever the test records an operation for a linearizability check, or runs such
   * a check, `observer` is notified.
   */
  observing<T>(observer: HistoryObserver, test: () => T): T;
}

let platformHooks: PlatformHooks | undefined;

/** Sets the platform hooks that test worlds use from now on. */
export function setPlatformHooks(hooks: PlatformHooks): void {
  platformHooks = hooks;
}

/** Returns the platform hooks, or `undefined` until `troupe/testing` has been imported. */
export function getPlatformHooks(): PlatformHooks | undefined {
  return platformHooks;
}
