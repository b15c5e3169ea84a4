/**
 * An in-process cluster of peers, with leader election, file sharing and fault injection.
 *
 * @module
 */
export type * from "./api.ts";
export type { ClusterEventMap } from "./events/event_map.ts";
export { createCluster } from "./create_cluster.ts";
export { nextEvent, type NextEventOptions } from "./events/next_event.ts";
export { EventTimeoutError } from "./events/wait_for_event.ts";
