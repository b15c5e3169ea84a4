// Reports a `heap` option that the runtime does not enforce.

import { parentPort, type Worker } from "node:worker_threads";
import { InvalidOptionError } from "../../errors.ts";
import type { HeapLimits } from "../../options.ts";
import { warnOnce } from "../../validate.ts";
import { heapState } from "../core/platform.ts";
import { ENFORCES_HEAP_LIMITS } from "./portability.ts";
import { NODE_FLAGS } from "./worker_flags.ts";

const MIB = 2 ** 20;
/** V8 rounds the young generation up. By default, it stays below this size in MiB. */
const MAX_YOUNG_MB = 200;
const HEAP_FLAG = /^--max[-_](?:old[-_]space[-_]size(?:-percentage)?|heap[-_]size)/;

/** @throws InvalidOptionError if `heap` sets a limit that the runtime would ignore. */
export function checkHeapIsEnforced(heap: HeapLimits): void {
  if (ENFORCES_HEAP_LIMITS || (heap.oldMb ?? heap.youngMb) === undefined) return;
  throw new InvalidOptionError("heap", heap, "undefined", {
    message: "heap is not supported on Bun, which does not enforce heap limits",
    hint: "Remove the option, or use Node.js or Deno.",
  });
}

/** Called in a worker thread. Deno does not reveal its V8 flags, so the real limit is measured. */
export function reportHeapLimit({ oldMb }: HeapLimits): void {
  if (oldMb !== undefined) parentPort?.postMessage({ heapLimitMb: heapState().limit / MIB });
}

/** Only warns, because a container often sets such a flag for every program. */
export function warnIfHeapIsOverridden(worker: Worker, { oldMb, youngMb = 0 }: HeapLimits): void {
  if (oldMb === undefined) return;
  worker.on("message", (message: { readonly heapLimitMb?: number } | undefined) => {
    const limitMb = message?.heapLimitMb;
    if (limitMb === undefined) return;
    // A limit includes the young generation, which another flag can raise without harm.
    const maxYoungMb = Math.max(MAX_YOUNG_MB, 2 * youngMb);
    const extraMb = limitMb - oldMb;
    const isAsRequested = extraMb >= 0 && (extraMb <= maxYoungMb || isYoungSize(extraMb));
    const isProcessWide = Math.abs(limitMb - heapState().limit / MIB) <= maxYoungMb;
    if (isAsRequested || !isProcessWide) return;
    const name = NODE_FLAGS.map(([flag]) => HEAP_FLAG.exec(flag)?.[0]).findLast(Boolean);
    warnOnce(
      `The option heap.oldMb is ignored, because ${
        name ?? "a V8 flag such as --max-old-space-size"
      } sets the heap limit of every thread. Remove the flag from the command line and the environment.`,
    );
  });
}

/** V8's young generation has three spaces of equal size, which is a power of two. */
function isYoungSize(sizeMb: number): boolean {
  return Number.isInteger(Math.log2(sizeMb / 3));
}
