// Wraps a simulated system for its test, so that virtual time advances while the test awaits a
// result.

import { interceptRegistry } from "../actors/cell/intercept.ts";
import { labelOf } from "../actors/ids.ts";
import { offAbort, onAbort } from "../actors/cell/lifetime.ts";
import type {
  ActorDefinition,
  ActorId,
  ActorRef,
  AnyRef,
  Down,
  ExitReason,
  Methods,
  NodeId,
  Protocol,
  Registry,
  SpawnOptions,
  StopOptions,
  SystemEvent,
} from "../actors/mod.ts";
import type { Sender } from "../actors/refs/make_ref.ts";
import { DEFAULT_ASK_TIMEOUT } from "../actors/options.ts";
import { checkFunction } from "../actors/validate.ts";
import type { SystemFaults } from "../actors/runtime/core/faults/api.ts";
import type { SystemInfo } from "../actors/runtime/core/inspect.ts";
import type { HostedSystem } from "../actors/runtime/core/system.ts";
import type { SimulatedSystem, WorldControls } from "./api.ts";
import type { World } from "./world.ts";

/** Runs functions with either the simulated or the real platform APIs. */
interface ExecutionScopes {
  /** Uses the main thread's simulated APIs, because `fn` may start actors synchronously. */
  inMain<T>(fn: () => T): T;
  /** Runs a listener with real timers, clocks and randomness. Its errors are the main thread's. */
  notify(listener: () => unknown): void;
}

/** A simulated system whose async methods advance virtual time until their result is available. */
export class TimeAdvancingSystem implements SimulatedSystem {
  readonly registry: Registry;
  readonly world: WorldControls;
  readonly #world: World;
  readonly #inner: HostedSystem;
  readonly #scopes: ExecutionScopes;
  #listened: boolean;

  constructor(
    world: World,
    controls: WorldControls,
    inner: HostedSystem,
    listened: boolean,
    whose: ExecutionScopes,
  ) {
    this.#scopes = whose;
    this.#listened = listened;
    this.#world = world;
    this.#inner = inner;
    this.world = controls;
    this.registry = timeAdvancingRegistry(inner.registry, world);
  }

  start(root: ActorDefinition<void, Protocol> | undefined): Promise<void> {
    return this.#world.wait(
      "the system to start",
      this.#scopes.inMain(() => this.#inner.start(root)),
    );
  }

  get listened(): boolean {
    return this.#listened;
  }

  get faults(): SystemFaults {
    return this.#inner.faults;
  }

  get seed(): string {
    return this.#inner.seed;
  }

  get root(): AnyRef {
    return this.#inner.root;
  }

  spawn<A, P extends Methods<P>>(
    definition: ActorDefinition<A, P>,
    args?: A,
    options: SpawnOptions = {},
  ): Promise<ActorRef<P>> {
    const description = `${options.name ?? "an actor"} to start`;
    return this.#world.wait(
      description,
      this.#scopes.inMain(() => this.#inner.spawn<A, P>(definition, args as A, options)),
    );
  }

  stop(
    ref: AnyRef,
    options?: StopOptions,
  ): Promise<ExitReason> {
    const end = this.#world.wait(`${ref} to stop`, this.#inner.stop(ref, options));
    return this.#inner.endSeenFromHere(end, ref?.id);
  }

  kill(ref: AnyRef): Promise<ExitReason> {
    return this.#world.wait(`${ref} to exit`, this.#inner.kill(ref));
  }

  /** Calls through this ref do not advance virtual time. */
  createRef<P extends Methods<P>>(id: ActorId, name: string): ActorRef<P> {
    return this.#inner.createRef(id, name);
  }

  extendShutdown(): void {
    this.#inner.extendShutdown();
  }

  terminate(node: NodeId): boolean {
    return this.#inner.terminate(node);
  }

  crashRegistry(): Promise<void> {
    return this.#world.wait("the registry to restart", this.#inner.crashRegistry());
  }

  stopRegistry(): Promise<void> {
    return this.#world.wait("the registry to stop", this.#inner.stopRegistry());
  }

  startRegistry(): Promise<void> {
    return this.#world.wait("the registry to start", this.#inner.startRegistry());
  }

  /**
   * Stays pending if the simulation runs out of events, because it is normal for an actor to keep
   * running.
   */
  down(ref: AnyRef, options?: { readonly signal?: AbortSignal }): Promise<Down> {
    return this.#world.wait(`${ref} to exit`, this.#inner.down(ref, options), true);
  }

  on(
    kind: string,
    fn: (event: SystemEvent) => void,
    options?: { readonly signal?: AbortSignal },
  ): Disposable {
    checkFunction(fn, "fn");
    this.#listened = true;
    return this.#inner.on(kind, (event) => this.#scopes.notify(() => fn(event)), options);
  }

  inspect(): Promise<SystemInfo> {
    return this.#world.wait("the result of inspect()", this.#inner.inspect());
  }

  now(): number {
    return this.#world.now;
  }

  shutdown(options?: { readonly timeout?: number }): Promise<void> {
    this.#world.release();
    const end = this.#world.wait("the system to shut down", this.#inner.shutdown(options));
    return this.#inner.endSeenFromHere(end);
  }

  close(): Promise<void> {
    return this.shutdown();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.shutdown();
  }
}

