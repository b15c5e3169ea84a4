// The clock for timeouts that declare that something has not arrived from another thread.

import { type Clock, timerHandle } from "../clock.ts";
import type { Host } from "../host.ts";

/**
 * Returns a clock whose timers fire only after the thread has read what has arrived. After a busy
 * period, the event loop runs overdue timers before it reads its ports, so an ordinary timer would
 * miss a reply that came in time.
 */
export function createDeadlineClock(host: Host): Clock {
  const { clock } = host;
  const afterArrivals = host.afterArrivals?.bind(host);
  if (afterArrivals === undefined) return clock;
  return {
    now: clock.now,
    wall: clock.wall,
    setTimeout(fn: () => void, ms: number): Disposable {
      let isCancelled = false;
      const expire = (): void => {
        if (!isCancelled) fn();
      };
      // Yield once more, so that the code that awaits an arrival can cancel the timer.
      const timer = clock.setTimeout(() => afterArrivals(() => host.yield(expire)), ms);
      return timerHandle(() => {
        isCancelled = true;
        timer[Symbol.dispose]();
      });
    },
  };
}
