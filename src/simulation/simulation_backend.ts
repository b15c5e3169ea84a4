// Simulated threads as the backend of a system.

import type {
  ActorDefinition,
  ActorId,
  ActorRef,
  ExitReason,
  NodeId,
  Protocol,
} from "../actors/mod.ts";
import { decode } from "../actors/codec/decode.ts";
import { encode, type Encoded, EncodedArgs } from "../actors/codec/encode.ts";
import { NO_BUFFERS } from "../actors/codec/transfer.ts";
import type { SystemEvent } from "../actors/event_types.ts";
import type { RemoteSpawn } from "../actors/host.ts";
import { kernelId } from "../actors/ids.ts";
import { NO_OPTIONS, type Sender } from "../actors/refs/make_ref.ts";
import { registry } from "../actors/registry/mod.ts";
import type {
  HostRole,
  LinkedHost,
  OnThreadEnd,
  SystemBackend,
  ThreadBackend,
  ThreadOptions,
  ThreadOwner,
} from "../actors/runtime/core/thread_management/thread_backend.ts";
import { MAIN, mainKernel, spawnElsewhere, wireNode } from "../actors/runtime/core/kernel.ts";
import type { SystemFaultBackend } from "../actors/runtime/core/faults/effects.ts";
import { shortPurpose } from "../actors/runtime/core/thread_management/thread_backend.ts";
import { KILL_TIMEOUT_MS } from "../actors/runtime/core/thread_management/terminating_threads.ts";
import type { LivenessOptions } from "../actors/runtime/core/liveness/liveness.ts";
import type { MainKernelProtocol, SpawnRequest } from "../actors/runtime/core/wire.ts";
import type { Latency } from "./network/latency.ts";
import { CallbackEvent, ThreadLoop } from "./thread_loop.ts";
import type { Modules } from "./modules.ts";
import { SimulatedHost } from "./simulated_host.ts";
import {
  SimulatedHeartbeat,
  SimulatedThread,
  type ThreadLifecycleHooks,
} from "./simulated_thread.ts";
import { Draws } from "./draws.ts";
import type { GiveUpCallback } from "./give_up.ts";
import { warnIgnoredOptions } from "./ignored_options.ts";
import type { SharedResources } from "./shared_resources.ts";

const MAIN_KERNEL = kernelId(MAIN);

/** The system backend that runs actors on simulated threads. */
export class SimulationBackend implements SystemBackend {
  readonly registry: ActorDefinition<void, Protocol> = registry as never;
  /** `SimulatedWorld` sets this field before the actor system starts. */
  faults: SystemFaultBackend | undefined;
  /** `SimulatedWorld` sets this field if the system has an `onGiveUp` function. */
  giveUp: GiveUpCallback | undefined;
  readonly #resources: SharedResources;
  readonly #modules: Modules;
  readonly #startLatency: Latency;
  readonly #threads = new Map<NodeId, SimulatedThread>();
  #main!: ThreadLoop;
  #emitInMain!: HostRole["emit"];
  /** Runs `callsForMain`. */
  #reporting!: CallbackEvent;
  #livenessScheduler: LivenessScheduler | undefined;

  constructor(resources: SharedResources, modules: Modules, startLatency: Latency) {
    this.#resources = resources;
    this.#modules = modules;
    this.#startLatency = startLatency;
  }

  get main(): ThreadLoop {
    return this.#main;
  }

  /** Calls `fn` with the main thread's simulated timers, clock and randomness. */
  inMain<T>(fn: () => T): T {
    const { within } = this.#main;
    return within === undefined ? fn() : within(fn);
  }

  /** Returns the thread `node`, or `undefined` if it is not running. */
  thread(node: NodeId): SimulatedThread | undefined {
    const thread = this.#threads.get(node);
    return thread?.loop.alive ? thread : undefined;
  }

  /** Starts the liveness checks. Call this after a thread is paused or resumed. */
  watch(): void {
    this.#livenessScheduler?.start();
  }

