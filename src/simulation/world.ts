// The simulation's event loop, which runs events in virtual time order while a test is waiting.

import { SystemClosedError } from "../actors/mod.ts";
import {
  afterEvents,
  afterPromises,
  ASYNC_CONTEXTS,
  inPassing,
} from "../actors/runtime/core/platform.ts";
import { betweenSteps } from "../actors/runtime/core/stray_errors.ts";
import { type InvariantError, StalledError } from "./errors.ts";
import type { WorldOptions } from "./loop/hooks.ts";
import { type Invariant, Invariants } from "./loop/invariants.ts";
import { type PendingResult, PendingResults, trackObservers } from "./loop/pending_results.ts";
import { type RealCall, RealWork } from "./loop/real_work.ts";
import { TimedWaits } from "./loop/timed_waits.ts";
import { UnattendedRun } from "./loop/unattended_run.ts";
import { addAwaitingFrames, leadTo } from "../actors/util/awaiting_frames.ts";
import { Timeline } from "./loop/timeline.ts";

/** The maximum number of simulated events between two iterations of the real event loop. */
const EVENTS_PER_BURST = 1_024;

/**
 * The simulation's event loop. Runs scheduled events in the order of their virtual time, for as
 * long as code outside the actors, such as a test, is waiting for the simulation.
 *
 * The microtask queue is drained after each event, so code that an event resumes reaches its next
 * `await` before the next event runs. Draining costs one `nextTick`. The loop yields to the real
 * event loop only every {@linkcode EVENTS_PER_BURST} events. If the actors are user code, it yields
 * after every event, so that their `nextTick` callbacks run and their unhandled rejections are
 * reported.
 */
export class World extends Timeline {
  readonly #timedWaits: TimedWaits;
  readonly #pendingResults = new PendingResults();
  readonly #realWork = new RealWork();
  readonly #invariants = new Invariants();
  readonly #closeListeners: (() => void)[] = [];
  #isLoopRunning = false;
  #waitCount = 0;
  #turns = 0;
  readonly #graceMs: number;
  /** The virtual time at which the simulation stops if nothing is waiting for it. */
  #stopAt = 0;
  /** Resumes the loop. Set only while it sleeps on a timer that does not keep the process alive. */
  #wake: (() => void) | undefined;
  #closed = false;
  #abandoned = false;
  #delaysRejections = false;

  /**
   * @param graceMs how many virtual milliseconds the simulation keeps running after no caller is
   * waiting for it anymore. This extra time does not keep the process alive.
   */
  constructor(options: WorldOptions, graceMs: number = 0) {
    super(options);
    this.#timedWaits = new TimedWaits(() => options.describeWaits());
    this.#graceMs = graceMs;
  }

  /** The number of real event loop iterations used so far. */
  get turns(): number {
    return this.#turns;
  }

  /** Pauses virtual time until the real `work` settles. Returns `work`. */
  pauseTimeDuring<T>(work: Promise<T>): Promise<T> {
    this.#realWork.track(work);
    return work;
  }

  /** Runs `call` while virtual time is paused. */
  real<T>(call: RealCall<T>): Promise<T> {
    const result = this.#realWork.start(call);
    this.startLoop();
    return result;
  }

  /** True during non-simulated work, such as a module import or a `ctx.real` callback. */
  get isTimePaused(): boolean {
    return this.#realWork.isPending;
  }

