// Shares a thread's time between its ports, and limits how long they delay its timers and sockets.

import { LinkedQueue } from "../../util/linked_queue.ts";
import { atEndOfIteration, yieldToOthers } from "./event_loop.ts";

/**
 * How long all ports together may deliver messages before they yield. Node delivers 1,000 or more
 * messages of each port in a row, including new arrivals, and runs the code that awaits each one in
 * between. A busy exchange with other threads would therefore delay timers and sockets for seconds.
 * A limit of 5 ms made pools with large results 10% slower.
 */
const MAX_DELIVERY_MS = 25;

const { performance } = globalThis;

/** One callback for each port that has undelivered messages, in the order of their turns. */
const turns = new LinkedQueue<() => void>();
/** The time after which messages must wait, unless the thread has yielded. */
let deliverUntil = 0;
let hasYielded = true;
let isTurnScheduled = false;

/** Returns whether a port may deliver a message now. If not, it must call {@linkcode awaitTurn}. */
export function mayDeliver(): boolean {
  const now = performance.now();
  if (now < deliverUntil) return true;
  if (!hasYielded) return false;
  hasYielded = false;
  deliverUntil = now + MAX_DELIVERY_MS;
  yieldToOthers(noteYield);
  return true;
}

/**
 * Calls `deliverOne` after the ports that already wait, and after all pending microtasks. Ports take
 * turns with one message each, so that a flooded port cannot starve the others.
 */
export function awaitTurn(deliverOne: () => void): void {
  turns.push(deliverOne);
  scheduleTurn();
}

function noteYield(): void {
  hasYielded = true;
  scheduleTurn();
}

function scheduleTurn(): void {
  if (isTurnScheduled || turns.size === 0) return;
  isTurnScheduled = true;
  atEndOfIteration(runTurn);
}

function runTurn(): void {
  isTurnScheduled = false;
  if (!mayDeliver()) return;
  try {
    turns.shift()!();
  } finally {
    scheduleTurn();
  }
}
