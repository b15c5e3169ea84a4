// The browser implementation of the runtime's `platform.ts`, limited to the functions that a
// simulation uses. The bundler substitutes this file for the original.

import { sha256 } from "@noble/hashes/sha2.js";
import type { Hashing } from "../../../actors/mod.ts";

export const RUNTIME = "node";
export const RUNTIME_VERSION = "in a page";

export function randomSeed(): number {
  return crypto.getRandomValues(new Uint32Array(1))[0]!;
}

/**
 * Callbacks queued by `afterPromises`, in order. A MessageChannel runs them after all pending
 * promise jobs, whereas a microtask could run too early.
 */
const waiting: (() => void)[] = [];
const { port1, port2 } = new MessageChannel();
port1.onmessage = () => waiting.shift()!();

/** Runs `fn` in a new task, after all pending promise callbacks have run. */
export function afterPromises(fn: () => void): void {
  waiting.push(fn);
  port2.postMessage(0);
}

/**
 * Runs `fn` after all pending events. This thread runs only simulations and has no I/O events, so
 * waiting for promise callbacks is enough.
 */
export function afterEvents(fn: () => void): void {
  afterPromises(fn);
}

/**
 * Runs `fn` in a later task. The Node.js version must also keep its timer from holding the process
 * open. A browser has no such concern, so a plain timer suffices.
 */
export function inPassing(fn: () => void): void {
  setTimeout(fn);
}

/** Calls `fn` after `ms` real milliseconds. Returns a function that cancels the call. */
export function afterRealTime(ms: number, fn: () => void): () => void {
  const timer = setTimeout(fn, ms);
  return () => clearTimeout(timer);
}

/** Browsers have no AsyncLocalStorage, so async contexts are disabled. */
export { NO_CONTEXTS as ASYNC_CONTEXTS } from "../../../actors/cell/async_context.ts";

/**
 * Returns undefined, because browsers have no AsyncLocalStorage. The runtime needs that feature
 * only to detect an actor that stops its own actor system, which cannot happen in the browser's
 * simulation.
 */
export function asyncMarks(): undefined {
  return undefined;
}

/** Does nothing, because an uncaught error does not terminate a page. */
export function filterStrays(): () => void {
  return () => {};
}

/** Reports an empty, unlimited heap, because browsers have no standard API for heap usage. */
export function heapState(): { readonly used: number; readonly limit: number } {
  return { used: 0, limit: Infinity };
}

export function threadData(): unknown {
  return undefined;
}

export function temporaryFolder(): string {
  return "/tmp";
}

export function errorText(error: unknown): string {
  return error instanceof Error ? error.stack ?? error.message : String(error);
}

/** The channel never has subscribers, because browsers lack `node:diagnostics_channel`. */
export function observersOf(): { readonly hasSubscribers: false; publish(): void } {
  return { hasSubscribers: false, publish() {} };
}

/** A browser has no `DEBUG` environment variable to enable debug output. */
export function tracesWanted(): boolean {
  return false;
}

/** Checks nothing, because a browser cannot run `node --check`. */
export function checkSyntax(): Promise<{ readonly text: string; readonly stderr: string }> {
  return Promise.resolve({ text: "", stderr: "" });
}

/** The hash is synchronous, because SubtleCrypto would change the order of events. */
export function platformHashing(): Hashing {
  return { sha256: () => sha256.create() };
}
