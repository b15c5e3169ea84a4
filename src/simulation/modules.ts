// Loads actor modules for simulated threads, and assigns placeholder URLs to inline actor
// definitions.

import type { ActorDefinition, ModuleSource, Protocol } from "../actors/mod.ts";
import { isDefinition } from "../actors/mod.ts";
import { MAIN } from "../actors/ids.ts";
import type { RemoteSpawn } from "../actors/host.ts";
import { toSpawnRequest } from "../actors/runtime/core/kernel.ts";
import type { SpawnRequest } from "../actors/runtime/core/wire.ts";
import { loadDefinition, type ModuleExports } from "../actors/runtime/core/import_module.ts";
import { afterEvents } from "../actors/runtime/core/platform.ts";
import type { PauseTime, PlatformHooks, ThreadModules } from "./ambient.ts";
import type { ThreadLoop } from "./thread_loop.ts";
import type { World } from "./world.ts";

/** The URL scheme for actor definitions that were created inline instead of with `fromModule`. */
const SCHEME = "simulation:";

type Definition = ActorDefinition<never, Protocol>;

/**
 * Loads actor definitions for simulated threads, whether they are inline or come from a module. With
 * the `freshModules` option, each worker thread evaluates its own copy of a module. As in a real
 * program, the main thread uses the modules that the program imports.
 */
export class Modules {
  readonly #world: World;
  readonly #shared = new Map<string, Promise<Definition>>();
  readonly #inlineDefinitions: Definition[] = [];
  readonly #platformHooks: PlatformHooks | undefined;
  readonly #areFresh: boolean;
  readonly #copies = new WeakMap<ThreadLoop, ThreadModules>();
  #lastRead: Promise<unknown> = Promise.resolve();

  /** @param areFresh whether each thread evaluates its own copy. Requires the platform hooks. */
  constructor(world: World, platformHooks: PlatformHooks | undefined, areFresh: boolean) {
    this.#world = world;
    this.#platformHooks = platformHooks;
    this.#areFresh = areFresh;
  }

  /** Returns the exports of the copy of the module at `url` that belongs to `thread`. */
  loadFresh(url: string, thread: ThreadLoop): Promise<ModuleExports> {
    const modules = this.#copies.getOrInsertComputed(
      thread,
      () => this.#platformHooks!.createModules(Modules.#createPause(new WeakRef(this))),
    );
    return thread.within!(() => modules.import(url));
  }

  /** A copy that a library stores in `globalThis` must not keep its whole world in memory. */
  static #createPause(owner: WeakRef<Modules>): PauseTime {
    return (read) => {
      const modules = owner.deref();
      return modules === undefined ? read() : modules.#pauseTimeFor(read);
    };
  }

  /**
   * Reads end in the order of their calls, each in its own turn of the event loop. A seed therefore
   * repeats whether or not an earlier world has already read the files.
   */
  #pauseTimeFor<T>(read: () => Promise<T>): Promise<T> {
    const result = this.#platformHooks!.within(
      undefined,
      () =>
        this.#lastRead.then(read).finally(() =>
          new Promise<void>((resolve) => afterEvents(resolve))
        ),
    );
    this.#lastRead = result.catch(() => {});
    return this.#world.pauseTimeDuring(result);
  }

  /** Virtual time is paused during the import. */
  #importShared(source: ModuleSource): Promise<Definition> {
    const load = (): Promise<Definition> => loadDefinition(source);
    // Import the module with the real timers, clock and randomness. Its top-level code runs only
    // once and is shared by all simulations, so it must not be tied to this one.
    return this.#world.pauseTimeDuring(this.#platformHooks?.within(undefined, load) ?? load());
  }

  /** Gives an inline definition a placeholder URL, so that it can be sent between threads. */
  withSource(definition: ActorDefinition<never, Protocol>): ActorDefinition<never, Protocol> {
    if (definition.source !== undefined) return definition;
    let number = this.#inlineDefinitions.indexOf(definition);
    if (number < 0) number = this.#inlineDefinitions.push(definition) - 1;
    return { ...definition, source: { url: `${SCHEME}${number}`, export: "default" } };
  }

  /** Unlike `toSpawnRequest`, allows inline definitions. */
  request(spawn: RemoteSpawn): SpawnRequest {
    const { definition } = spawn;
    if (!isDefinition(definition)) return toSpawnRequest(spawn);
    return toSpawnRequest({ ...spawn, definition: this.withSource(definition) });
  }

  load(source: ModuleSource, thread: ThreadLoop): Promise<Definition> {
    const { url, export: name } = source;
    if (url.startsWith(SCHEME)) {
      const definition = this.#inlineDefinitions[Number(url.slice(SCHEME.length))];
      if (definition === undefined) {
        return Promise.reject(
          new TypeError(`The actor definition ${url} belongs to a different simulated world`),
        );
      }
      return Promise.resolve(definition);
    }
    if (this.#areFresh && thread.node !== MAIN && !this.#platformHooks!.isOwnModule(url)) {
      return loadDefinition(source, (url) => this.loadFresh(url, thread));
    }
    const key = `${url} ${name}`;
    let loading = this.#shared.get(key);
    if (loading === undefined) {
      loading = this.#importShared(source);
      loading.catch(() => this.#shared.delete(key));
      this.#shared.set(key, loading);
    }
    return loading;
  }
}
