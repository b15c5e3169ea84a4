// The platform's timers, for code that runs outside of actors.

import type { Clock } from "../../mod.ts";

/** Starts real timers, which keep the process alive until they fire or are disposed. */
export const REAL_TIMERS: Pick<Clock, "setTimeout"> = {
  setTimeout(callback, ms) {
    const timer = setTimeout(callback, ms);
    return { [Symbol.dispose]: () => clearTimeout(timer) };
  },
};
