/**
 * Actor systems that run on worker threads, and their pools.
 *
 * @module
 */
export * from "./threads/mod.ts";
export type { SystemEventMap } from "./core/events/event_map.ts";
export type { PoolState } from "../pool/health.ts";
export type { MapOptions, PoolOptions, PoolStopOptions, TaskOptions } from "../pool/options.ts";
export type { Pool, PoolOwner } from "../pool/pool.ts";
export type { Tasks } from "../pool/tasks.ts";
export { createPool } from "../pool/pool.ts";
