// The last requests that a worker thread handles before it exits or is terminated.

import { parentPort } from "node:worker_threads";
import type { ThreadHost } from "./host.ts";
import { exitAfterLastWork } from "./last_work.ts";

/** Makes a thread send its buffered events. The thread confirms with the same message. */
export const FLUSH = "troupe.flush";

/**
 * Makes a thread send its buffered events, close its ports and sleep until it is terminated.
 *
 * This postpones the teardown of a thread that is crashed on purpose. Freeing its heap takes
 * milliseconds and stalls other threads that allocate memory, just when those threads see its ports
 * close and must elect a new leader. The thread's exit is announced only after it is terminated,
 * because until then its I/O may continue and its sockets stay bound.
 */
export const SLEEP = "retire";

/**
 * Makes a thread without actors finish its last work and exit by itself. If the thread leaves
 * nothing open, it confirms with the same message, so that a successor need not await its teardown.
 */
export const EXIT = "troupe.exit";

/**
 * Handles {@linkcode FLUSH}, {@linkcode SLEEP} and {@linkcode EXIT} from the main thread.
 *
 * @param onExitRequested called when {@linkcode EXIT} arrives
 */
export function handleLastRequests(host: ThreadHost, onExitRequested: () => void): void {
  const owner = parentPort;
  if (owner === null) return;
  owner.on("message", (message) => {
    if (message === FLUSH) {
      host.flushWithEvents();
      owner.postMessage(FLUSH);
    } else if (message === SLEEP) {
      host.abandon();
      // Wait two event loop iterations, because ports close only at the end of an iteration.
      setImmediate(() => setImmediate(sleep));
    } else if (message === EXIT) {
      onExitRequested();
      host.allowExit();
      exitAfterLastWork(() => owner.postMessage(EXIT));
    }
  });
  owner.unref();
}

/** Blocks this thread until it is terminated. */
function sleep(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}
