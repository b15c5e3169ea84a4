// Measures how long the main thread is too busy to react, whichever code keeps it busy.

import { performance } from "node:perf_hooks";
import { measuresBusyTime } from "../runtime/threads/event_loop_load.ts";

const PROBE_INTERVAL_MS = 5;
/** A timer is this late even on an idle thread. */
const TIMER_SLACK_MS = 3;
/** The probe stops if nobody has read the time for this long. */
const PROBE_TTL_MS = 60_000;

/** Node.js reports the busy time of its event loop. On Deno, it is estimated from a timer's delay. */
export class BlockedTime {
  #probedMs = 0;
  #probe: ReturnType<typeof setInterval> | undefined;
  #probedAt = 0;
  #readAt = 0;

  /** Returns a sum in milliseconds. Only the difference between two readings has a meaning. */
  read(): number {
    if (measuresBusyTime()) return performance.eventLoopUtilization().active;
    this.#readAt = performance.now();
    if (this.#probe === undefined) {
      this.#probedAt = this.#readAt;
      this.#probe = setInterval(() => this.#addDelay(), PROBE_INTERVAL_MS).unref();
    }
    // After a block, this request can be served before the overdue timer.
    this.#addDelay();
    return this.#probedMs;
  }

  #addDelay(): void {
    const now = performance.now();
    const gapMs = now - this.#probedAt;
    this.#probedAt = now;
    // On average, a block begins in the middle of an interval.
    if (gapMs > PROBE_INTERVAL_MS + TIMER_SLACK_MS) this.#probedMs += gapMs - PROBE_INTERVAL_MS / 2;
    if (now - this.#readAt < PROBE_TTL_MS) return;
    clearInterval(this.#probe);
    this.#probe = undefined;
  }
}
