// Implements the actor `Host` interface for a simulated thread.

import type {
  ActorDefinition,
  ActorId,
  Clock,
  Disk,
  ExitReason,
  Hashing,
  ModuleSource,
  NodeId,
  Protocol,
  Random,
} from "../actors/mod.ts";
import { keyedRandom, toError } from "../actors/mod.ts";
import { timerHandle } from "../actors/clock.ts";
import type { ActorCell } from "../actors/cell/actor_cell.ts";
import type { AsyncContext, AsyncContexts } from "../actors/cell/async_context.ts";
import { isAfterExit, markAfterExit } from "../actors/cell/lifetime.ts";
import type { Sender } from "../actors/refs/make_ref.ts";
import { warnOnce } from "../actors/validate.ts";
import { MAIN } from "../actors/runtime/core/kernel.ts";
import { ASYNC_CONTEXTS } from "../actors/runtime/core/platform.ts";
import type { SimulatedEnvironment } from "./ambient.ts";
import { Draws } from "./draws.ts";
import type { RealCall } from "./loop/real_work.ts";
import { RealCaller } from "./real_caller.ts";
import { timeAdvancingSender } from "./time_advancing_system.ts";
import { formatSource } from "./trace/format_value.ts";
import type { Envelope } from "../actors/codec/envelope.ts";
import { isPort } from "../actors/codec/transfer.ts";
import type { SystemEvent } from "../actors/event_types.ts";
import type { RemoteSpawn } from "../actors/host.ts";
import type { ActorNode } from "../actors/node/node.ts";
import type {
  HostRole,
  LinkedHost,
} from "../actors/runtime/core/thread_management/thread_backend.ts";
import { CallbackEvent, type ThreadLoop } from "./thread_loop.ts";
import type { NetworkMessage } from "./network/network.ts";
import type { TraceRecorder } from "./trace/trace_recorder.ts";
import type { SimulatedHeartbeat } from "./simulated_thread.ts";
import type { SharedResources } from "./shared_resources.ts";
import type { SimulatedStoreFile } from "../actors/store_writers.ts";

/**
 * A yield counts as this many events for the livelock detector, because a busy thread handles
 * thousands of messages between two yields.
 */
const EVENTS_PER_YIELD = 500;

interface SimulatedRole extends Omit<HostRole, "heartbeat"> {
  /** Exits the thread with the exit code `code`. Absent on the main thread. */
  readonly exit?: (code: number) => void;
}

/** Provides the actors of a simulated thread with their clock, randomness, disks and messaging. */
export class SimulatedHost implements LinkedHost {
  readonly clock: Clock;
  readonly random: Random;
  readonly hashing: Hashing;
  readonly loop: ThreadLoop;
  /** Identifies the system. All of its threads share the same object. */
  readonly system: object;
  readonly contexts: AsyncContexts | undefined;
  readonly copiesEvents: boolean;
  readonly #resources: SharedResources;
  readonly #role: SimulatedRole;
  readonly #heartbeat: SimulatedHeartbeat | undefined;
  readonly #down = new Map<NodeId, ExitReason>();
  /** Dead threads whose last messages have been received. Later messages from them are dropped. */
  readonly #closedNodes = new Set<NodeId>();
  readonly #seed: string;
  readonly #platform: SimulatedEnvironment | undefined;
  readonly #realCallers = new WeakMap<ActorCell, RealCaller>();
  #realDraws: Draws | undefined;
  #realCalls = 0;
  #node!: ActorNode;

  constructor(
    resources: SharedResources,
    loop: ThreadLoop,
    seed: string,
    role: SimulatedRole,
    heartbeat?: SimulatedHeartbeat,
  ) {
    this.#resources = resources;
    this.system = resources;
    this.loop = loop;
    this.clock = loop.clock;
    this.copiesEvents = loop.node !== MAIN;
    this.hashing = resources.hashing;
    this.random = createThreadRandom(seed, loop.node);
    this.#role = role;
    this.#seed = seed;
    this.#heartbeat = heartbeat;
    const { platformHooks } = resources;
    if (platformHooks === undefined) return;
    const environment = this.#createEnvironment();
    this.#platform = environment;
    const within = <T>(fn: () => T): T => platformHooks.within(environment, fn);
    loop.within = within;
    // Code in the wrapped context also uses this thread's simulated timers, clock and randomness.
    const withPlatform = (context: AsyncContext): AsyncContext => ({
      runInAsyncScope: (fn, _self, ...args) =>
        context.runInAsyncScope(() => within(() => fn(...args))),
    });
    // Entering the environment takes longer than copying a context that already has it.
    const start = withPlatform(ASYNC_CONTEXTS.empty()).runInAsyncScope(ASYNC_CONTEXTS.current);
    this.contexts = {
      ...ASYNC_CONTEXTS,
      current: () => withPlatform(ASYNC_CONTEXTS.current()),
      empty: () => start.runInAsyncScope(ASYNC_CONTEXTS.current),
    };
  }

