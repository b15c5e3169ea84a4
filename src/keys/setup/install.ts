// Lets this thread run the actors of keys, and serve their stored data to the observer.

import type { KeysMethod } from "../../actors/control/system_server.ts";
import { installKeyFeatures, type KeyFeatures } from "../../actors/node/features.ts";
import { startDurableRouter } from "../keeper/durable_router.ts";
import { Shedder } from "../overload/shedder.ts";
import type { QueueFeature } from "../queues/job_queue.ts";
import { startQueueKey } from "../queues/queue_key.ts";
import { startRouter } from "../router/router.ts";
import type { KeyedStorage } from "../router/storage.ts";
import { DurableKey } from "../state/durable_key.ts";
import { openSimulatedTable } from "../storage/sqlite/simulated_table.ts";
import type { SimulatedSqlite } from "../storage/sqlite/sqlite_storage.ts";

const features: KeyFeatures & KeyedStorage & QueueFeature & SimulatedSqlite & KeysMethod = {
  createShedder: (base) => new Shedder(base),
  createDurability: (node, cell, home) => new DurableKey(node, cell, home),
  startRouter,
  startQueueKey,
  startSimulatedRouter: async (ctx, settings, source) =>
    await startDurableRouter(ctx, settings, await openSimulatedTable(ctx, source, settings.name)),
  serveKeys: async (...args) => (await import("../operations/serve_keys.ts")).serveKeys(...args),
};

installKeyFeatures(features);
