// Distinguishes the exit of a call's target from the exit of an actor behind that target.
//
// If a name's owner has exited, a thread holds all messages to the name for the next owner. A router
// that keeps running gets no successor, so the errors that it passes on must not start that wait.

import { NoProcError } from "../errors.ts";

/** Marks an error that a running router passes on. The mark crosses threads and machines. */
export function markRelayed(error: Error): void {
  if (isUndeliveredByExit(error)) Object.assign(error, { isRelayed: true });
}

/** Returns whether the call's own target exited, or began to stop, before it started the call. */
export function isUndeliveredByExit(error: unknown): boolean {
  return error instanceof NoProcError && error.delivered === "no" && !("isRelayed" in error);
}
