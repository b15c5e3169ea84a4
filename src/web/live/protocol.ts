// The data that the server sends to the web UI of a running cluster.

import type { WireEvent } from "../../actors/control/event_wire.ts";
import type { ActiveFault, PeerView } from "../../p2p/cluster/api.ts";
import type { TransferStatus } from "../../p2p/peer/reports.ts";

/**
 * The sample file that is big enough to show a download's progress. The name sorts after the other
 * samples, so that it does not change their numbers in the console's search results.
 */
export const BIG_SAMPLE_NAME = "very_big.txt";

/** An event of a running cluster. An event that the page derives has no wall-clock `time`. */
export type LiveEvent = Omit<WireEvent, "time"> & { readonly time?: string };

/** The present state of a cluster, as `troupe status` reports it. */
export interface LiveStatus {
  readonly peers: readonly PeerView[];
  readonly faults: readonly ActiveFault[];
  /** The number of voters. Undefined if no peer responds. */
  readonly voters: number | undefined;
  readonly transfers: readonly (TransferStatus & { readonly peer: string })[];
}

/** The reply to a page's poll, which contains the events since the previous poll. */
export interface ClusterUpdate {
  readonly v: 1;
  /** Milliseconds since the cluster started. */
  readonly now: number;
  /** The sequence number of the latest event. The page sends it as `after` in the next poll. */
  readonly last: number;
  /**
   * The state of the peers before the first of `events`, with which the page begins again. Present
   * in the first reply, and if the server no longer has the events that the page needs.
   */
  readonly begin?: { readonly peers: readonly PeerView[] };
  readonly events: readonly LiveEvent[];
}
