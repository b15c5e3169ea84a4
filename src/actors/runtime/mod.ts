/**
 * Actor systems that run on worker threads or in a simulation.
 *
 * @module
 */
export * from "./threads/mod.ts";
export { createSystem } from "./create_system.ts";
export type * from "./simulation/mod.ts";
export { sqliteStorage } from "./sqlite/sqlite_storage.ts";
export type { PoolState } from "./tasks/health.ts";
export type { MapOptions, PoolOptions, PoolStopOptions, TaskOptions } from "./tasks/options.ts";
export type { Pool, PoolOwner } from "./tasks/pool.ts";
export type { Tasks } from "./tasks/tasks.ts";
export { createPool } from "./tasks/pool.ts";
