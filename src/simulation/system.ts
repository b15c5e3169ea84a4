// Assembles a simulation from its event loop, shared resources and actor system.

import {
  type ActorDefinition,
  InvalidOptionError,
  type Protocol,
  type SystemEvent,
  toError,
} from "../actors/mod.ts";
import { checkKeys, checkSpelling, warnOnce } from "../actors/validate.ts";
import { REGISTRY_NAME } from "../actors/registry/mod.ts";
import type { ModuleExports } from "../actors/runtime/core/import_module.ts";
import { preloadDebugLog } from "../actors/runtime/core/events/listeners.ts";
import { platformHashing, randomSeed } from "../actors/runtime/core/platform.ts";
import { HostedSystem } from "../actors/runtime/core/system.ts";
import { checkOnGiveUp, type SystemOptions } from "../actors/runtime/core/system_api.ts";
import { getPlatformHooks } from "./ambient.ts";
import { withRememberedHashes } from "./disk/shared_blocks.ts";
import type { SimulatedSystem, SimulationOptions, WorldControls } from "./api.ts";
import { TEMPORARY_FOLDERS } from "./disk/common_folders.ts";
import type { DiskRules } from "./disk/disk_rules.ts";
import { SharedResources } from "./shared_resources.ts";
import { checkLatency, stragglers, uniform } from "./network/latency.ts";
import { GiveUpCallback } from "./give_up.ts";
import { warnIgnoredOptions } from "./ignored_options.ts";
import { Modules } from "./modules.ts";
import { SimulationBackend } from "./simulation_backend.ts";
import type { TraceRecorder } from "./trace/trace_recorder.ts";
import { TimeAdvancingSystem } from "./time_advancing_system.ts";
import { canSkipShutdown, describeWaits } from "./waits.ts";
import { World } from "./world.ts";
import { FaultTargetNames } from "./fault_target_names.ts";
import { DISK_RULES, SimulationControls } from "./world_controls.ts";
import { CallbackEvent, type ThreadLoop } from "./thread_loop.ts";
import { createFaultBackend } from "./simulated_faults.ts";
import { isError } from "../actors/util/is_error.ts";
import type { LiveEvent } from "../actors/runtime/core/events/event_map.ts";
import { ignoreDroppedTells } from "../actors/runtime/core/dropped_tells.ts";

const DEFAULT_DISK_RULES: DiskRules = {
  latency: uniform(0.1, 1),
  slow: 1,
  failing: 0,
  full: false,
  readOnly: false,
  capacity: 2 ** 40,
};

const REAL_LATENCY = stragglers();

/** The longest virtual time that a shutdown waits for messages that are still in flight. */
const FINAL_DELIVERY_MS = 5;

/** Options for real threads are accepted, so that one set suits both runtimes. */
export const WORLD_OPTIONS: readonly string[] = Object.keys(
  {
    runtime: 1,
    seed: 1,
    latency: 1,
    startLatency: 1,
    realLatency: 1,
    disk: 1,
    steps: 1,
    stallTimeout: 1,
    faultSchedule: 1,
    sharedFolders: 1,
    freshModules: 1,
    unorderedLinks: 1,
    onTrace: 1,
    root: 1,
    threads: 1,
    onEvent: 1,
    liveness: 1,
    onCrash: 1,
    onGiveUp: 1,
    shutdownOnSignals: 1,
    reserve: 1,
    maxZombies: 1,
    faults: 1,
    observe: 1,
  } satisfies Record<keyof SimulationOptions | keyof SystemOptions, 1>,
);

/**
 * Starts an actor system in deterministic simulation. Actors, supervisors and the registry work as
 * they do on worker threads, but run in the current thread with virtual time. See
 * docs/reference/simulation.md.
 *
 * @throws InvalidOptionError if an option is invalid.
 * @throws StartFailedError if the registry or the `root` actor fails to start.
 *
 * @example
 * ```ts
 * import { actor, createSystem } from "troupe";
 * const counter = actor(() => {
 *   let n = 0;
 *   return { add: (by: number) => n += by };
 * });
 * await using system = await createSystem({ runtime: "simulation", seed: 1 });
 * const ref = await system.spawn(counter, undefined, { placement: "thread", name: "counter" });
 * ref.tell.add(2);
 * await system.world.advance(1_000); // no real delay
 * console.log(await ref.ask.add(0)); // 2
 * ```
 */
