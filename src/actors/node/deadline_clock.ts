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

/**
 * Returns the timers of `deadlines`, but lets each fire at most `maxLateMs` milliseconds after the
 * same timer of `clock`. The allowance begins only then, so that a blocked thread does not use it up.
 */
export function limitLateness(
  deadlines: Pick<Clock, "setTimeout">,
  clock: Pick<Clock, "setTimeout">,
  maxLateMs: number,
): Pick<Clock, "setTimeout"> {
  if (deadlines === clock) return clock;
  return {
    setTimeout(fn: () => void, ms: number): Disposable {
      const cancel = (): void => {
        deadline[Symbol.dispose]();
        limit[Symbol.dispose]();
      };
      const expire = (): void => {
        cancel();
        fn();
      };
      const deadline = deadlines.setTimeout(expire, ms);
      let limit: Disposable = clock.setTimeout(() => {
        limit = clock.setTimeout(expire, maxLateMs);
      }, ms);
      return timerHandle(cancel);
    },
  };
}
