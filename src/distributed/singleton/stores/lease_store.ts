// The interface between `singleton()` and a store that all processes of a service share.

import type { Timers } from "../../database/clients.ts";

/**
 * A store of leases for the `lease` option of `singleton()`. Use `postgresLeases()` or
 * `redisLeases()`, or implement this interface for another store. The store measures expiry on its
 * own clock. A method rejects if the store is unreachable, and should settle within a quarter of
 * `ttl`. A slower request is repeated, so requests can arrive out of order.
 */
export interface LeaseStore {
  /**
   * Acquires or renews the lease `name` for `ttl` milliseconds, in one atomic step. Resolves to the
   * lease's epoch if the holder `id` now has the lease, and otherwise to undefined. An epoch is a
   * positive safe integer. The claim must be committed before the promise resolves.
   *
   * - If `id` holds the lease, its epoch stays the same, and its expiry never moves backward.
   * - If the lease has expired or was released, `id` receives it with an epoch that is higher than
   *   every earlier epoch, even if the store has lost data.
   * - If the store has no record of the lease, it may have lost one. It must then grant the lease
   *   to no holder for `ttl` milliseconds.
   *
   * @param holder `id` is unique to one term. `info` is a string for {@linkcode read} to return.
   */
  claim(
    name: string,
    holder: { readonly id: string; readonly info: string },
    ttl: number,
  ): Promise<number | undefined>;
  /** Resolves to the holder's epoch and latest `info`, or to undefined if the lease is not held. */
  read(
    name: string,
    ttl?: number,
  ): Promise<{ readonly epoch: number; readonly info: string } | undefined>;
  /** Frees the lease if the holder `id` has it. */
  release(name: string, id: string, ttl?: number): Promise<void>;
}

/** The store is reachable, but denies access. The message states the permissions that are needed. */
export class AccessDenied extends Error {}

/** A built-in store that can detect a second lease of the same name. */
export interface CheckedLeaseStore extends LeaseStore {
  /** Resolves to a warning if other processes hold the lease `name` in another place. */
  findSplitLease?(name: string, ttl: number): Promise<string | undefined>;
}

export const DEFAULT_TTL_MS = 10_000;

const REQUEST_TIMEOUT_MS = { min: 200, max: 10_000 };

/** Returns the time limit for each step of a request, in milliseconds. */
export function requestTimeout(ttl: number = DEFAULT_TTL_MS): number {
  return Math.min(Math.max(Math.ceil(ttl / 4), REQUEST_TIMEOUT_MS.min), REQUEST_TIMEOUT_MS.max);
}

/** The timers of the database stores, which belong to no actor system and are never simulated. */
export const REAL_TIMERS: Timers = {
  setTimeout(fn, ms) {
    const timer = setTimeout(fn, ms);
    return { [Symbol.dispose]: () => clearTimeout(timer) };
  },
};
