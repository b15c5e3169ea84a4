// A simulated thread's event loop and clock, and the events that it handles.

import type { NodeId } from "../actors/mod.ts";
import { type Clock, timerHandle } from "../actors/clock.ts";
import type { ActorNode } from "../actors/node/node.ts";
import type { LoadMeter } from "../actors/runtime/core/thread_load.ts";
import { Arrival, type Route, type ThreadName } from "./network/network.ts";
import type { SimulatedDisk } from "./disk/simulated_disk.ts";
import type { World } from "./world.ts";

/**
 * The event loop of a simulated thread, which handles one event at a time and has its own clock.
 * The thread can be dead, paused (its events queue up) or slow (each event blocks it for a while).
 */
export class ThreadLoop {
  readonly node: NodeId;
  /** A replacement thread that is started for the same actor gets the same name. */
  readonly threadName: ThreadName;
  readonly world: World;
  readonly clock: LocalClock;
  /** Whether all of the thread's actors have exited, so that a replacement may take its name. */
  leaving = false;
  /** The disks that this thread has used, which lose unsynced data if the thread crashes. */
  readonly disks: Set<SimulatedDisk> = new Set();
  /** The `ctx.store` writes that are under way, for the trace of a crash. */
  readonly storeWrites: Set<{ readonly actor: string; readonly path: string }> = new Set();
  /** The routes to the threads to which this thread has sent messages. */
  readonly routes: Map<NodeId, Route> = new Map();
  /** The threads that have sent messages to this thread. */
  readonly senders: Set<NodeId> = new Set();
  /** One-time callbacks that run when a method with the given name is next called. */
  readonly onMethod: Map<string, () => void> = new Map();
  /** Called when the thread exits or its world closes. */
  readonly exitListeners: Set<() => void> = new Set();
  /** Runs a function with this thread's simulated APIs. `undefined` if they are not redirected. */
  within: (<T>(fn: () => T) => T) | undefined;
  /** Set only in a cluster whose load is measured. */
  load: LoadMeter | undefined;
  #actors: ActorNode | undefined;
  #alive = true;
  #pausedSince: number | undefined;
  /** Virtual milliseconds for which the thread is blocked before each event. */
  #delayMs = 0;
  /** Whether the latest delay has not been followed by a message from a mailbox yet. */
  #hasWaited = false;
  /** Whether a message in a mailbox waits for its own delay. */
  #hasQueuedMessage = false;
  #waking: WorldEvent | undefined;
  #backlog: WorldEvent[] = [];
  #whenFree: (() => void)[] = [];
  readonly #onCrash: (error: unknown) => void;

  /** @param onCrash called for an uncaught error in an event, and must terminate the thread */
  constructor(
    world: World,
    node: NodeId,
    threadName: ThreadName,
    onCrash: (error: unknown) => void,
  ) {
    this.world = world;
    this.node = node;
    this.threadName = threadName;
    this.clock = new LocalClock(this);
    this.#onCrash = onCrash;
  }

  /** The thread's actor node, or `undefined` until the thread has started. */
  get actors(): ActorNode | undefined {
    return this.#actors;
  }

  attachNode(actors: ActorNode): void {
    this.#actors = actors;
    this.#throttleMailboxes();
  }

  get alive(): boolean {
    return this.#alive;
  }

  /** The virtual time at which the thread was paused, or `undefined` if it is not paused. */
  get pausedSince(): number | undefined {
    return this.#pausedSince;
  }

