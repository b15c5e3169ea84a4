// `createThreadSystem`, which loads the worker thread backend on first use.

import type { ActorSystem, SystemOptions } from "../core/system_api.ts";

/** Creates an actor system that runs on real worker threads. */
export async function createThreadSystem(options: SystemOptions = {}): Promise<ActorSystem> {
  // Import lazily, because actor modules also load this file, and their threads start no system.
  const { startThreadSystem } = await import("./worker_backend.ts");
  return await startThreadSystem(options);
}
