// Helpers for the database clients that users pass in, whatever the database.

import type { Clock } from "../../actors/mod.ts";

export type Timers = Pick<Clock, "setTimeout">;

/** The part of an `EventEmitter` through which a database client reports a lost connection. */
interface ErrorEmitter {
  on?(event: "error", listener: () => void): unknown;
}

const guardedClients = new WeakSet<ErrorEmitter>();

/** Keeps a lost connection from ending the process, as an `error` event without a listener would. */
export function ignoreErrorEvents(client: ErrorEmitter): void {
  if (!guardedClients.has(client)) client.on?.("error", () => {});
  guardedClients.add(client);
}

/** Returns a client's error message, which is empty if a host with several addresses is down. */
export function describeFailure(error: unknown): string {
  const { message, code } = Object(error);
  return String(message || (code ?? error));
}

/**
 * Settles like `reply`, or rejects with `timeoutError()` after `ms` milliseconds. The last tenth
 * has its own timer, so that a process that was paused or blocked first reads a waiting reply.
 */
export function awaitReply<T>(
  timers: Timers,
  reply: Promise<T>,
  ms: number,
  timeoutError: () => Error,
): Promise<T> {
  return new Promise((resolve, reject) => {
    let timer = timers.setTimeout(() => {
      timer = timers.setTimeout(() => reject(timeoutError()), 0.1 * ms);
    }, 0.9 * ms);
    const cancel = (): void => timer[Symbol.dispose]();
    reply.then(resolve, reject).then(cancel);
  });
}
