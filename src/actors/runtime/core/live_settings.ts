// The settings with which the lab makes a run on real threads comparable with a simulation.

import type { LoadTable } from "./thread_load.ts";

/** Not part of the public options. Only a live run of a scenario passes these. */
export interface LiveSettings {
  /** Equally likely delays in milliseconds, of which each message to another thread gets one. */
  readonly latencies?: readonly number[] | undefined;
  /** Whether messages from and to the registry are exempt from `latencies`. */
  readonly hasInstantRegistry?: boolean;
  /** Whether threads emit `MESSAGE_POSTED` and `METHODS_LISTED` events for the user's actors. */
  readonly reportsMessages?: boolean;
  /** The table in which threads record their load. */
  readonly load?: LoadTable | undefined;
}
