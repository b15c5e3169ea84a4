// Warns if only listeners keep a simulated cluster running, as after a test failed before `close()`.

import { warnOnce } from "../../actors/validate.ts";

const WARNING_DELAY_MS = 3_000;

/** Read when the module loads, because a test may install fake timers later. */
const readRealTime = performance.now.bind(performance);

/** Measures for how much real time only listeners have advanced virtual time. */
export class UnattendedRun {
  #start: { readonly time: number; readonly waitCount: number } | undefined;

  /** @param waitCount the number of waits that have begun, which reveals waits between two checks */
  check(hasOnlyListeners: boolean, waitCount: number): void {
    if (!hasOnlyListeners) {
      this.#start = undefined;
    } else if (this.#start?.waitCount !== waitCount) {
      this.#start = { time: readRealTime(), waitCount };
    } else if (readRealTime() - this.#start.time >= WARNING_DELAY_MS) {
      warnOnce(
        "A simulated cluster is running only because it has an event listener or a name watcher, " +
          "so the process cannot exit. Close the cluster even if a test fails, with " +
          "t.after(() => cluster.close()) or await using. To wait for an event, use nextEvent().",
      );
    }
  }
}