  /** Queues `event` if the thread is paused or busy. A dead thread ignores the event. */
  take(event: WorldEvent): void {
    if (!this.#alive || event.cancelled) return;
    if (event instanceof Arrival) event.arrivedAt = this.world.now;
    const isBusy = this.#delayMs > 0 || this.#backlog.length > 0;
    if (this.#pausedSince !== undefined || isBusy) {
      this.#backlog.push(event);
      this.#scheduleWakeUp();
    } else this.#handle(event);
  }

  /** Crashes the thread because of an error outside its events, such as an unhandled rejection. */
  crash(error: unknown): void {
    this.#onCrash(error);
  }

  /** Crashes the thread if the event throws. */
  #handle(event: WorldEvent): void {
    if (event instanceof Arrival) {
      // The event's own delay is work, and not a wait.
      this.load?.onReceived(event.message.envelopes, event.arrivedAt + this.#delayMs);
    }
    try {
      // The main thread also runs the test's event listeners, which must use the real APIs.
      if (this.within === undefined || this.threadName === "main") this.#run(event);
      else this.within(() => this.#run(event));
    } catch (error) {
      this.#onCrash(error);
    }
  }

  #run(event: WorldEvent): void {
    event.run();
    this.#actors?.scheduler.drain();
  }

  /** Schedules a wake-up to handle the next queued event, unless the thread is paused. */
  #scheduleWakeUp(): void {
    if (this.#waking || this.#pausedSince !== undefined) return;
    if (this.#backlog.length === 0 && !this.#hasQueuedMessage) return;
    this.#waking = new CallbackEvent(
      undefined,
      `${this.threadName} wakes`,
      () => this.#handleNext(),
    );
    this.load?.setBusyUntil(this.world.now + this.#delayMs);
    this.world.at(this.world.now + this.#delayMs, this.#waking);
  }

  /**
   * Blocks for `ms` virtual milliseconds before each event, and lets each event handle only one
   * message from a mailbox. A delay in progress restarts.
   */
  delayEvents(ms: number): void {
    this.#delayMs = ms;
    this.#hasWaited = false;
    this.#throttleMailboxes();
    if (this.#waking !== undefined) this.#waking.cancelled = true;
    this.#waking = undefined;
    this.#scheduleWakeUp();
  }

  #throttleMailboxes(): void {
    if (this.#actors === undefined) return;
    this.#actors.scheduler.admitMessage = this.#delayMs > 0 ? this.#admitMessage : undefined;
  }

  readonly #admitMessage = (): boolean => {
    const isAdmitted = this.#hasWaited;
    this.#hasWaited = false;
    this.#hasQueuedMessage = !isAdmitted;
    if (!isAdmitted) this.#scheduleWakeUp();
    return isAdmitted;
  };

  #handleNext(): void {
    this.#waking = undefined;
    if (this.#pausedSince !== undefined || !this.#alive) return;
    let event = this.#backlog.shift();
    while (event?.cancelled) event = this.#backlog.shift();
    if (this.#hasQueuedMessage) event ??= new CallbackEvent(this, "mailbox", () => {});
    this.#hasQueuedMessage = false;
    this.#hasWaited = true;
    if (event !== undefined) this.#handle(event);
    this.#scheduleWakeUp();
  }

  /** Pauses the thread. Its events are queued until {@linkcode resume} is called. */
  pause(): void {
    this.#pausedSince ??= this.world.now;
    this.world.pauses++;
  }

  resume(): void {
    if (this.#pausedSince === undefined) return;
    this.#pausedSince = undefined;
    this.load?.onResumed();
    const waiting = this.#whenFree;
    this.#whenFree = [];
    for (const fn of waiting) fn();
    // A pause uses up the time budget of a real thread, which therefore reads all waiting messages
    // before its actors continue. Only a cancellation needs this, and other runs keep their traces.
    if (this.#backlog.some(cancelsAsk)) this.#actors?.scheduler.pause();
    this.#scheduleWakeUp();
  }

  /** Ends any pause, slowdown or clock fault of the thread. */
  endFaults(): void {
    this.onMethod.clear();
    if (this.#delayMs > 0) this.delayEvents(0);
    this.clock.reset();
    this.resume();
  }

  /** Calls `fn` immediately or, if the thread is paused, when it resumes. */
  whenResumed(fn: () => void): void {
    if (this.#pausedSince === undefined) fn();
    else this.#whenFree.push(fn);
  }

  end(): void {
    this.#alive = false;
    this.load?.setBusyUntil(this.world.now);
    this.#backlog = [];
    this.#whenFree = [];
    this.clock.cancelTimers();
    this.callExitListeners();
  }

  callExitListeners(): void {
    for (const listener of this.exitListeners) listener();
    this.exitListeners.clear();
  }
}

function cancelsAsk(event: WorldEvent): boolean {
  return event instanceof Arrival && event.message.envelopes.some(({ kind }) => kind === "cancel");
}

/** The wall clock time at which every simulation begins: 1 January 2024. */
export const SIMULATION_EPOCH_MS = 1_704_067_200_000;

/** As on real threads, a retry loop without a delay still advances time. */
const MIN_TIMER_MS = 1;

/** A pending timer of a simulated thread. */
interface SimulatedTimer {
  /** The due time, on the thread's local clock. */
  readonly due: number;
  readonly fn: () => void;
  readonly idle: (() => boolean) | undefined;
  /** The event that fires the timer. The clock replaces the event when its speed changes. */
  event: CallbackEvent | undefined;
}

/**
 * The clock of one simulated thread. It can be ahead of global virtual time, and run faster or
 * slower.
 */
export class LocalClock implements Clock {
  readonly #loop: ThreadLoop;
  readonly #timers = new Set<SimulatedTimer>();
  /** The global time of the last change of speed or offset. `#local` is the reading then. */
  #since = 0;
  #local = 0;
  #rate = 1;
  #wallOffset = 0;

  constructor(loop: ThreadLoop) {
    this.#loop = loop;
  }

  now(): number {
    return this.#local + (this.#loop.world.now - this.#since) * this.#rate;
  }

  wall(): number {
    return SIMULATION_EPOCH_MS + this.#wallOffset + this.now();
  }

  /** The clock's speed, in local milliseconds per virtual millisecond. */
  get rate(): number {
    return this.#rate;
  }

  /** Moves the clock forward by `ahead` milliseconds, and reschedules its timers. */
  set(rate: number, ahead: number): void {
    this.#local = this.now() + ahead;
    this.#since = this.#loop.world.now;
    this.#rate = rate;
    for (const timer of this.#timers) {
      timer.event?.cancel();
      this.#arm(timer);
    }
  }

  /** Restores the normal speed, and removes the offset of the wall clock. */
  reset(): void {
    if (this.#rate !== 1) this.set(1, 0);
    this.#wallOffset = 0;
  }

  /** Shifts the wall clock by `ms`, which may be negative. {@linkcode now} is not affected. */
  shiftWallClock(ms: number): void {
    this.#wallOffset += ms;
  }

  setTimeout(fn: () => void, ms: number): Disposable {
    return this.timer(fn, ms > MIN_TIMER_MS ? ms : MIN_TIMER_MS);
  }

  /**
   * Like {@linkcode setTimeout}, but without a minimum delay.
   *
   * @param idle returns whether the timer is unreferenced, so that it would not keep a process
   * alive
   */
  timer(fn: () => void, ms: number, idle?: () => boolean): Disposable {
    const timer: SimulatedTimer = { due: this.now() + ms, fn, idle, event: undefined };
    this.#loop.world.monitor?.timerSet(this.#loop, ms);
    // The promise callbacks of a thread can still run after its exit.
    if (this.#loop.alive) this.#arm(timer);
    return timerHandle(() => {
      timer.event?.cancel();
      this.#timers.delete(timer);
    });
  }

  cancelTimers(): void {
    for (const { event } of this.#timers) event?.cancel();
    this.#timers.clear();
  }

  /** Converts the due time from this clock to global virtual time. */
  #arm(timer: SimulatedTimer): void {
    const { world } = this.#loop;
    const left = Math.max(0, (timer.due - this.now()) / this.#rate);
    this.#timers.add(timer);
    timer.event = new CallbackEvent(this.#loop, "timer", () => {
      timer.event = undefined;
      this.#timers.delete(timer);
      timer.fn();
    });
    timer.event.idle = timer.idle;
    world.at(world.now + left, timer.event);
  }
}

/** An event that is scheduled at a point in virtual time. */
export interface WorldEvent {
  /** `undefined` for a global event. A dead thread's events are dropped. */
  readonly loop: ThreadLoop | undefined;
  /** Set to `true` to skip the event. */
  cancelled: boolean;
  /** Returns whether the event would not keep a process alive, such as a timer after `unref()`. */
  readonly idle?: (() => boolean) | undefined;
  run(): void;
  describe(): string;
}

/** A simulated event that calls a function. */
export class CallbackEvent implements WorldEvent {
  loop: ThreadLoop | undefined;
  cancelled = false;
  idle: (() => boolean) | undefined = undefined;
  readonly #description: string;
  #fn: (() => void) | undefined;

  constructor(loop: ThreadLoop | undefined, description: string, fn: () => void) {
    this.loop = loop;
    this.#description = description;
    this.#fn = fn;
  }

  run(): void {
    this.#fn?.();
  }

  /** The event stays scheduled until it is due, so it must not keep its thread in memory. */
  cancel(): void {
    this.cancelled = true;
    this.loop = this.idle = this.#fn = undefined;
  }

  describe(): string {
    return this.#description;
  }
}
