// Measures the load of a real thread, which is busy whenever its event loop is not idle.

import type { performance } from "node:perf_hooks";
import { LoadMeter } from "../core/thread_load.ts";

/** Returns the milliseconds for which this thread's event loop has not been idle. */
function readActiveMs(): number {
  // The global spares every thread the import of a module that only the lab needs.
  const global = globalThis.performance as Partial<
    Pick<typeof performance, "eventLoopUtilization">
  >;
  return global.eventLoopUtilization?.().active ?? 0;
}

/** Deno always reports 0. So does Node.js until the event loop has started. */
export function measuresBusyTime(): boolean {
  return readActiveMs() > 0;
}

/** The {@linkcode LoadMeter} of a real thread. */
export class EventLoopMeter extends LoadMeter {
  #activeMs = readActiveMs();

  /** Adds the busy time since the previous call to the table. */
  update(): void {
    this.addBusyTime(this.#takeActiveMs());
  }

  /** Calls `block`, which returns when a pause ends. That time is neither work nor a wait. */
  excludePause(block: () => void): void {
    this.update();
    block();
    this.#takeActiveMs();
    this.onResumed();
  }

  #takeActiveMs(): number {
    const before = this.#activeMs;
    this.#activeMs = readActiveMs();
    return this.#activeMs - before;
  }
}
