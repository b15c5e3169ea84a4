// Lets a command wait for an event that its action causes.

import type { SystemEvent } from "../../actors/mod.ts";
import type { CliCluster } from "../control/cli_cluster.ts";

/** A listener for an expected event. Create it before the action that causes the event. */
interface ExpectedEvent extends Disposable {
  /** Returns whether the event has occurred or occurs within `ms` milliseconds. */
  within(ms: number): Promise<boolean>;
}

export function expectEvent(
  cluster: CliCluster,
  matches: (event: SystemEvent) => boolean,
): ExpectedEvent {
  let onEvent: () => void = () => {};
  const timers = new Set<ReturnType<typeof setTimeout>>();
  const occurred = new Promise<true>((resolve) => onEvent = () => resolve(true));
  const subscription = cluster.on("*", (event) => matches(event) && onEvent());
  return {
    within(ms) {
      const timedOut = new Promise<false>((resolve) =>
        void timers.add(setTimeout(() => resolve(false), ms))
      );
      return Promise.race([occurred, timedOut]);
    },
    [Symbol.dispose]() {
      subscription[Symbol.dispose]();
      // Clear the remaining timers, so that they do not keep the process alive.
      for (const timer of timers) clearTimeout(timer);
    },
  };
}
