// `lazySystem`, which keeps one system in a process whose framework evaluates modules repeatedly.

import process from "node:process";
import { InvalidOptionError } from "../../actors/mod.ts";
import { sharedAcrossCopies } from "../../actors/util/package_copies.ts";
import { checkFunction, checkOptions } from "../../actors/validate.ts";
import { ASYNC_CONTEXTS } from "../../actors/runtime/core/platform.ts";
import { createSystem } from "./create_system.ts";
import { detectBuild } from "../../actors/runtime/threads/build_detection.ts";
import type { ActorSystem, SystemOptions } from "../../actors/runtime/threads/mod.ts";
import { ignoreDroppedTells } from "../../actors/runtime/core/dropped_tells.ts";

type Start = () => Promise<ActorSystem>;

interface Slot {
  /** Starts a system with the latest code. */
  start: Start;
  current?: { readonly start: Start; readonly system: Promise<ActorSystem> } | undefined;
}

/**
 * Returns a function that resolves to the process's one system with this `name`. The first call of
 * that function creates the system, so importing the module starts nothing. If the start fails, the
 * next call tries again. A system that has shut down is not started again. During a build, such as
 * `next build`, the function rejects.
 *
 * A framework can evaluate your module several times. Unless `NODE_ENV` is `"production"`, the next
 * call after each evaluation shuts down the system, and creates a system from the latest arguments.
 * Therefore, call the function for each request instead of keeping its result.
 *
 * @param name identifies the system within the process
 * @param options the options of `createSystem()`
 * @param setUp is awaited before a new system is returned, such as for `connectMachines()`. It runs
 * outside the caller's async context. If it throws, the system is shut down. It must not await the
 * returned function.
 * @throws InvalidOptionError if an argument has the wrong type
 *
 * @example
 * ```ts
 * import { actor, keyed, lazySystem, supervisor } from "troupe/actor";
 * const root = supervisor({}, [keyed({ name: "cart", start: actor(() => ({})) })]);
 * export const getSystem = lazySystem("shop", { root, shutdownOnSignals: true });
 * ```
 */
export function lazySystem(
  name: string,
  options: SystemOptions,
  setUp: (system: ActorSystem) => unknown = () => {},
): () => Promise<ActorSystem> {
  if (typeof name !== "string") throw new InvalidOptionError("name", name, "a string");
  checkOptions(options);
  checkFunction(setUp, "setUp");

  async function start(): Promise<ActorSystem> {
    checkIsNotBuilding(name);
    const system = await createSystem(options);
    try {
      await setUp(system);
    } catch (error) {
      await system.shutdown().catch(ignoreDroppedTells);
      throw error;
    }
    return system;
  }

  const slot = sharedAcrossCopies<Slot>(`lazySystem.${name}`, () => ({ start }));
  if (process.env["NODE_ENV"] !== "production") slot.start = start;
  return () => slot.current?.start === slot.start ? slot.current.system : replaceSystem(slot);
}

function replaceSystem(slot: Slot): Promise<ActorSystem> {
  const { start, current: previous } = slot;
  const stopped = previous?.system.then(
    (system) => system.shutdown().catch(ignoreDroppedTells),
    () => {},
  );
  const startDetached = (): Promise<ActorSystem> => ASYNC_CONTEXTS.empty().runInAsyncScope(start);
  const system = Promise.resolve(stopped).then(startDetached).catch((error) => {
    if (slot.current?.system === system) slot.current = undefined;
    throw error;
  });
  slot.current = { start, system };
  return system;
}

function checkIsNotBuilding(name: string): void {
  const build = detectBuild();
  if (build === undefined) return;
  throw new Error(
    `Cannot start the system ${JSON.stringify(name)} during ${build}. Use the system only while ` +
      "handling a request, and do not prerender the page. If this process is not a build, " +
      "set TROUPE_BUILD=0. See docs/how-to/frameworks.md.",
  );
}
