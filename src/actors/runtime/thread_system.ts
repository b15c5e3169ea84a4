// Starts a system on real threads, with the observer if the options ask for it.

import type { LiveSettings } from "./core/live_settings.ts";
import type { HostOptions } from "./core/system_api.ts";
import { loadObserver, resolveObserve } from "./observe.ts";
import type { ActorSystem } from "./threads/mod.ts";

/** Like `createSystem` for real threads, and also takes the settings of a live run. */
export async function createSystemOnThreads(
  options: HostOptions,
  live?: LiveSettings,
): Promise<ActorSystem> {
  const start = async (options: HostOptions): Promise<ActorSystem> => {
    // Import lazily, because actor modules also load this file, and their threads start no system.
    const { startThreadSystem } = await import("./threads/worker_backend.ts");
    return await startThreadSystem(options, live);
  };
  const settings = resolveObserve(options.observe);
  if (settings === undefined) return await start(options);
  const startObserved = await loadObserver();
  return await startObserved(options, settings, start);
}
