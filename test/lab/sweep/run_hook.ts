// Lets the system under test call the test synchronously, from any thread.

import { AsyncResource } from "node:async_hooks";
import { getEnvironmentData, isMainThread, setEnvironmentData } from "node:worker_threads";

const KEY = "sweep.hook";
const [IDLE, CALLED, ANSWERED, ANSWERED_LOAD] = [0, 1, 2, 3];

let hook: (() => unknown) | undefined;

/** Calls the test's function, and returns whether its result is `"load part"`. */
export function callHook(): boolean {
  if (isMainThread) return hook?.() === "load part";
  const state = getEnvironmentData(KEY) as Int32Array | false | undefined;
  if (!state) return false;
  while (Atomics.compareExchange(state, 0, IDLE, CALLED) !== IDLE);
  Atomics.wait(state, 0, CALLED);
  return Atomics.exchange(state, 0, IDLE) === ANSWERED_LOAD;
}

/** Applies to this thread, and to the threads that start later. */
export function setHook(fn: () => unknown): Disposable {
  // The binding keeps the callback out of the simulation.
  hook = AsyncResource.bind(fn);
  const state = new Int32Array(new SharedArrayBuffer(4));
  setEnvironmentData(KEY, state);
  const timer = setInterval(() => {
    if (Atomics.load(state, 0) !== CALLED) return;
    Atomics.store(state, 0, fn() === "load part" ? ANSWERED_LOAD : ANSWERED);
    Atomics.notify(state, 0);
  }, 1);
  return {
    [Symbol.dispose]() {
      clearInterval(timer);
      setEnvironmentData(KEY, false);
      hook = undefined;
    },
  };
}
