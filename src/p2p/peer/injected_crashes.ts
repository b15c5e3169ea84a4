// The ways in which fault injection crashes a peer from the inside.

import type { ActorContext } from "../../actors/mod.ts";
import type { PeerFault } from "./protocol.ts";

/** Crashes the peer that `ctx` belongs to. `flag` releases the thread from a `hang`. */
export function injectCrash(ctx: ActorContext, kind: PeerFault, flag?: SharedArrayBuffer): void {
  if (kind === "hang" && flag !== undefined) return blockEventLoop(flag);
  if (kind === "exit") return ctx.stop();
  if (kind === "memory") return fillHeap();
  throw new Error(`injected fault: ${kind}`);
}

const HANG_POLL_INTERVAL_MS = 50;
/** The time after which a blocked thread resumes even if it was not released. */
const MAX_HANG_MS = 60_000;

/**
 * Blocks this thread and its event loop until the first word of `flag` is nonzero. Waits in short
 * intervals, because some runtimes cannot terminate a thread during an unbounded wait.
 */
function blockEventLoop(flag: SharedArrayBuffer): void {
  const word = new Int32Array(flag);
  for (
    let waited = 0;
    waited < MAX_HANG_MS && Atomics.load(word, 0) === 0;
    waited += HANG_POLL_INTERVAL_MS
  ) {
    Atomics.wait(word, 0, 0, HANG_POLL_INTERVAL_MS);
  }
}

/** The number of array elements in each allocation of `fillHeap()`, which amounts to 512 KiB. */
const HEAP_BLOCK_ELEMENTS = 64 * 2 ** 10;

/** Allocates memory until the thread exceeds its heap limit and is terminated. */
function fillHeap(): never {
  const blocks: number[][] = [];
  // Use fractions, because the engine may store small integers more compactly.
  for (;;) blocks.push(new Array<number>(HEAP_BLOCK_ELEMENTS).fill(blocks.length + 0.5));
}
