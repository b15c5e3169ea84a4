/**
 * The loopback servers for the web UI of a running cluster and for the observer.
 *
 * @module
 */
export { type LiveCluster, openLivePage } from "./live_page.ts";
export type { ClusterUpdate, LiveEvent, LiveStatus } from "./protocol.ts";
export type { PageServer } from "./server.ts";
export { openObserverPage } from "./observer_page.ts";