export function createSimulatedSystem(
  options: SimulationOptions = {},
): Promise<SimulatedSystem> {
  checkKeys(options, WORLD_OPTIONS);
  const { faultSchedule, stallTimeout, steps } = options;
  warnIgnoredOptions({ faultSchedule, stallTimeout, steps });
  return startSystem(createUserWorld(options), options);
}

/** @param recordsTrace whether to record a trace and redirect platform APIs, as tests require */
export function createUserWorld(
  options: SimulationOptions,
  recordsTrace: boolean = false,
): SimulatedWorld {
  checkSpelling(options.disk ?? {}, [...DISK_RULES, "ignoresCase", "hardLinks"]);
  if (typeof options.onCrash === "function") {
    warnOnce("A simulation does not call onCrash. Use onEvent to observe crashes");
  }
  const { maxZombies, observe, reserve, shutdownOnSignals } = options as Omit<
    SystemOptions,
    "runtime"
  >;
  warnIgnoredOptions({ maxZombies, observe, reserve, shutdownOnSignals });
  checkOnGiveUp(options.onGiveUp);
  return new SimulatedWorld(
    { sharedFolders: TEMPORARY_FOLDERS, ...options, runsUserActors: true },
    recordsTrace,
  );
}

/** @throws InvalidOptionError, StartFailedError */
export function startSystem(
  world: SimulatedWorld,
  { root, threads, onEvent, onGiveUp, liveness }: SimulationOptions,
): Promise<SimulatedSystem> {
  return world.createSystem({
    ...(root && { root }),
    ...(threads && { threads }),
    ...(onEvent && { onEvent }),
    ...(onGiveUp && { onGiveUp }),
    ...(liveness && { liveness }),
  });
}

/**
 * A simulation and its controls. It exists before its actor system starts, so that its disks can be
 * prepared first.
 */
export class SimulatedWorld {
  readonly controls: WorldControls;
  /** The recorder of the event trace, or `undefined` if no trace is recorded. */
  readonly recorder: TraceRecorder | undefined;
  readonly resources: SharedResources;
  readonly targetNames: FaultTargetNames;
  readonly #seed: string;
  readonly #world: World;
  readonly #backend: SimulationBackend;
  readonly #modules: Modules;
  readonly #onTrace: SimulationOptions["onTrace"];
  /** Runs a test's callback with the real platform APIs, even if an actor's event triggered it. */
  readonly #outside: <T>(fn: () => T) => T;
  #system: TimeAdvancingSystem | undefined;
  #inner: HostedSystem | undefined;
  #observeEvent: ((event: LiveEvent) => void) | undefined;

