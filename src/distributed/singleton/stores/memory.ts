// A lease store in an actor's memory, which replaces the user's store in a simulation.

import { LEASE_STORES } from "../../../actors/cell/lease_stores.ts";
import { actor, type ActorContext, type ActorDefinition } from "../../../actors/mod.ts";
import { internalsOf } from "../../../actors/node/context_impl.ts";
import type { LeaseStore } from "./lease_store.ts";

/** The methods of {@linkcode memoryLeases}. The `ask` of its ref is a {@linkcode LeaseStore}. */
export type MemoryLeasesProtocol = {
  [Method in keyof LeaseStore]: (
    ...args: Parameters<LeaseStore[Method]>
  ) => Awaited<ReturnType<LeaseStore[Method]>>;
};

interface LeaseRecord {
  readonly holder?: { readonly id: string; readonly info: string };
  readonly epoch: number;
  readonly expires: number;
}

const FREE: LeaseRecord = { epoch: 0, expires: -Infinity };

/**
 * The actor that stores leases in memory. With `hasLostData`, the actor follows a predecessor whose
 * leases may still hold. Otherwise, a new lease is granted at once.
 */
export const memoryLeases: ActorDefinition<{ hasLostData: boolean }, MemoryLeasesProtocol> = actor(
  (ctx: ActorContext, { hasLostData }: { hasLostData: boolean }): MemoryLeasesProtocol => {
    const { clock } = ctx;
    LEASE_STORES.set(internalsOf(ctx).cell, true);
    const records = new Map<string, LeaseRecord>();
    return {
      claim(name, holder, ttl) {
        const expires = clock.now() + ttl;
        if (hasLostData && !records.has(name)) records.set(name, { epoch: 0, expires });
        const record = records.get(name) ?? FREE;
        const isRenewal = record.holder?.id === holder.id;
        if (!isRenewal && record.expires >= clock.now()) return undefined;
        const epoch = isRenewal
          ? record.epoch
          : Math.max(record.epoch + 1, Math.floor(clock.wall()));
        records.set(name, { holder, epoch, expires: Math.max(record.expires, expires) });
        return epoch;
      },
      read(name) {
        const { holder, epoch, expires } = records.get(name) ?? FREE;
        return holder && expires >= clock.now() ? { epoch, info: holder.info } : undefined;
      },
      release(name, id) {
        const record = records.get(name);
        if (record?.holder?.id === id) records.set(name, { ...FREE, epoch: record.epoch });
      },
    };
  },
);
