// Suppresses selected uncaught errors, and defers unhandled rejections while a simulation is
// stepping.

import { afterEvents, filterStrays } from "./platform.ts";

const suppressionRules = new Set<(error: unknown) => boolean>();
/**
 * Reinstalls the filter for uncaught errors if another package has replaced `process.emit`.
 * `undefined` until the first call of `suppressUncaught`.
 */
let reinstallFilter: (() => void) | undefined;

/**
 * Suppresses the uncaught exceptions and unhandled rejections for which `isExcused` returns true.
 * They neither crash this thread nor reach any listener. Other errors are not affected.
 *
 * Returns a function that installs the suppression by wrapping `process.emit`. Other packages can
 * replace that wrapper, so call the function before each error that must be suppressed.
 */
export function suppressUncaught(isExcused: (error: unknown) => boolean): () => void {
  suppressionRules.add(isExcused);
  return reinstallFilter ??= filterStrays({
    stray: (error, promise) =>
      [...suppressionRules].some((is) => is(error)) || deferRejection(promise, error),
    handled: (promise) => deferredRejections.delete(promise),
  });
}

/** The number of pending {@linkcode betweenSteps} callbacks. */
let pendingSteps = 0;
/** Promises that were rejected between steps and are still unhandled, with their reasons. */
const deferredRejections = new Map<unknown, unknown>();

/**
 * Schedules `fn`, the next step of a simulation, for the next event loop iteration. While any step
 * is scheduled, unhandled rejections are not reported. A test can therefore start several requests
 * and await them one by one, even if a later one rejects first. {@linkcode suppressUncaught} must
 * have been called before.
 */
export function betweenSteps(fn: () => void): void {
  pendingSteps++;
  afterEvents(() => {
    pendingSteps--;
    fn();
  });
}

/**
 * Defers an unhandled rejection if a simulation step is scheduled, and returns whether it did. The
 * rejection is raised again if it is still unhandled when no more steps are scheduled.
 */
function deferRejection(promise: unknown, reason: unknown): boolean {
  if (pendingSteps === 0 || promise === undefined) return false;
  deferredRejections.set(promise, reason);
  // Report the rejection as unhandled only after the simulation has had no scheduled step for two
  // consecutive event loop iterations. One is not enough: if the test handles the rejection at the
  // last moment, the `rejectionHandled` event arrives an iteration later.
  const check = (paused: boolean): void => {
    if (!deferredRejections.has(promise)) return;
    const pauses = pendingSteps === 0;
    if (!paused || !pauses) return afterEvents(() => check(pauses));
    deferredRejections.delete(promise);
    void Promise.reject(reason);
  };
  check(false);
  return true;
}
