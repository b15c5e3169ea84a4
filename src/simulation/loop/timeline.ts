// The simulation's virtual clock and its scheduled events.

import { EventHeap } from "../../actors/util/heap.ts";
import { activity } from "../activity.ts";
import { LivelockError } from "../errors.ts";
import type { WorldEvent } from "../thread_loop.ts";
import type { WorldMonitor, WorldOptions } from "./hooks.ts";

/** The number of events at one virtual instant after which a livelock is reported. */
const LIVELOCK_EVENT_LIMIT = 200_000;
/**
 * Timers on which `unref()` was called, such as a library's periodic cleanup, can fire forever. If
 * this many fire in a row and nothing else is scheduled, the simulation counts as having run out of
 * events.
 */
const MAX_IDLE_TIMERS = 1_000;

/** Keeps events in the order of their virtual time, and runs them. The subclass decides when. */
export abstract class Timeline {
  /** How often a thread has been paused. */
  pauses = 0;
  monitor: WorldMonitor | undefined;
  protected readonly options: WorldOptions;
  readonly #heap = new EventHeap<WorldEvent>();
  #now = 0;
  #event: WorldEvent | undefined;
  /** The events that run at the end of the running event. `undefined` between events. */
  #appended: WorldEvent[] | undefined;
  #eventCount = 0;
  #eventsThisInstant = 0;
  /** The number of consecutive events that were unreferenced timers. */
  #idleTimerCount = 0;
  #lastActor: string | undefined;
  #lastMethod = "";
  #hadLivelock = false;

  constructor(options: WorldOptions) {
    this.options = options;
  }

  /** Called after an event has been scheduled. */
  protected abstract startLoop(): void;
  /** Rejects everything that waits for the simulation. */
  protected abstract failWaits(error: Error): void;

  /** Virtual milliseconds since the simulation began. */
  get now(): number {
    return this.#now;
  }

  /** The current or most recent event. */
  get event(): WorldEvent | undefined {
    return this.#event;
  }

  get eventCount(): number {
    return this.#eventCount;
  }

  /** The number of scheduled events, including cancelled events. */
  get scheduledCount(): number {
    return this.#heap.size;
  }

  /** Schedules `event` at the virtual `time`, or now if that has passed. Ignores `Infinity`. */
  at(time: number, event: WorldEvent): void {
    if (time === Infinity) return;
    this.#heap.push(time > this.#now ? time : this.#now, event);
    this.startLoop();
  }

  /** Runs `event` as the last part of the running event. Between events, schedules it for now. */
  append(event: WorldEvent): void {
    if (this.#appended === undefined) this.at(this.#now, event);
    else this.#appended.push(event);
  }

  hasEvent(matches: (event: WorldEvent) => boolean): boolean {
    return this.#heap.some((event) => !event.cancelled && matches(event));
  }

  /** Adds a note about the outcome of the current event to the trace. */
  note(text: string): void {
    this.options.onNote?.(this.#now, text);
  }

  /** Counts events that ran without virtual time advancing. Too many are reported as a livelock. */
  countInstantEvents(events: number): void {
    this.#eventsThisInstant += events;
  }

  /** Whether a livelock has been reported. Its events would go on during a shutdown. */
  get hadLivelock(): boolean {
    return this.#hadLivelock;
  }

  /** Records that a method or callback of `actor` starts, to explain a livelock or a hang. */
  noteWork(actor: string, method: string): void {
    this.#lastActor = actor;
    this.#lastMethod = method;
    activity.listener?.onWork(actor, method);
  }

  /** Returns the time of the next event that is not cancelled, or `Infinity` if there is none. */
  protected nextEventTime(): number {
    while (this.#heap.peek()?.cancelled) this.#heap.pop();
    return this.#heap.next;
  }

  /** Removes the next event, which may be cancelled. */
  protected takeEvent(): WorldEvent | undefined {
    return this.#heap.pop();
  }

  /** Advances the clock to `time`, which must not lie after the next event. */
  protected skipTo(time: number): void {
    this.#now = time;
  }

  /** Whether the latest events were all unreferenced timers, which may fire forever. */
  protected get hasLongIdleSeries(): boolean {
    return this.#idleTimerCount >= MAX_IDLE_TIMERS;
  }

  protected failAll(error: Error): void {
    this.failWaits(error);
    this.#eventsThisInstant = 0;
  }

  /** Runs the event that {@linkcode takeEvent} has just returned. */
  protected runEvent(event: WorldEvent): void {
    const { at } = this.#heap;
    if (at > this.#now) this.#eventsThisInstant = 0;
    else if (++this.#eventsThisInstant > LIVELOCK_EVENT_LIMIT) {
      const lastCall = this.#lastActor && `${this.#lastMethod}() of ${this.#lastActor}`;
      this.#hadLivelock = true;
      this.failAll(new LivelockError(at, this.#eventsThisInstant, lastCall));
    }
    activity.listener?.onEvent(at, event.loop?.threadName);
    this.#now = at;
    this.#eventCount++;
    this.#idleTimerCount = event.idle?.() ? this.#idleTimerCount + 1 : 0;
    this.#event = event;
    this.monitor?.beforeEvent?.(event);
    this.options.onEvent?.(at, event);
    this.#appended = [event];
    for (const part of this.#appended) this.#dispatch(part);
    this.#appended = undefined;
  }

  #dispatch(event: WorldEvent): void {
    try {
      if (event.loop === undefined) event.run();
      else event.loop.take(event);
    } catch (error) {
      // As on a real main thread, the error is an uncaught exception, and the event loop continues.
      queueMicrotask(() => {
        throw error;
      });
    }
  }
}