  gaveUp(ended: Promise<void>): void {
    this.giveUp?.callAfter(ended);
  }

  host(seed: string, role: HostRole): LinkedHost {
    this.#main = new ThreadLoop(this.#resources.world, MAIN, MAIN, (error) => {
      const { onUncaughtError } = this.#resources;
      if (onUncaughtError === undefined) throw error;
      onUncaughtError(error, MAIN);
    });
    this.#emitInMain = role.emit;
    this.#reporting = new CallbackEvent(this.#main, "main < events", () => {
      const calls = this.#resources.callsForMain;
      this.#resources.callsForMain = [];
      for (const call of calls) {
        try {
          call();
        } catch (error) {
          // A listener's error must not be lost, but must not cost the other events either.
          queueMicrotask(() => {
            throw error;
          });
        }
      }
    });
    return new SimulatedHost(this.#resources, this.#main, `${seed}/main`, role);
  }

  request(spawn: RemoteSpawn): SpawnRequest {
    return this.#modules.request(spawn);
  }

  threads(
    seed: string,
    _host: LinkedHost,
    { intervalMs }: Required<LivenessOptions>,
    manager: () => ThreadOwner,
  ): ThreadBackend {
    const { world } = this.#resources;
    /** By thread, the time at which its latest kill becomes overdue. */
    const killDeadlines = new Map<NodeId, number>();
    const needsChecks = ({ node, pausedSince }: ThreadLoop): boolean =>
      pausedSince !== undefined &&
      (manager().liveness.suspicion(node) === undefined ||
        world.now <= (killDeadlines.get(node) ?? -Infinity));
    return {
      start: (options, ended) => this.#start(seed, intervalMs, options, ended),
      expectKill: (node) => {
        killDeadlines.set(node, world.now + KILL_TIMEOUT_MS);
        if (this.thread(node)?.loop.pausedSince !== undefined) this.watch();
      },
      scheduleChecks: (ms, check) => {
        const isNeeded = (): boolean => this.#resources.loops.some(needsChecks);
        this.#livenessScheduler = new LivenessScheduler(this.#main, ms, check, isNeeded);
        return this.#livenessScheduler;
      },
    };
  }

  /** Creates a named simulated thread, and schedules its boot after a random startup latency. */
  #start(
    seed: string,
    beatMs: number,
    options: ThreadOptions,
    ended: OnThreadEnd,
  ): SimulatedThread {
    const { node, heap, worker } = options;
    if (this.#resources.world.runsUserActors) warnIgnoredOptions({ heap, worker });
    const { threadName, before } = this.#resources.assignThreadName(
      node,
      shortPurpose(options.purpose),
    );
    const threadSeed = `${seed}/${threadName}#${before}`;
    const heartbeat = new SimulatedHeartbeat(beatMs, this.#resources.world.now);
    const thread: SimulatedThread = new SimulatedThread(
      this.#resources,
      this.#main,
      threadName,
      heartbeat,
      options,
      this.#createHooks(threadSeed, heartbeat),
      (cause) => {
        this.#threads.delete(node);
        ended(cause);
      },
    );
    this.#threads.set(node, thread);
    this.#resources.expect(thread.loop);
    thread.start(this.#startLatency(new Draws(threadSeed).at(0, 0)));
    return thread;
  }

  /** Gives a copy of `event` to the main thread's listeners, without a message. */
  #handOver(from: ThreadLoop, event: SystemEvent, sender: Sender): void {
    const listener = this.#resources.soleListeners?.get(event.kind);
    if (listener !== undefined) return this.#runInMain(from, () => listener(event));
    const copy = encodeEvent(event, sender);
    this.#runInMain(from, () => {
      this.#emitInMain(decode(copy, this.#main.actors!.outside) as SystemEvent);
    });
  }

  /** Like a message, `call` waits while `from` is paused, and is lost if `from` has exited. */
  #runInMain(from: ThreadLoop, call: () => void): void {
    if (!from.alive) return;
    if (from.pausedSince !== undefined) return from.whenResumed(() => this.#runInMain(from, call));
    if (this.#resources.callsForMain.push(call) === 1) from.world.append(this.#reporting);
  }

  /** The counterpart of `worker_main.ts` for a simulated thread. */
  #createHooks(seed: string, heartbeat: SimulatedHeartbeat): ThreadLifecycleHooks {
    let main: ActorRef<MainKernelProtocol> | undefined;
    return {
      boot: (thread) => {
        const { loop } = thread;
        const { node: id } = loop;
        const host: SimulatedHost = new SimulatedHost(this.#resources, loop, seed, {
          connect: (to) => kernel().tell.connect(id, to),
          spawn: async (request) =>
            await spawnElsewhere(kernel(), this.request(request), request.options.signal),
          kill: (actor) => kernel().tell.kill(actor),
          orphan: (...args) => kernel().tell.orphan(...args),
          disown: (actor) => kernel().tell.disown(actor),
          exit: (code) => thread.exit(code),
          emit: (event) => {
            if (this.#resources.hasInstantEvents) this.#handOver(loop, event, node.outside);
            else {
              const args = toArguments(encodeEvent(event, node.outside));
              node.outside.tell(MAIN_KERNEL, "event", args, NO_OPTIONS);
            }
          },
          ended(actor: ActorId, reason: ExitReason) {
            loop.leaving = node.cells.every(({ id }) => id === actor);
            const at = host.clock.now();
            loop.world.at(
              loop.world.now,
              new CallbackEvent(
                loop,
                "last words",
                () => kernel().tell.ended(actor, reason, at),
              ),
            );
          },
        }, heartbeat);
        const { node, kernel: methods } = wireNode(id, host, {
          announce: async (actor) => await kernel().ask.announce(actor),
          contexts: host.contexts,
          runsOnlyBuiltInActors: !loop.world.runsUserActors,
        });
        const kernel = (): ActorRef<MainKernelProtocol> => main ??= mainKernel(node);
        node.spawning.installKernel(methods);
        kernel().tell.ready(id);
      },
      crashing: (loop, error) => main?.tell.crashed(loop.node, error),
    };
  }
}