  /** Descriptions of the real calls that have begun and not finished. */
  get runningRealCalls(): string[] {
    return [...this.#realWork.running].map(({ description }) => description);
  }

  get realCallCount(): number {
    return this.#realWork.finishedCalls;
  }

  // ------------------------------------------------------------ invariants

  /** Checks `invariant` after every event. Once any fails, all pending and future waits reject. */
  always(invariant: Invariant): Disposable {
    return this.#invariants.add(invariant);
  }

  get broken(): InvariantError | undefined {
    return this.#invariants.violation;
  }

  /**
   * Prepares for shutdown after a test. Removes the random fault injector (`monitor`) and all
   * invariants. Marks the promises that the test was awaiting as handled, so that they cause no
   * unhandled rejections.
   */
  release(): void {
    this.monitor = undefined;
    this.#invariants.reset();
    this.#pendingResults.markHandled();
  }

  // ------------------------------------------------------------ waiting

  /** Whether the world runs a user's actors rather than the built-in cluster. */
  get runsUserActors(): boolean {
    return this.options.runsUserActors === true;
  }

  /**
   * Advances virtual time until `work` settles. If the simulation runs out of events before that,
   * the promise rejects with a `StalledError`. With `survivesDeadlock`, the promise stays pending
   * instead.
   */
  wait<T>(description: string, work: Promise<T>, survivesDeadlock: boolean = false): Promise<T> {
    if (this.#delaysRejections) {
      work.catch(() => {});
      return rejectLater(description);
    }
    const since = this.now;
    this.#waitCount++;
    let pending!: PendingResult;
    const result = new Promise<T>((resolve, reject) => {
      const markHandled = (): void => void result.catch(() => {});
      pending = { since, description, survivesDeadlock, reject, markHandled };
      const remove = this.#pendingResults.add(pending);
      const fail = (error: unknown): void => {
        remove();
        this.monitor?.waitFailed?.(error, this.now - since);
        leadTo(handled, resolve);
        addAwaitingFrames(error);
        reject(error);
      };
      const handled: Promise<void> = work.then((value) => {
        remove();
        resolve(value);
      }, fail);
      const error = this.#abandoned ? shutDownError(description) : this.broken;
      if (error === undefined) return this.startLoop();
      remove();
      reject(error);
    });
    if (survivesDeadlock && this.runsUserActors) trackObservers(result, pending);
    if (this.broken !== undefined) result.catch(() => {});
    return result;
  }

  /**
   * Keeps virtual time advancing until the result is disposed. Normally, time advances only while
   * the test awaits a promise. This method is for a test that waits for a callback instead.
   */
  hold(holder: "listener" | "timer"): Disposable {
    const ignore = (): void => {};
    const remove = this.#pendingResults.add({
      since: this.now,
      description: "",
      survivesDeadlock: true,
      isListener: holder === "listener",
      reject: ignore,
      markHandled: ignore,
    });
    this.startLoop();
    return { [Symbol.dispose]: remove };
  }

  advance(ms: number): Promise<void> {
    return this.#waitTimed(`${ms} ms to pass`, ms, undefined);
  }

  /**
   * Advances virtual time until `holds` returns true. The condition is checked between events.
   *
   * @throws NotReachedError, StalledError, or any error that `holds` throws
   */
  until(description: string, holds: () => boolean, within: number): Promise<void> {
    return this.#waitTimed(description, within, holds);
  }

  /**
   * Advances virtual time until no events remain.
   *
   * @throws NotReachedError if events are still scheduled after `within` milliseconds
   */
  settle(within: number): Promise<void> {
    return this.#waitTimed("all events to finish", within, () => !this.isBusy());
  }

  /** Waits for `ms` virtual milliseconds or, if `holds` is set, for it with `ms` as the timeout. */
  #waitTimed(description: string, ms: number, holds: (() => boolean) | undefined): Promise<void> {
    if (this.#delaysRejections) return rejectLater(description);
    if (this.#closed) return Promise.reject(shutDownError(description));
    if (this.broken !== undefined) return Promise.reject(this.broken);
    this.#waitCount++;
    const grace = holds === undefined ? 0 : this.monitor?.conditionGraceMs ?? 0;
    const wait = this.#timedWaits.begin(description, this.now, ms + grace, holds);
    this.startLoop();
    return wait;
  }

  /** True while code outside the actors is waiting, and for `#graceMs` virtual ms afterward. */
  #shouldAdvance(): boolean {
    if (this.#closed) return false;
    if (!this.awaited) return this.nextEventTime() < this.#stopAt;
    this.#stopAt = this.now + this.#graceMs;
    return true;
  }

  /** Closes the simulation, and makes any later {@linkcode wait} reject. */
  abandon(): void {
    this.close();
    this.#abandoned = true;
  }

  /**
   * Like {@linkcode abandon}, but later waits reject after a real delay. A loop of the test that
   * retries failed calls would otherwise block the process.
   */
  abandonRunningTest(): void {
    this.#delaysRejections = true;
    this.abandon();
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  get isAbandoned(): boolean {
    return this.#abandoned;
  }

  /** The number of waits that code outside the actors has begun. */
  get waitCount(): number {
    return this.#waitCount;
  }

  /** The result that the test awaits, unless it also waits for a virtual time or a condition. */
  get untimedWait(): PendingResult | undefined {
    return this.#timedWaits.size > 0 ? undefined : this.#pendingResults.likelyAwaited;
  }

  /** See {@linkcode PendingResults.openWaits}. */
  get openWaits(): PendingResult[] {
    return this.#pendingResults.openWaits;
  }

  /** Whether code outside the actors is waiting for the simulation. */
  get awaited(): boolean {
    return this.#timedWaits.size > 0 || this.#pendingResults.size > 0;
  }

  /** Calls `listener` once, just before the simulation closes. */
  onClose(listener: () => void): void {
    this.#closeListeners.push(listener);
  }

  /**
   * Stops the simulation's event loop. Pending `advance`, `until` and `settle` calls reject. A
   * pending {@linkcode wait} call is not rejected, and settles only if the promise that was passed
   * to it settles.
   */
  close(): void {
    for (const listener of this.#closeListeners.splice(0)) listener();
    this.#closed = true;
    this.#timedWaits.fail(shutDownError);
    this.#pendingResults.clear();
  }

  // ------------------------------------------------------------ event loop

  protected startLoop(): void {
    if (this.#wake !== undefined && this.awaited) {
      // A caller is now waiting, so the process must stay alive. The loop's timer does not keep it
      // alive, but `setImmediate` does.
      afterEvents(this.#wake);
      this.#wake = undefined;
    }
    if (this.#isLoopRunning || !this.#shouldAdvance()) return;
    this.#isLoopRunning = true;
    // Run in an empty async context, so that events do not inherit the context of this caller.
    void ASYNC_CONTEXTS.empty().runInAsyncScope(() => this.#runLoop());
  }

  async #runLoop(): Promise<void> {
    let idle = false;
    const unattended = new UnattendedRun();
    await this.#yieldToEventLoop();
    while (this.#shouldAdvance()) {
      if (this.isTimePaused) {
        await this.#realWork.finish();
        await this.#yieldToEventLoop();
      } else if (this.#settleFirstWait()) {
        await this.#yieldToEventLoop();
      } else if (this.nextEventTime() !== Infinity && !this.#hasOnlyIdleTimers()) {
        idle = false;
        if (!this.awaited) await this.#yieldUnreferenced();
        if (this.#shouldAdvance()) await this.#runBurst();
        unattended.check(
          this.#timedWaits.size === 0 && this.#pendingResults.hasOnlyListeners,
          this.#waitCount,
        );
      } else if (idle) {
        if (!this.#reportDeadlock()) break;
        await this.#yieldToEventLoop();
      } else {
        // Yield once more before reporting a deadlock, so that actors can react to their last
        // messages.
        idle = true;
        await this.#yieldToEventLoop();
      }
    }
    this.#isLoopRunning = false;
    // A caller may have begun to wait for the simulation while the loop was ending.
    if (this.scheduledCount > 0 && !this.#hasOnlyIdleTimers()) this.startLoop();
  }

  #yieldToEventLoop(after: typeof afterEvents = afterEvents): Promise<void> {
    this.#turns++;
    return new Promise((resolve) => after(resolve));
  }

  /** Yields to the real event loop without keeping the process alive. */
  #yieldUnreferenced(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
      inPassing(() => {
        this.#wake = undefined;
        resolve();
      });
    });
  }

  /** Returns whether any pending work or event would keep a real process alive. */
  isBusy(): boolean {
    return this.isTimePaused || this.hasEvent((event) => !event.idle?.());
  }

  /** Returns whether only unreferenced timers keep firing, such as a library's periodic cleanup. */
  #hasOnlyIdleTimers(): boolean {
    return this.hasLongIdleSeries && this.#timedWaits.size === 0 && !this.isBusy();
  }

  /** Returns early if a wait can end or time must pause. */
  async #runBurst(): Promise<void> {
    for (let i = 0; i < EVENTS_PER_BURST; i++) {
      const event = this.takeEvent();
      if (event === undefined) return;
      if (event.cancelled) continue;
      this.runEvent(event);
      await (this.options.runsUserActors
        ? this.#yieldToEventLoop(betweenSteps)
        : drainMicrotasks());
      const violation = this.#invariants.size > 0 && this.#invariants.check(event, this.now);
      if (violation) this.failAll(violation);
      if (this.isTimePaused || !this.#shouldAdvance() || this.#hasOnlyIdleTimers()) return;
      if (this.#timedWaits.size > 0 && this.#timedWaits.canEnd(this.nextEventTime())) return;
    }
    await this.#yieldToEventLoop();
  }

  /** Returns `false` if no `advance`, `until` or `settle` call can end before the next event. */
  #settleFirstWait(): boolean {
    const now = this.#timedWaits.endFirst(this.now, this.nextEventTime());
    if (now === undefined) return false;
    this.skipTo(now);
    return true;
  }

  /** Returns whether any wait was rejected. */
  #reportDeadlock(): boolean {
    const waits = this.options.describeWaits();
    return this.#pendingResults.failDeadlocked((description) =>
      new StalledError(description, this.now, waits)
    );
  }

  protected failWaits(error: Error): void {
    this.#pendingResults.fail(error);
    this.#timedWaits.fail(() => error);
  }
}

/** Rejects a wait in a later iteration of the real event loop, without keeping the process alive. */
function rejectLater(description: string): Promise<never> {
  return new Promise((_resolve, reject) => inPassing(() => reject(shutDownError(description))));
}

function shutDownError(description: string): Error {
  return new SystemClosedError(`The system was shut down while waiting for ${description}`);
}

/**
 * Resolves after the microtask queue has drained. On every runtime, a tick requested from a
 * microtask runs after all microtasks.
 */
function drainMicrotasks(): Promise<void> {
  return new Promise((resolve) => afterPromises(resolve));
}
