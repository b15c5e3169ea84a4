/**
 * The trace checker, which checks the election invariants against the events of a live or simulated
 * run.
 *
 * @module
 */
export { SystemEventFeed, watchCluster } from "./system_events.ts";
export { INVARIANTS, TraceChecker } from "./checker.ts";
export type { CheckerSetup } from "./invariant.ts";
export type { ObservedEvent } from "./invariant.ts";
export { formatViolation, type Violation } from "./invariant.ts";