  /** Connects this thread's calls to timers and other platform APIs to the simulation. */
  #createEnvironment(): SimulatedEnvironment {
    const { loop, random } = this;
    const resources = this.#resources;
    const hasExited = (): boolean => !loop.alive || loop.world.isClosed;
    return {
      clock: loop.clock,
      random: random.stream("platform"),
      threadName: loop.threadName,
      world: resources,
      real: (work) => this.real(work),
      writesRealFile: (api) => this.#writesRealFile(api),
      traceConsole: (method, args) => {
        resources.onConsoleCall?.(this.#nameCaller(), method, args);
        return resources.onConsoleCall !== undefined;
      },
      errorClasses: loop.node === MAIN ? undefined : new Map(),
      timerFires: () => resources.recorder?.timerFires(loop),
      unsimulated: (what) => this.#reportUnsimulated(what),
      exit: (code) => this.#exit(code),
      hasExited,
      onExit(fn) {
        if (hasExited()) fn();
        else loop.exitListeners.add(fn);
        return { [Symbol.dispose]: () => void loop.exitListeners.delete(fn) };
      },
      isWorldClosed: () => loop.world.isClosed,
      stray(error) {
        if (!loop.alive && isAfterExit(error)) return true;
        const { onUncaughtError } = resources;
        if (onUncaughtError !== undefined) onUncaughtError(error, loop.threadName);
        else if (loop.node !== MAIN && !isAfterExit(error)) loop.crash(error);
        return onUncaughtError !== undefined;
      },
    };
  }

