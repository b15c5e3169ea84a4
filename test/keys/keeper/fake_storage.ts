// A storage in memory whose operations a test can replace.

import type { ActorContext, KeyedStorage } from "../../../src/actor.ts";
import { startDurableRouter } from "../../../src/keys/keeper/durable_router.ts";
import { MemoryRows } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import type { StateTable } from "../../../src/keys/storage/table.ts";

export function delayAll(rows: MemoryRows) {
  const methods = [MemoryRows.prototype, Object.getPrototypeOf(MemoryRows.prototype)]
    .flatMap((prototype) => Object.getOwnPropertyNames(prototype))
    // Like the simulated table, the fake does not look for the messages of other children.
    .filter((name) => name !== "listOverdueNames")
    .map((name) => [name, (...args) => Promise.resolve().then(() => rows[name](...args))]);
  return Object.fromEntries(methods);
}

export function storageWith(
  create: (ctx: ActorContext) => Partial<StateTable>,
  rows = new MemoryRows(),
): KeyedStorage {
  const table = {
    ...delayAll(rows),
    jobs: delayAll(rows.jobs),
    readStatus: () => ({}),
    watch() {},
  };
  return {
    startRouter: (ctx, settings) => startDurableRouter(ctx, settings, { ...table, ...create(ctx) }),
  };
}
