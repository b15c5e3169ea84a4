// `simulate`, which creates a simulated world for one test.

import type {
  ActorDefinition,
  ActorRef,
  ArgsAndOptions,
  ChildSpawnOptions,
  Methods,
  Registry,
  SystemEvent,
} from "../actors/mod.ts";
import { InvalidOptionError } from "../actors/mod.ts";
import { SharedGetters } from "../actors/cell/shared_getters.ts";
import { checkKeys, checkNumber, TIMEOUT } from "../actors/validate.ts";
import type { SystemFaults } from "../actors/runtime/core/faults/api.ts";
import type { HostedFaults } from "../actors/runtime/core/faults/system_faults.ts";
import type { SystemInfo } from "../actors/runtime/core/inspect.ts";
import { getPlatformHooks } from "./ambient.ts";
import type { SimulatedSystem, SimulationOptions, WorldControls } from "./api.ts";
import { calm } from "./nemesis/calm.ts";
import type { FaultSeries } from "./nemesis/series_setting.ts";
import { Nemesis } from "./nemesis/nemesis.ts";
import { checkSchedule } from "./nemesis/schedule.ts";
import { TestSteps } from "./search/shrinking.ts";
import type { SharedResources } from "./shared_resources.ts";
import type { StallWatchdog } from "./search/stall_watchdog.ts";
import type { Happened, TraceEntry, TraceRecorder } from "./trace/trace_recorder.ts";
import { formatTrace, selectCausalEntries } from "./trace/failure_trace.ts";
import type { SimulatedWorld } from "./system.ts";
import { createUserWorld, startSystem, WORLD_OPTIONS } from "./system.ts";
import type { EventOf } from "../actors/event_types.ts";
import type { SystemEventMap } from "../actors/runtime/core/events/event_map.ts";

/** A simulated actor system for tests, with shortcuts for the most common operations. */
export interface TestWorld extends AsyncDisposable {
  /** The underlying simulated actor system. */
  readonly system: SimulatedSystem;
  /** Low-level controls for virtual time, threads and disks. Inject faults with `faults`. */
  readonly world: WorldControls;
  /** Injects faults into named actors. This is the same object as `system.faults`. */
  readonly faults: SystemFaults;
  /** The system's name registry. */
  readonly registry: Registry;
  /** The seed that determines all randomness in this world. */
  readonly seed: string;
  /** Virtual time in milliseconds since the world was created. */
  readonly now: number;
  /**
   * Starts an actor. By default, the actor runs in its own simulated thread.
   *
   * @throws StartFailedError if the actor fails to start.
   */
  spawn<A, P extends Methods<P>>(
    definition: ActorDefinition<A, P>,
    ...rest: ArgsAndOptions<A, ChildSpawnOptions>
  ): Promise<ActorRef<P>>;
  /**
   * Imports a fresh copy of a module and its dependencies, except troupe itself, and returns the
   * module's exports. Module-level state, such as a pool of random bytes, is then not shared with
   * other worlds.
   *
   * @param url Absolute `file:` URL of the module.
   * @throws InvalidOptionError if `url` is not a `file:` URL.
   * @throws Any error that the module throws while it is evaluated.
   *
   * @example
   * ```ts
   * import { simulate } from "troupe/testing";
   * await using world = await simulate({ seed: 1 });
   * const { default: counter } = await world.load<typeof import("./counter.ts")>(new URL("./counter.ts", import.meta.url));
   * await world.spawn(counter, 1);
   * ```
   */
  // deno-lint-ignore no-explicit-any -- matches `import()` of an unknown module
  load<M = any>(url: URL | string): Promise<M>;
  /** Advances virtual time by `ms` milliseconds. */
  advance(ms: number): Promise<void>;
  /**
   * Advances virtual time until `holds` returns true.
   *
   * @param description Description of the condition, used in error messages.
   * @param options `within` is the timeout in virtual milliseconds. Default: 60,000.
   * @throws NotReachedError if the timeout expires.
   * @throws StalledError if no events remain.
   */
  until(
    description: string,
    holds: () => boolean,
    options?: { readonly within?: number },
  ): Promise<void>;
  /**
   * Checks an invariant after every event. The test fails if `holds` returns false or throws. See
   * {@linkcode WorldControls.always}.
   */
  always(holds: () => boolean | void, description?: string): Disposable;
  /**
   * Advances virtual time until the system emits an event of this kind, such as `actor.exited`, and
   * returns the event.
   *
   * @typeParam E The event's type. An assignment infers it, so one variable can hold several kinds.
   * @param options `within` is the timeout in virtual milliseconds. Default: 60,000.
   * @throws NotReachedError if the timeout expires.
   * @throws StalledError if no events remain.
   */
  event<K extends keyof SystemEventMap, E extends SystemEvent = EventOf<SystemEventMap, K>>(
    kind: K,
    options?: { readonly within?: number },
  ): Promise<E>;
  /** Advances virtual time until the system emits an event of a kind that has no declared type. */
  event(kind: string, options?: { readonly within?: number }): Promise<SystemEvent>;
  /**
   * Runs the function `act` as a named test step, such as injecting a fault or performing an
   * operation. `description` is the name of the step. With the `shrink` option, `everySeed` skips
   * steps to find the smallest set of steps with which the test still fails.
   *
   * @returns The result of `act`, or `undefined` if the step is skipped.
   */
  step<T>(description: string, act: () => T): T | undefined;
  /**
   * Ends every fault, and stops injecting random faults.
   * Then advances virtual time until crashed actors have restarted and all actors are idle, for at
   * most 30,000 virtual milliseconds. Call this method before a test's final assertions.
   */
  calm(): Promise<void>;
  /** Names of the steps that have run. */
  readonly steps: readonly string[];
  /** Counts of the messages, faults and events so far. */
  readonly happened: Happened;
  /**
   * Returns the trace of the events that led to the most recent result that the test received. Each
   * line describes one event and includes its virtual time in milliseconds.
   */
  story(): readonly string[];
  /** The event trace as structured records. */
  readonly deeds: readonly TraceEntry[];
  /** Returns a snapshot of all actors, with their mailboxes and current activity. */
  inspect(): Promise<SystemInfo>;
  /** Shuts down the world. `await using` calls this method automatically. */
  close(): Promise<void>;
}

