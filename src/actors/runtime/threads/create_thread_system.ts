// `createThreadSystem`, which loads the worker thread backend on first use.

import { warnOnce } from "../../validate.ts";
import { canEmptyContexts } from "../core/platform.ts";
import type { ActorSystem, SystemOptions } from "../core/system_api.ts";

/** Creates an actor system that runs on real worker threads. */
export async function createThreadSystem(options: SystemOptions = {}): Promise<ActorSystem> {
  if (!canEmptyContexts()) {
    warnOnce(
      "This runtime cannot clear an async context. Import troupe when the program starts. If it " +
        "is first imported during a request, all background work sees that request's context",
    );
  }
  // Import lazily, because actor modules also load this file, and their threads start no system.
  const { startThreadSystem } = await import("./worker_backend.ts");
  return await startThreadSystem(options);
}
