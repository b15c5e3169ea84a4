// `createSystem`, which starts a system on threads or in simulation.

import process from "node:process";
import { InvalidOptionError } from "../../actors/mod.ts";
import { loadKeyFeatures } from "../../actors/node/features.ts";
import { createSystemOnThreads } from "../../actors/runtime/thread_system.ts";
import type { SimulatedSystem, SimulationOptions } from "../mod.ts";
import type { ActorSystem, SystemOptions } from "../../actors/runtime/threads/mod.ts";

/**
 * Starts a deterministic simulation of an actor system. Time, threads, links and disks are
 * simulated, and the same seed always produces the same run. In tests, use `simulate` from
 * `troupe/testing`.
 *
 * @throws InvalidOptionError if an option is invalid
 */
export function createSystem(
  options: SimulationOptions & { readonly runtime: "simulation"; readonly faults?: boolean },
): Promise<SimulatedSystem>;
/**
 * Starts an actor system. The system starts the registry in a dedicated, supervised thread, and
 * then starts the actor in the `root` option. Without a `root`, the registry starts when a name or
 * group is first used.
 *
 * @throws InvalidOptionError if an option is invalid
 * @throws StartFailedError if the registry or `root` fails to start. The system is then shut down.
 *
 * @example
 * ```ts
 * import { actor, createSystem } from "troupe";
 * const counter = actor((_ctx, start: number) => {
 *   let n = start;
 *   return { add: (by: number) => n += by };
 * });
 * await using system = await createSystem();
 * const ref = await system.spawn(counter, 1, { name: "counter" });
 * console.log(await ref.ask.add(2)); // 3
 * ```
 */
export function createSystem(options?: SystemOptions): Promise<ActorSystem>;
export async function createSystem(
  options: SystemOptions | SimulationOptions & { readonly runtime: "simulation" } = {},
): Promise<ActorSystem> {
  const { runtime = "threads" } = options;
  if (options.runtime === "simulation") {
    // Import lazily, so that programs that never simulate do not load the simulation.
    const { createSimulatedSystem } = await import("../mod.ts");
    await loadKeyFeatures();
    const exits = options.onGiveUp === "exit" && { onGiveUp: () => process.exit(1) };
    return await createSimulatedSystem({ ...options, ...exits });
  }
  if (runtime !== "threads") {
    throw new InvalidOptionError("runtime", runtime, '"threads" or "simulation"');
  }
  return await createSystemOnThreads(options as SystemOptions);
}