  /** Returns the name of the actor whose code is running, or the thread's name if that is unknown. */
  #nameCaller(): string {
    const { node, threadName } = this.loop;
    const workers = this.#node?.cells.filter(({ kind }) => kind === "worker") ?? [];
    const starting = workers.filter(({ state }) => state === "starting");
    // The test's code runs on the main thread while actors await.
    const busy = node === MAIN ? [] : workers.filter(({ work }) => work.busy);
    const active = new Set([...starting, ...busy]);
    const [sole] = active.size === 1 ? active : [];
    return (workers.find(({ work }) => work.isCalling) ?? sole)?.name ?? threadName;
  }

  #exit(code: number): void {
    if (this.#role.exit === undefined) return;
    this.#role.exit(code);
    // The thread's event is still running, and its actors must not handle further messages.
    void this.#node.killAll();
    throw markAfterExit(new Error(`The simulated thread ${this.loop.threadName} has exited`));
  }

  /** Pauses virtual time while `work` runs, and delivers the result after a random latency. */
  real<T>(
    work: () => T | PromiseLike<T>,
    cell?: ActorCell,
    isOrdered: boolean = false,
  ): Promise<T> {
    const { platformHooks, realLatency, recorder, reorderedCallers } = this.#resources;
    this.#realDraws ??= new Draws(`${this.#seed}/real`);
    const draws = this.#realDraws;
    const dueAt = this.loop.world.now + realLatency(draws.at(this.#realCalls++, 0));
    const source = String(work);
    const run = () => platformHooks ? platformHooks.onBehalfOf(this.#platform!, work) : work();
    if (cell === undefined) {
      const description = `a platform call in thread ${this.loop.threadName}`;
      return this.#startReal({ dueAt, source, description, work: run });
    }
    const who = recorder?.nameOf(cell.id) ?? cell.label;
    const text = `ctx.real(${formatSource(source)})`;
    // The real calls of a router are troupe's own.
    const tracer = cell.kind === "worker" ? recorder : undefined;
    const caller = this.#realCallers.getOrInsertComputed(
      cell,
      () => new RealCaller(() => reorderedCallers.add(who)),
    );
    return caller.call(dueAt, isOrdered, (dueAt) =>
      this.#startReal({
        dueAt,
        source,
        description: `${who}'s ${text}`,
        work: () => tracer?.recordRealCall(who, text, run) ?? run(),
      }));
  }

  #startReal<T>(call: Omit<RealCall<T>, "loop" | "onOverlap">): Promise<T> {
    return this.loop.world.real({
      ...call,
      loop: this.loop,
      onOverlap: () =>
        this.#reportUnsimulated(
          `has a real call that is slow or waits for another call: ${formatSource(call.source)}. ` +
            "The calls overlapped, so runs may not be reproducible. Put them in one ctx.real().",
        ),
    });
  }

  #reportUnsimulated(what: string): void {
    this.#resources.unsimulated.add(`An actor ${what}`);
    warnOnce(`A simulated actor ${what}`);
  }

  /** Makes a later fault on this thread's simulated disk print a warning. */
  #writesRealFile(api: string): void {
    const { loop } = this;
    // The writer is unknown, so attribute the write to every actor that is busy or starting.
    const active = this.#node.cells.filter(({ work, state }) => work.busy || state === "starting");
    const names = active.map(({ name }) => name ?? loop.threadName);
    for (const name of names.length > 0 ? names : [loop.threadName]) {
      const disk = this.#resources.diskFor(name);
      loop.disks.add(disk);
      disk.bypassed(
        `${name} writes real files with ${api}. Simulated crashes and disk faults do not affect ` +
          "real files, so their durability was not tested. Use ctx.disk or ctx.store instead.",
      );
    }
  }

  attach(node: ActorNode): void {
    this.#node = node;
    this.loop.attachNode(node);
    this.#resources.join(this.loop, this);
  }

  // ------------------------------------------------------------ services

  storeFile(name: string | undefined, path: string): SimulatedStoreFile {
    const { loop } = this;
    const model = this.#resources.diskFor(name ?? loop.threadName).at(path);
    return {
      writers: model.storeWriters,
      read: () => model.has(path) ? model.file("read", path).contents.toBytes() : undefined,
      isThreadAlive: () => loop.alive,
      beginWrite() {
        const write = { actor: name ?? loop.threadName, path };
        loop.storeWrites.add(write);
        return timerHandle(() => void loop.storeWrites.delete(write));
      },
    };
  }

  disk(id: ActorId, name: string | undefined): Disk {
    const { loop } = this;
    const { world } = loop;
    const disk = this.#resources.diskFor(name ?? loop.threadName);
    loop.disks.add(disk);
    return disk.faultyViewFor({
      now: () => world.now,
      thread: loop.threadName,
      hasExited: () => !loop.alive,
      later: (time, description, fn) => world.at(time, new CallbackEvent(loop, description, fn)),
      failed: (error) => {
        const { code, operation, path } = error;
        world.note(`disk ${operation} fails: ${code}`);
        const other = code === "ENOENT" ? this.#resources.findDiskOwner(path) : undefined;
        const hint = other &&
          ` (the file is on the disk of ${other}; see the sharedFolders option)`;
        this.#resources.recorder?.diskFailed(id, error, hint);
      },
    });
  }

  load(source: ModuleSource): Promise<ActorDefinition<never, Protocol>> {
    return this.#resources.modules.load(source, this.loop);
  }

  yield(fn: () => void): void {
    const { loop } = this;
    loop.world.countInstantEvents(EVENTS_PER_YIELD);
    loop.world.at(loop.world.now, new CallbackEvent(loop, "yield", fn));
  }

  wait<T>(description: string, work: Promise<T>): Promise<T> {
    return this.loop.world.wait(description, work);
  }

  /** On the main thread, where the test runs, virtual time advances while a call is pending. */
  wrapOutsideSender(sender: Sender): Sender {
    const { node, world } = this.loop;
    return node === MAIN ? timeAdvancingSender(sender, world) : sender;
  }

  emit(event: SystemEvent): void {
    // Stamp events with global virtual time, because the threads' clocks can differ.
    const { now } = this.loop.world;
    this.#role.emit(event.at === now ? event : { ...event, at: now });
  }

  spawn(request: RemoteSpawn): Promise<ActorId> {
    return this.#role.spawn(request);
  }

  disown(id: ActorId): void {
    this.#role.disown?.(id);
  }

  orphan(id: ActorId, parent: ActorId, isAbrupt: boolean): void {
    this.#role.orphan?.(id, parent, isAbrupt);
  }

  onCleanupRegistered(): void {
    this.#heartbeat?.recordCleanup();
  }

  kill(id: ActorId): void {
    this.#role.kill(id);
  }

  ended(id: ActorId, reason: ExitReason): void {
    this.#role.ended(id, reason);
  }

  // ------------------------------------------------------------ method tracking

  beforeRun(cell: ActorCell): void {
    this.loop.world.monitor?.beforeRun?.(cell, this.loop);
  }

  onWorkStarted(
    actor: ActorId,
    method: string,
    at: number,
    isExitNotification: boolean = false,
  ): void {
    const { load, world, threadName } = this.loop;
    const cell = this.#node?.cell(actor);
    load?.onWorkStarted(cell);
    if (cell !== undefined) world.monitor?.workStarted?.(cell, this.loop, method);
    world.noteWork(cell?.name ?? threadName, method);
    this.#heartbeat?.began(actor, method, at);
    if (this.#resources.recorder !== undefined) {
      this.#traceStart(this.#resources.recorder, actor, method, isExitNotification);
    }
    const { onMethod } = this.loop;
    if (onMethod.size === 0) return;
    const callback = onMethod.get(method);
    onMethod.delete(method);
    callback?.();
  }

  #traceStart(
    recorder: TraceRecorder,
    actor: ActorId,
    method: string,
    isExitNotification: boolean,
  ): void {
    const request = this.#node?.cell(actor)?.current;
    if (request !== undefined) recorder.recordRequestStart(request.args);
    else if (method === "callback") {
      recorder.recordActorCallback(actor, this.#describeCallback(isExitNotification));
    }
  }

  #describeCallback(isExitNotification: boolean): string {
    if (isExitNotification) return "receives an exit notification";
    return this.loop.world.event?.describe() === "timer" ? "timer fires" : "runs a callback";
  }

  /** Clears the record of the running method, which the main thread reads to diagnose hangs. */
  onWorkFinished(): void {
    // A paused thread keeps the record, so that it appears to hang inside that method.
    if (this.loop.pausedSince === undefined) this.#heartbeat?.rested();
  }

  // ------------------------------------------------------------ messages

  get links(): number {
    return this.#resources.nodes - 1;
  }

  /** Does nothing, because all simulated threads are linked from the start. */
  link(): void {}

  /** Does nothing, because simulated faults are applied directly to the network and the thread. */
  disturbed(): void {}

  onPosting(to: NodeId, envelope: Envelope, by: ActorId | undefined): void {
    if (envelope.kind === "cancel") this.#resources.cancelledAsks++;
    this.#resources.recorder?.sent(this.loop.node, to, envelope, by);
  }

  send(to: NodeId, envelope: Envelope, transfer: readonly ArrayBuffer[]): void {
    const { loop } = this;
    if (!loop.alive || this.#down.has(to)) return;
    if (transfer.some(isPort) && !this.#transferPorts(to, envelope, transfer)) return;
    if (loop.pausedSince === undefined) this.#transmit(to, envelope);
    else loop.whenResumed(this.#transmit.bind(this, to, envelope));
  }

  dropIfBlocked(to: NodeId, envelope: Envelope, by: ActorId | undefined): boolean {
    if (!this.#resources.isBlocked(this.loop, to, envelope)) return false;
    this.onPosting?.(to, envelope, by);
    this.#resources.send(this.loop, to, envelope);
    return true;
  }

  /**
   * Moves the items of `transfer` into `envelope`, which encoding leaves to the host if one of them
   * is a port. If that fails, fails the request and returns `false`.
   */
  #transferPorts(to: NodeId, envelope: Envelope, transfer: readonly ArrayBuffer[]): boolean {
    try {
      Object.assign(envelope, structuredClone(envelope, { transfer: [...transfer] }));
      return true;
    } catch (error) {
      const { out } = this.#node;
      if (envelope.kind === "reply") out.undeliverableReply(to, envelope.id, toError(error));
      else out.undeliverable(envelope, toError(error));
      return false;
    }
  }

  #transmit(to: NodeId, envelope: Envelope): void {
    if (!this.#resources.send(this.loop, to, envelope)) this.#role.connect(to);
  }

  /** Ignores the message if the sending thread has been declared dead. */
  received(message: NetworkMessage): void {
    if (!this.#closedNodes.has(message.from)) {
      this.#node.receiveAll(message.envelopes, message.from);
    }
  }

  down(node: NodeId): ExitReason | undefined {
    return this.#down.get(node);
  }

  isLeaving(node: NodeId): boolean {
    return this.#down.has(node) && !this.#closedNodes.has(node);
  }

  awaitLast(node: NodeId, reason: ExitReason): Promise<undefined> {
    this.#down.set(node, reason);
    const { loop } = this;
    const at = this.#resources.closeLinkFrom(node, loop.threadName);
    return new Promise((resolve) => {
      const closed = `${loop.threadName} < ${node} closed`;
      loop.world.at(at, new CallbackEvent(loop, closed, () => resolve(undefined)));
    });
  }

  finishDown(node: NodeId, reason: ExitReason, goneSince?: number): void {
    this.#closedNodes.add(node);
    this.#down.set(node, reason);
    this.#node.nodeDown(node, reason, goneSince);
  }

  close(): void {
    this.#resources.close();
  }
}

/**
 * Returns the random number generator of a simulated thread. Each actor gets its own sequence,
 * derived from the thread's name and the actor's number within the thread. The thread's ID is not
 * used, because IDs shift when a test spawns another actor, which would change the sequences.
 *
 * @param seed combines the run's seed, the thread's name and the number of earlier threads with
 * that name
 */
function createThreadRandom(seed: string, node: NodeId): Random {
  const random = keyedRandom(seed);
  const prefix = `${node}/`;
  return {
    next: () => random.next(),
    below: (below) => random.below(below),
    hex: (length) => random.hex(length),
    stream: (name) =>
      random.stream(name.startsWith(prefix) ? `#${name.slice(prefix.length)}` : name),
  };
}
