// Schedules callbacks at the same points of the event loop on Node and Deno.

import { clearInterval, setInterval } from "node:timers";
import { MessageChannel } from "node:worker_threads";
import { afterEvents, afterPromises, RUNTIME } from "../core/platform.ts";

/** Calls `fn` at the end of the current event loop iteration, after all microtasks have run. */
export function atEndOfIteration(fn: () => void): void {
  // Call `process.nextTick` from a microtask, so that `fn` runs after all other microtasks. Use a
  // promise for the microtask, because on Node `queueMicrotask` is slower: it creates an async
  // resource.
  void Promise.resolve().then(() => afterPromises(fn));
}

/**
 * Calls `fn` after one event loop iteration, in which the thread receives any pending messages from
 * other threads but does not sleep. The pending call does not necessarily keep the thread alive.
 *
 * On Deno, a thread that always has local work polls for messages only on every 31st iteration.
 * Those iterations take about 80 µs, as long as waking from sleep. To avoid that delay, the thread
 * schedules `fn` by posting a message to itself. It then has no local work, so Deno polls
 * immediately.
 */
export const afterNextPoll: (fn: () => void) => void = RUNTIME === "node"
  ? afterEvents
  : afterSelfMessage;

/** Calls `fn` after timers and ports have been served, and keeps the thread alive until then. */
export const yieldToOthers: (fn: () => void) => void = RUNTIME === "node" ? afterEvents : (fn) => {
  const awake = setInterval(() => {}, 1_000);
  // Wait two event loop iterations. Each wait works by posting a message from this thread to
  // itself, and the first such message may overtake pending messages from other threads.
  afterNextPoll(() =>
    afterNextPoll(() => {
      clearInterval(awake);
      fn();
    })
  );
};

const waiting: (() => void)[] = [];
let selfChannel: MessageChannel | undefined;
let users = 0;

function afterSelfMessage(fn: () => void): void {
  // Post this thread's message to itself on the next tick. If it were posted now, it would be
  // handled in the same event loop iteration, and repeated calls would starve all other work.
  if (waiting.push(fn) === 1) afterPromises(postToSelf);
}

function postToSelf(): void {
  if (waiting.length === 0) return;
  if (selfChannel === undefined) {
    selfChannel = new MessageChannel();
    selfChannel.port1.on("message", runWaiting);
    selfChannel.port1.unref();
  }
  selfChannel.port2.postMessage(0);
}

function runWaiting(): void {
  for (const fn of waiting.splice(0)) fn();
}

/**
 * Registers a user of {@linkcode afterNextPoll}. Its channel closes when the last user is disposed,
 * because Deno's tests report open ports and timers as leaks.
 */
export function useEventLoop(): Disposable {
  users++;
  return {
    [Symbol.dispose]() {
      if (--users > 0) return;
      selfChannel?.port1.close();
      selfChannel?.port2.close();
      selfChannel = undefined;
      // Finish both steps of each pending `yieldToOthers`, which clears its timer.
      runWaiting();
      runWaiting();
    },
  };
}
