/**
 * Finds race conditions in simulation with linearizability checks, random workloads and crash-point
 * testing.
 *
 * @module
 */
export { History, workload } from "./history.ts";
export type { Operation, Workload } from "./history.ts";
export { assertLinearizable, HistoryTooHardError, NotLinearizableError } from "./linearizable.ts";
export { counter, keyed, queue, register, set } from "./model.ts";
export type { Model, Outcome } from "./model.ts";
export { CrashFailedError, everyCrash } from "./every_crash.ts";
export type { EveryCrashOptions, FatalCrash } from "./every_crash.ts";
