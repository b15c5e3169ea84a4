// Stops the timers and sockets that a thread's actors leave open from keeping the thread alive.
// The runtimes have no public interface for this. A leftover that is missed costs only time.

import process from "node:process";
import timers from "node:timers";

interface Leftover {
  unref?(): unknown;
}

interface Handle extends Leftover {
  /** Set for a server. */
  readonly listening?: boolean;
  close?(): unknown;
}

/** Deno's functions for sockets that `process._getActiveHandles()` does not list. */
const DENO_SOCKET_FUNCTIONS = ["serve", "listen", "listenTls", "connect", "connectTls"];

const pendingTimers = new Set<Leftover>();
let hasSockets = false;

/** Call this function before the thread runs any user code. */
export function trackLeftovers(): void {
  trackTimers();
  const deno = Reflect.get(globalThis, "Deno");
  if (deno !== undefined) DENO_SOCKET_FUNCTIONS.forEach((name) => unrefResults(deno, name));
}

/** Affects the timers and sockets that exist now. A socket still finishes its pending writes. */
export function unrefLeftovers(): void {
  const handles: Handle[] = Reflect.get(process, "_getActiveHandles")?.() ?? [];
  hasSockets ||= handles.length > 0;
  // Deno would free a server's port only after it has reported the thread's exit.
  for (const handle of handles) if (handle.listening) handle.close?.();
  for (const leftover of [...pendingTimers, ...handles]) leftover.unref?.();
}

/** Returns whether the thread may hold a port, even though its event loop is empty. */
export function mayHoldSockets(): boolean {
  return hasSockets;
}

/**
 * Node and Deno assign a timer's `_destroyed` when it starts and ends. Unlike a replacement of
 * `setTimeout()`, an accessor also sees the timers of `node:timers/promises`.
 */
function trackTimers(): void {
  const sample = timers.setTimeout(() => {});
  timers.clearTimeout(sample);
  // Bun's timers are native objects.
  if (!Object.hasOwn(sample, "_destroyed")) return;
  Object.defineProperty(Object.getPrototypeOf(sample), "_destroyed", {
    configurable: true,
    get(this: Leftover): boolean {
      return !pendingTimers.has(this);
    },
    set(this: Leftover, isDestroyed: boolean) {
      if (isDestroyed) pendingTimers.delete(this);
      else pendingTimers.add(this);
    },
  });
}

/** A socket can be unreferenced from the start, because troupe's ports keep the thread alive. */
function unrefResults(deno: object, name: string): void {
  const unref = (socket: Leftover): Leftover => {
    hasSockets = true;
    socket.unref?.();
    return socket;
  };
  const open = new Proxy(Reflect.get(deno, name), {
    apply(original, self, args) {
      const result: Leftover | Promise<Leftover> = Reflect.apply(original, self, args);
      return result instanceof Promise ? result.then(unref) : unref(result);
    },
  });
  Reflect.set(deno, name, open);
}
