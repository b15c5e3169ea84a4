// The status that the router of a `keyed()` child reports.

import type { DurableStatus } from "../durable/status.ts";

/** The router's method that returns its {@linkcode KeyedStatus}. */
export const STATUS_METHOD = "troupe.status";

/** The result of `keyedStatus()`. */
export interface KeyedStatus {
  /** Whether this process can serve calls. */
  readonly ready: boolean;
  /** Why the process is not ready. */
  readonly cause?: string;
  /**
   * The replicas at the latest reading of the database, each with its machine name and the number of
   * shards that it owns. Empty without `postgresStorage()`.
   */
  readonly members: readonly {
    readonly machine: string;
    readonly shards: number;
    readonly isLocal: boolean;
  }[];
  /** The health of the keys that this process owns, if the child has a storage. */
  readonly durable?: DurableStatus;
}