  /**
   * @param recordsTrace whether to record an event trace
   * @param timeOwner another simulation whose virtual time and event queue this simulation shares
   * @param graceMs how many virtual milliseconds the simulation keeps running after no caller is
   * waiting for it anymore. This extra time does not keep the process alive.
   */
  constructor(
    {
      onTrace: traceListener,
      latency = uniform(0.05, 0.5),
      startLatency = uniform(5, 15),
      realLatency = REAL_LATENCY,
      disk,
      sharedFolders = [],
      seed,
      freshModules,
      unorderedLinks = false,
      runsUserActors = false,
    }: SimulationOptions & { readonly runsUserActors?: boolean },
    recordsTrace: boolean = false,
    timeOwner?: SimulatedWorld,
    graceMs?: number,
  ) {
    checkLatency(latency);
    checkLatency(startLatency, "startLatency");
    checkLatency(realLatency, "realLatency");
    if (typeof unorderedLinks !== "boolean") {
      throw new InvalidOptionError("unorderedLinks", unorderedLinks, "true or false");
    }
    const platformHooks = recordsTrace ? getPlatformHooks() : undefined;
    if (freshModules && platformHooks === undefined) {
      throw new InvalidOptionError(
        "freshModules",
        true,
        "false (only simulate, everySeed and everyCrash support this option)",
      );
    }
    platformHooks?.open();
    const outside = <T>(fn: () => T): T =>
      platformHooks === undefined ? fn() : platformHooks.within(undefined, fn);
    this.#outside = outside;
    const onTrace = traceListener && ((line: string): void => outside(() => traceListener(line)));
    const world: World = timeOwner !== undefined ? timeOwner.#world : new World({
      describeWaits: () => describeWaits(resources.loops),
      runsUserActors,
      ...(onTrace && {
        onEvent: (at, event) => onTrace(traceLine(at, event.describe())),
        onNote: (at, text) => onTrace(traceLine(at, text)),
      }),
    }, graceMs);
    if (timeOwner === undefined) {
      world.onClose(() => {
        targetNames.check();
        for (const loop of resources.loops) loop.callExitListeners();
      });
    }
    this.#world = world;
    this.#onTrace = onTrace;
    this.#seed = String(seed ?? randomSeed());
    const modules = new Modules(world, platformHooks, freshModules ?? platformHooks !== undefined);
    this.#modules = modules;
    const resources: SharedResources = new SharedResources(
      world,
      {
        seed: this.#seed,
        latency,
        realLatency,
        disk: { ...DEFAULT_DISK_RULES, ...disk },
        exempt: ["main", REGISTRY_NAME],
        recordsTrace,
        platformHooks,
        sharesTime: timeOwner !== undefined,
        sharedFolders,
        unorderedLinks,
      },
      modules,
      withRememberedHashes(platformHashing()),
    );
    this.#backend = new SimulationBackend(resources, modules, startLatency);
    const targetNames = new FaultTargetNames(() => resources.names);
    const terminate = ({ node }: ThreadLoop): void => void this.#inner?.terminate(node);
    this.controls = new SimulationControls(
      resources,
      this.#backend,
      targetNames,
      terminate,
      (description) => {
        onTrace?.(actionLine(world.now, description));
        this.recorder?.recordAction(description);
      },
    );
    if (runsUserActors) {
      // `system.faults` already appear in the trace as `fault.*` events, so do not trace them
      // twice.
      const untraced = new SimulationControls(
        resources,
        this.#backend,
        targetNames,
        terminate,
        () => {},
      );
      this.#backend.faults = createFaultBackend(resources, untraced);
    }
    this.recorder = resources.recorder;
    this.resources = resources;
    this.targetNames = targetNames;
  }

  /** Makes an inline definition sendable, like a result of `fromModule`, with a placeholder URL. */
  withSource(definition: ActorDefinition<never, Protocol>): ActorDefinition<never, Protocol> {
    return this.#modules.withSource(definition);
  }

  /**
   * Call this method only once.
   *
   * @throws InvalidOptionError, StartFailedError
   */
  async createSystem(
    { root, onEvent, ...options }: Pick<
      SystemOptions,
      "root" | "threads" | "onEvent" | "onGiveUp" | "liveness"
    >,
  ): Promise<SimulatedSystem> {
    const { onGiveUp } = options;
    // The system shuts down in any case, and only `createSystem` turns "exit" into a function.
    const giveUp = typeof onGiveUp === "function"
      ? new GiveUpCallback(this.#world, () => this.#notify(onGiveUp))
      : undefined;
    this.#backend.giveUp = giveUp;
    const handleEvent = (event: LiveEvent): void => {
      giveUp?.observe(event);
      this.#onTrace?.(eventLine(event));
      this.recorder?.event(event);
      this.#observeEvent?.(event);
      if (event.kind === "supervisor.restart") {
        const earlier = this.resources.lastRestart?.longestDelay ?? 0;
        this.resources.lastRestart = {
          longestDelay: Math.max(earlier, event.data.delay),
        };
      }
      if (onEvent !== undefined) this.#outside(() => onEvent(event));
    };
    const inner = new HostedSystem(
      { ...options, ...(root && { root }), seed: this.#seed, onEvent: handleEvent },
      this.#backend,
    );
    this.#inner = inner;
    const system = new TimeAdvancingSystem(
      this.#world,
      this.controls,
      inner,
      onEvent !== undefined,
      { inMain: (fn) => this.#backend.inMain(fn), notify: (listener) => this.#notify(listener) },
    );
    this.#system = system;
    await preloadDebugLog();
    try {
      await system.start(root);
    } catch (error) {
      await system.shutdown({ timeout: 1_000 }).catch(ignoreDroppedTells);
      throw error;
    }
    return system;
  }

  /** Calls `fn` with the main thread's simulated timers, clock and randomness. */
  inMain<T>(fn: () => T): T {
    return this.#backend.inMain(fn);
  }

  /** Imports a fresh copy of the module at the file URL `url`, which no other simulation shares. */
  load(url: string): Promise<ModuleExports> {
    // Let virtual time advance, because the module's top-level code may await a timer.
    return this.#world.wait(`the module ${url}`, this.#modules.loadFresh(url, this.#backend.main));
  }

  /**
   * Calls `fn` for every system event. troupe's own observers use this method instead of
   * `system.on()`, because any `system.on()` listener disables the fast shutdown in
   * {@linkcode leave}.
   */
  observeEvents(fn: (event: LiveEvent) => void): void {
    this.#observeEvent = fn;
  }

  /**
   * Shuts down the system. To save time, skips the graceful shutdown if it would have no visible
   * effect: no listeners, no pending work and no cleanup code.
   */
  async leave(): Promise<void> {
    if (this.#world.isAbandoned) return;
    const arrived = (): boolean => this.recorder?.undelivered === 0;
    const watched = this.#onTrace !== undefined || this.#system?.listened !== false;
    if (!watched && !this.#world.awaited && arrived() && canSkipShutdown(this.resources.loops)) {
      return this.#world.abandon();
    }
    this.#world.release();
    // Let the actors handle the test's last tells.
    if (!arrived()) await this.#world.until("", arrived, FINAL_DELIVERY_MS).catch(() => {});
    await this.#system?.shutdown().catch(ignoreDroppedTells);
  }

  /** Stops this simulation, and any that shares its time, without a graceful shutdown. */
  abandon(): void {
    this.#world.abandon();
  }

  /** Advances virtual time until `work` settles. */
  wait<T>(description: string, work: Promise<T>): Promise<T> {
    return this.#world.wait(description, work);
  }

  /** Keeps virtual time advancing for a listener, until the result is disposed. */
  hold(): Disposable {
    return this.#world.hold("listener");
  }

  /** Calls a listener of `system.on`. An error, also in an async listener, is the main thread's. */
  #notify(listener: () => unknown): void {
    const { onUncaughtError } = this.resources;
    if (onUncaughtError === undefined) return void this.#outside(listener);
    try {
      const result = this.#outside(listener);
      if (result instanceof Promise) result.catch((error) => onUncaughtError(error, "main"));
    } catch (error) {
      onUncaughtError(error, "main");
    }
  }

  /** Calls `fn` after `ms` virtual milliseconds. */
  after(ms: number, fn: () => void): Disposable {
    return this.at(this.#world.now + ms, fn);
  }

  /** Calls `fn` at the virtual `time`, or now if it has passed. Keeps time advancing until then. */
  at(time: number, fn: () => void): Disposable {
    const hold = this.#world.hold("timer");
    const event = new CallbackEvent(undefined, "timer outside", () => {
      hold[Symbol.dispose]();
      fn();
    });
    this.#world.at(time, event);
    return {
      [Symbol.dispose]: () => {
        event.cancelled = true;
        hold[Symbol.dispose]();
      },
    };
  }
}

/**
 * Formats a trace line: the time in microseconds and a description. Trace lines must be identical
 * on all engines and machines, so they contain no stacks, paths or fractions of a microsecond.
 */
function traceLine(at: number, description: string): string {
  return `${micros(at)} ${description}`;
}

/** Formats a trace line for an action of the test, such as a fault. */
function actionLine(at: number, description: string): string {
  return `${micros(at)} @ ${description}`;
}

function eventLine(event: SystemEvent): string {
  const { kind, at, name, actor, node, data } = event;
  return `${micros(at)} ! ${kind} ${name ?? actor ?? node} ${JSON.stringify(data, traceReplacer)}`;
}

function micros(ms: number): number {
  return Math.round(ms * 1_000);
}

/** Formats errors, fractions and binary data identically on every engine. */
function traceReplacer(_key: string, value: unknown): unknown {
  if (isError(value)) {
    const error = toError(value) as Error & { readonly code?: unknown };
    // Omit the message of an error without a code, because it can differ between engines.
    return error.code === undefined ? error.name : { code: error.code, message: error.message };
  }
  if (typeof value === "number" && !Number.isInteger(value)) return micros(value) / 1_000;
  if (value instanceof ArrayBuffer || ArrayBuffer.isView(value)) return `${value.byteLength} bytes`;
  return value;
}
