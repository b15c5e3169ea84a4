// Converts the faults in a run's result into faults that can be replayed.

import type { FiredFault } from "../results/run_result.ts";
import type { PlannedFault, Schedule } from "../schedule/schedule.ts";

/** `T` with all `readonly` modifiers removed, for building a result in place. */
export type Writable<T> = { -readonly [K in keyof T]: T[K] };

/**
 * Returns a schedule that replays the faults of a run with their actual times, targets and
 * durations. In simulation, running this schedule with the same seed reproduces the run.
 */
export function concretise(schedule: Schedule, fired: readonly FiredFault[]): Schedule {
  // Keep failed faults that had targets, because the fault may have affected some of those peers
  // before it failed.
  const faults = fired.filter(({ failed, peers }) => failed === undefined || peers.length > 0).map(
    (
      { id, at, moment, verb, peers, with: details, for: lasts, undoneAt = Infinity, superseded },
    ): PlannedFault => {
      const span = superseded || undoneAt >= schedule.until ? lasts : undoneAt - at;
      return {
        id,
        when: { at },
        ...(moment && { moment }),
        verb,
        // The event of a supervisor's crash lists its peers, but the fault takes no target.
        who: verb === "supervisor" ? [] : peers,
        with: details,
        ...(span !== undefined && { for: span }),
      };
    },
  );
  const { randomFaults, ...rest } = schedule;
  const wereDrawn = randomFaults !== undefined && schedule.faults.length === 0;
  return { ...rest, faults, ...(wereDrawn && { faultsWereDrawn: true }) };
}