/**
 * Only the event's data needs a deep copy.
 *
 * @throws NotCloneableError if the data cannot be cloned
 */
function encodeEvent(event: SystemEvent, sender: Sender): Encoded {
  const { value: data, coded, bytes } = encode(event.data, "data", sender);
  return { value: { ...event, data }, coded, transfer: NO_BUFFERS, bytes };
}

function toArguments({ value, coded, transfer, bytes }: Encoded): EncodedArgs {
  return new EncodedArgs({ value: [value, coded], coded: false, transfer, bytes });
}

/**
 * Schedules the checks for unresponsive threads in a simulation. A simulated thread can hang only
 * by being paused. Checks therefore start when a thread is paused, stop once it is reported as
 * unresponsive, and run again when it resumes. Permanent checks would keep an idle simulation from
 * ever running out of events.
 */
class LivenessScheduler implements Disposable {
  readonly #main: ThreadLoop;
  readonly #ms: number;
  readonly #check: () => void;
  readonly #isNeeded: () => boolean;
  #isScheduled = false;
  #closed = false;

  constructor(main: ThreadLoop, ms: number, check: () => void, isNeeded: () => boolean) {
    this.#main = main;
    this.#ms = ms;
    this.#check = check;
    this.#isNeeded = isNeeded;
  }

  /** Checks now, and for as long as necessary. Has no effect if checks are already scheduled. */
  start(): void {
    if (this.#isScheduled || this.#closed) return;
    this.#isScheduled = true;
    this.#check();
    this.#next();
  }

  #next(): void {
    const { world } = this.#main;
    world.at(
      world.now + this.#ms,
      new CallbackEvent(this.#main, "look", () => {
        this.#isScheduled = !this.#closed && this.#isNeeded();
        if (!this.#closed) this.#check();
        if (this.#isScheduled) this.#next();
      }),
    );
  }

  [Symbol.dispose](): void {
    this.#closed = true;
  }
}
