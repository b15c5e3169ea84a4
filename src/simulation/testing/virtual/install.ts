// Patches the platform's APIs so that simulated actors get their world's time and randomness, even
// inside libraries. All other callers get the real behavior.

import { AsyncLocalStorage } from "node:async_hooks";
import { syncBuiltinESMExports } from "node:module";
import { scopeErrorClasses } from "../../../actors/codec/error_codec.ts";
import { RUNTIME } from "../../../actors/runtime/core/platform.ts";
import { suppressUncaught } from "../../../actors/runtime/core/stray_errors.ts";
import { setPlatformHooks } from "../../ambient.ts";
import type { HistoryObserver } from "../../search/coverage.ts";
import { patchAtomics } from "./atomics.ts";
import { patchChannels } from "./channels.ts";
import { patchClockReaders } from "./clock_readers.ts";
import { patchDenoIo } from "./deno_io.ts";
import { patchExit } from "./exit.ts";
import { patchIo } from "./io.ts";
import { patchLocks } from "./locks.ts";
import { forgetEditedFiles, isOwnModule } from "./modules/files.ts";
import { ModuleTable } from "./modules/table.ts";
import { observeModuleHooks } from "./modules/test_hooks.ts";
import { ENVIRONMENT } from "./patch.ts";
import { patchRandomness } from "./randomness.ts";
import { patchRateLimiters } from "./rate_limiters.ts";
import { observeRealTimers, runRealCall } from "./real_calls.ts";
import { observeRealResources } from "./real_resources.ts";
import { patchTime } from "./time.ts";

const OBSERVER = new AsyncLocalStorage<HistoryObserver>();

/** The current values of the globals that tests commonly mock, for detecting new mocks. */
const mockableGlobals = (): readonly unknown[] => [
  Date,
  Date.now,
  setTimeout,
  setInterval,
  setImmediate,
  Math.random,
  performance.now,
];
let seen: readonly unknown[] = [];

/** Lets actors keep virtual time and seeded randomness while other code sees a test's mocks. */
function repatchIfMocked(): void {
  if (mockableGlobals().every((fn, i) => fn === seen[i])) return;
  patchTime();
  patchRandomness();
  seen = mockableGlobals();
}

const isStray = (error: unknown): boolean => ENVIRONMENT.getStore()?.stray(error) === true;

/** Returns the observer of the current `everySeed` or `everyCrash` run, or undefined if none. */
export function currentObserver(): HistoryObserver | undefined {
  return OBSERVER.getStore();
}

/** Runs at import time, because modules that load later may capture the platform's functions. */
function install(): void {
  // Register the handler for uncaught errors before Deno's test runner adds its own listener.
  const filter = suppressUncaught(isStray);
  observeRealTimers();
  repatchIfMocked();
  patchClockReaders();
  patchRateLimiters();
  patchAtomics();
  patchLocks();
  patchChannels();
  patchIo();
  if (RUNTIME === "deno") patchDenoIo();
  observeModuleHooks();
  patchExit();
  syncBuiltinESMExports();
  scopeErrorClasses(() => ENVIRONMENT.getStore()?.errorClasses);
  setPlatformHooks({
    open() {
      filter();
      observeRealResources();
    },
    within(environment, fn) {
      if (environment !== undefined) repatchIfMocked();
      return ENVIRONMENT.run(environment, fn);
    },
    createModules: (pauseTime) => new ModuleTable(pauseTime),
    isOwnModule,
    forgetEditedFiles,
    onBehalfOf: runRealCall,
    observing: (observer, test) => OBSERVER.run(observer, test),
  });
}

install();
