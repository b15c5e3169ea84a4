/**
 * `singleton()` runs an actor on exactly one of several machines.
 *
 * Every machine has a router, which forwards calls to the running actor. Every machine that can
 * lead also has a member actor. The member starts the machine's candidate, and runs the user's actor
 * (the instance) while that candidate holds the lease. The candidate is a voter in an election, or a
 * campaigner that uses a lease store.
 *
 * @module
 */
export type { SingletonLeader } from "../../actors/lease.ts";
export { singletonLeader } from "./leaders.ts";
export { singleton } from "./singleton.ts";
export type { SingletonSpec } from "./spec.ts";
export type { LeaseStore } from "./stores/lease_store.ts";
export type { PostgresPool } from "../database/postgres_pool.ts";
export { postgresLeases } from "./stores/postgres.ts";
export { redisLeases } from "./stores/redis.ts";
export type { RedisClient } from "./stores/redis_connection.ts";
