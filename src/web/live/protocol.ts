// The data that the server sends to the web UI of a running cluster.

import type { PeerView } from "../../p2p/cluster/api.ts";

/**
 * The sample file that is big enough to show a download's progress. The name sorts after the other
 * samples, so that it does not change their numbers in the console's search results.
 */
export const BIG_SAMPLE_NAME = "very_big.txt";

/** An event of a running cluster, as the web UI receives it. docs/reference/events.md lists the kinds. */
export interface LiveEvent {
  readonly kind: string;
  /** Milliseconds since the cluster started. */
  readonly at: number;
  /** The wall-clock time in ISO 8601 format. Every event from a live cluster has this field. */
  readonly time?: string;
  /** The ID of the thread that emitted the event. */
  readonly node: string;
  readonly name?: string | undefined;
  readonly data: Readonly<Record<string, unknown>>;
}

/** The reply to a page's poll, which contains the events since the previous poll. */
export interface ClusterUpdate {
  readonly v: 1;
  /** Milliseconds since the cluster started. */
  readonly now: number;
  /** The sequence number of the latest event. The page sends it as `after` in the next poll. */
  readonly last: number;
  /**
   * A new starting point, after which the page must discard its previous state. It holds the state
   * of the peers before the first of `events`, and the number of events that the page missed.
   * Present in the first reply, and if the server no longer has the events that the page needs.
   */
  readonly begin?: { readonly peers: readonly PeerView[]; readonly missed: number };
  readonly events: readonly LiveEvent[];
}
