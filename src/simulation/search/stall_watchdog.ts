// Fails a run whose test can no longer make progress, so that a search never hangs.

import process from "node:process";
import timers from "node:timers";
import { isInspectorOpen } from "../../actors/runtime/core/debugging.ts";
import { NotReachedError, StalledError, TimeStandsError } from "../errors.ts";
import type { PendingResult } from "../loop/pending_results.ts";
import { formatNames } from "../trace/format_value.ts";
import type { SharedResources } from "../shared_resources.ts";
import { describeWaits } from "../waits.ts";
import { DEFAULT_WITHIN_MS } from "../world_controls.ts";

/** Captured at load time, because a test may mock these functions later. */
const { clearInterval, setInterval } = timers;

/** The interval, in real time, at which the watchdog checks a running test. */
const CHECK_INTERVAL_MS = 500;
/** The default of the `stallTimeout` option. */
const STALL_TIMEOUT_MS = 30_000;
/**
 * The default for `down()` and `registry.changes()`. These waits cannot fail immediately, because
 * the test may have left them pending while it awaits real I/O.
 */
const OPEN_WAIT_TIMEOUT_MS = 10_000;
/**
 * Such a wait may last this many times longer while the test makes other calls, because an endless
 * background loop cannot be distinguished from a long simulation.
 */
const BUSY_TIMEOUT_FACTOR = 10;

/** A state that fails the run if it lasts. Durations are real milliseconds. */
interface Stall {
  readonly error: Error;
  /** Changes whenever the test makes progress. */
  readonly progress: string;
  readonly timeoutMs: number;
  /** The time after which a warning is printed, and the process may exit. */
  readonly warningMs: number;
}

/** For each running test, a callback that fails the test if the process is about to exit. */
const runningTests = new Set<() => void>();

/** Watches the start, the test and the shutdown of one run. */
export class StallWatchdog {
  hasFired = false;
  readonly #seed: number;
  readonly #timeoutMs: number | undefined;

  constructor(seed: number, timeoutMs: number | undefined) {
    this.#seed = seed;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Awaits `work`. Rejects if a stall lasts too long, or if the real event loop becomes empty. A
   * warning is printed first, because a test runner may give up earlier and report no cause.
   *
   * @throws TimeStandsError, StalledError, NotReachedError
   */
  async watch<T>(work: Promise<T>, resources: SharedResources): Promise<T> {
    let fail!: (error?: Error) => void;
    const stalled = new Promise<never>((_resolve, reject) => {
      fail = (error) => {
        this.hasFired = true;
        reject(error ?? findStall(resources)?.error ?? new TimeStandsError());
        // A shutdown would wait for the blocked work too.
        if (resources.world.isTimePaused) resources.world.abandon();
      };
    });
    const intervalMs = Math.min(CHECK_INTERVAL_MS, this.#timeoutMs ?? Infinity);
    let progress: string | undefined;
    let stalledMs = 0;
    let hasWarned = false;
    const openWaits = new OpenWaitTimer(resources, this.#timeoutMs ?? OPEN_WAIT_TIMEOUT_MS);
    const timer = setInterval(() => {
      const overdue = openWaits.check(intervalMs);
      if (overdue !== undefined) {
        // An unhandled rejection in the test's loop could otherwise hide the cause.
        console.error(`Seed ${this.#seed}: ${overdue.message}`);
        fail(overdue);
        return resources.world.abandonRunningTest();
      }
      const stall = findStall(resources);
      stalledMs = stall?.progress === progress ? stalledMs + intervalMs : 0;
      progress = stall?.progress;
      if (stall === undefined) return;
      const isOverdue = stalledMs >= (this.#timeoutMs ?? stall.timeoutMs);
      // A pause of this thread counts as one check, but a debugger may also hold the real work.
      const mayBeHeld = isOverdue && stall.error instanceof TimeStandsError && isInspectorOpen();
      if (isOverdue && !mayBeHeld) return fail();
      if (hasWarned || stalledMs < stall.warningMs) return;
      hasWarned = true;
      timer.unref();
      console.error(`Seed ${this.#seed}: ${stall.error.message}`);
    }, intervalMs);
    if (runningTests.size === 0) process.prependListener("beforeExit", failRunningTests);
    runningTests.add(fail);
    try {
      return await Promise.race([work, stalled]);
    } finally {
      clearInterval(timer);
      runningTests.delete(fail);
      if (runningTests.size === 0) process.off("beforeExit", failRunningTests);
    }
  }
}

/** Limits how long `down()` and `registry.changes()` stay pending while the test makes other calls. */
class OpenWaitTimer {
  readonly #resources: SharedResources;
  readonly #limitMs: number;
  readonly #elapsedMs = new WeakMap<PendingResult, number>();
  #waitCount = 0;

  constructor(resources: SharedResources, timeoutMs: number) {
    this.#resources = resources;
    this.#limitMs = timeoutMs * BUSY_TIMEOUT_FACTOR;
  }

  /** Counts the last `ms` if the test made a call in that time. Returns an error at the limit. */
  check(ms: number): Error | undefined {
    const { world, loops } = this.#resources;
    if (world.waitCount === this.#waitCount) return undefined;
    this.#waitCount = world.waitCount;
    const waits = world.openWaits;
    for (const wait of waits) this.#elapsedMs.set(wait, (this.#elapsedMs.get(wait) ?? 0) + ms);
    const overdue = waits.find((wait) => this.#elapsedMs.get(wait)! >= this.#limitMs);
    if (overdue === undefined) return undefined;
    const names = formatNames(waits.map(({ description }) => description));
    return new NotReachedError(names, Math.round(world.now - overdue.since), describeWaits(loops));
  }
}

function findStall({ world, loops }: SharedResources): Stall | undefined {
  const wait = world.untimedWait;
  const within = DEFAULT_WITHIN_MS + (world.monitor?.askGraceMs ?? 0);
  const isDeadlocked = !world.isBusy();
  if (wait !== undefined && (isDeadlocked || world.now - wait.since > within)) {
    const waits = [...describeWaits(loops), ...world.runningRealCalls];
    return {
      error: isDeadlocked
        ? new StalledError(wait.description, world.now, waits)
        : new NotReachedError(wait.description, Math.round(world.now - wait.since), waits),
      progress: `wait ${world.waitCount}`,
      timeoutMs: wait.survivesDeadlock ? OPEN_WAIT_TIMEOUT_MS : STALL_TIMEOUT_MS,
      warningMs: wait.survivesDeadlock ? 3_000 : Infinity,
    };
  }
  if (world.awaited && !world.isTimePaused) return undefined;
  return {
    error: new TimeStandsError(world.isTimePaused, world.runningRealCalls),
    progress: `event ${world.eventCount} ${world.waitCount} ${world.realCallCount}`,
    timeoutMs: STALL_TIMEOUT_MS,
    warningMs: world.isTimePaused ? 3_000 : 500,
  };
}

function failRunningTests(): void {
  for (const fail of runningTests) fail();
}