type GetterName = "now" | "steps" | "happened" | "deeds";

/** The parts of a test world that are hidden from the test. */
interface Internals {
  readonly world: WorldControls;
  readonly steps: TestSteps;
  readonly recorder: TraceRecorder;
  readonly simulated: SimulatedWorld;
  /** Present if the world has a fault schedule. */
  readonly nemesis: Nemesis | undefined;
}

const GETTERS = new SharedGetters<Internals, Pick<TestWorld, GetterName>>({
  now: ({ world }) => world.now,
  steps: ({ steps }) => steps.taken,
  happened: ({ recorder }) => recorder.happened,
  deeds: ({ recorder }) => selectCausalEntries(recorder.entries),
});

/**
 * Creates a deterministic simulation with virtual time for testing actors. The same seed produces
 * the same run. Shut the world down with `await using` or `close()`.
 *
 * @example
 * ```ts
 * import { actor } from "troupe/actor";
 * import { simulate } from "troupe/testing";
 * const counter = actor(() => {
 *   let n = 0;
 *   return { add: (by: number) => n += by };
 * });
 * await using world = await simulate({ seed: 1 });
 * const ref = await world.spawn(counter);
 * ref.tell.add(2);
 * await world.advance(60_000); // one virtual minute, with no real delay
 * console.log(await ref.ask.add(0)); // 2
 * ```
 */
export function simulate(options: SimulationOptions = {}): Promise<TestWorld> {
  getPlatformHooks()?.forgetEditedFiles();
  return createTestWorld(options);
}

interface StartHooks {
  /** Rejects a start that stalls. */
  readonly watchdog?: StallWatchdog | undefined;
  /** Dense faults, in addition to those of `faultSchedule`. */
  readonly series?: FaultSeries | undefined;
  /** Whether to leave out the crashes of `faultSchedule` that would make the root give up. */
  readonly sparesRoot?: boolean | undefined;
  /** Called before the first thread starts. */
  prepare?(resources: SharedResources): void;
}

/** Implements {@linkcode simulate}. */
export async function createTestWorld(
  options: SimulationOptions,
  { watchdog, series, sparesRoot, prepare }: StartHooks = {},
): Promise<TestWorld> {
  checkKeys(options, WORLD_OPTIONS);
  if ((options.runtime ?? "simulation") !== "simulation") {
    throw new InvalidOptionError("runtime", options.runtime, '"simulation"', {
      hint: "To run actors on real threads, use createSystem().",
    });
  }
  const { faultSchedule, stallTimeout } = options;
  if (stallTimeout !== undefined) checkNumber(stallTimeout, "stallTimeout", TIMEOUT);
  if (faultSchedule !== undefined) checkSchedule(faultSchedule);
  const steps = new TestSteps(options.steps);
  const simulated = createUserWorld(options, true);
  const recorder = simulated.recorder as TraceRecorder;
  prepare?.(simulated.resources);
  const starting = startSystem(simulated, options);
  const system = await (watchdog?.watch(starting, simulated.resources) ?? starting);
  const { world, registry, seed } = system;
  const nemesis = faultSchedule &&
    new Nemesis(simulated.resources, system.faults as HostedFaults, {
      schedule: faultSchedule,
      series,
      sparesRoot,
    }, seed);
  const own: Omit<TestWorld, GetterName> = {
    system,
    world,
    faults: system.faults,
    registry,
    seed,
    spawn(definition, ...[args, spawning]) {
      const started = system.spawn(definition, args as never, { placement: "thread", ...spawning });
      return nemesis?.suspendDuring(started) ?? started;
    },
    async load<M>(url: URL | string) {
      if (!String(url).startsWith("file:")) {
        throw new InvalidOptionError(
          "url",
          String(url),
          'a file URL, such as new URL("./shop.js", import.meta.url)',
        );
      }
      return await simulated.load(String(url)) as M;
    },
    advance: (ms) => world.advance(ms),
    until: (description, holds, within) => world.until(description, holds, within),
    always: (holds, description) => world.always(holds, description),
    event: async (kind: string, within?: { readonly within?: number }) => {
      let seen: SystemEvent | undefined;
      using _listening = system.on(kind, (event) => void (seen ??= event));
      await world.until(`the event "${kind}"`, () => seen !== undefined, within);
      return seen as never;
    },
    step: (description, act) => steps.take(description, act),
    calm: () => calm(simulated.resources, system.faults, nemesis),
    story: () => formatTrace(recorder.entries),
    inspect: () => system.inspect(),
    close: () => simulated.leave(),
    [Symbol.asyncDispose]: () => simulated.leave(),
  };
  return GETTERS.addTo(own, { world, steps, recorder, simulated, nemesis });
}

export function internalsOf(world: TestWorld): Internals {
  return GETTERS.stateOf(world);
}