/** Wraps `sender`, so that virtual time advances while code outside actors awaits its calls. */
export function timeAdvancingSender(sender: Sender, world: World): Sender {
  /** Extends a default timeout, so that injected faults do not make the test's call time out. */
  const withGrace = <O extends { readonly timeout?: number }>(
    options: O,
    isDefault: boolean,
  ): O => {
    const grace = world.monitor?.askGraceMs ?? 0;
    return isDefault && grace > 0 ? { ...options, timeout: DEFAULT_ASK_TIMEOUT + grace } : options;
  };
  return {
    ...sender,
    ask: (to, method, args, options, spent) =>
      world.wait(
        `the reply to "${method}" from ${labelOf(to, options.name)}`,
        sender.ask(to, method, args, withGrace(options, options.timeout === undefined), spent),
      ),
    waitForCapacity: (to, options, spent) =>
      world.wait(
        `mailbox space at ${labelOf(to, options.name)}`,
        sender.waitForCapacity(to, withGrace(options, options.timeout === undefined), spent),
      ),
    resolve: (name, stale, waitOptions) =>
      world.wait(
        `the lookup of "${name}"`,
        sender.resolve(
          name,
          stale,
          waitOptions && withGrace(waitOptions, waitOptions.timeout === DEFAULT_ASK_TIMEOUT),
        ),
      ),
  };
}

/** Wraps `registry`, so that virtual time advances while code outside actors awaits its calls. */
function timeAdvancingRegistry(registry: Registry, world: World): Registry {
  return {
    ...interceptRegistry(
      registry,
      (reply, method) => world.wait(`the reply to "${method}" from the registry`, reply),
    ),
    changes: (...args) => timeAdvancingChanges(registry.changes(...args), world),
  };
}

/** Wraps `registry`, so that virtual time keeps advancing for as long as a `watch` is active. */
export function advanceTimeWhileWatching(registry: Registry, hold: () => Disposable): Registry {
  return {
    ...registry,
    watch(query, on, options) {
      const watch = registry.watch(query, on, options);
      const signal = options?.signal;
      if (signal?.aborted) return watch;
      const held = hold();
      const end = (): void => {
        offAbort(signal, end);
        held[Symbol.dispose]();
        watch[Symbol.dispose]();
      };
      onAbort(signal, end);
      return { [Symbol.dispose]: end };
    },
  };
}

function timeAdvancingChanges<T>(changes: AsyncIterable<T>, world: World): AsyncIterable<T> {
  return {
    [Symbol.asyncIterator]() {
      const iterator = changes[Symbol.asyncIterator]();
      return {
        next: () => world.wait("the next registry change", iterator.next(), true),
        return: (value) =>
          iterator.return?.(value) ?? Promise.resolve({ done: true, value: undefined }),
      };
    },
  };
}
