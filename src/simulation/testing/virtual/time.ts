// Replaces the platform's clocks and timers with the virtual clock of the calling simulated thread.

import { AsyncResource } from "node:async_hooks";
import perfHooks from "node:perf_hooks";
import process from "node:process";
import timers from "node:timers";
import timersPromises from "node:timers/promises";
import { promisify } from "node:util";
import type { SimulatedEnvironment } from "../../ambient.ts";
import type { Fn, VirtualImplementation } from "./patch.ts";
import { ENVIRONMENT, patchFunctions, wrapFunction } from "./patch.ts";

/** The longest timer delay. As in Node.js, a longer delay is treated as 1 ms. */
const MAX_TIMER_MS = 2 ** 31 - 1;
/** In virtual time. Nonzero, so that a loop of immediates still lets time advance. */
const IMMEDIATE_MS = 0.01;
/**
 * Virtual timers that were converted to numeric IDs, as browser-style code does. The IDs start far
 * above those of real timers. The references are weak, because a world can close with timers pending.
 */
const timersById = new Map<number, WeakRef<VirtualTimer>>();
let lastTimerId = 2 ** 30;

/**
 * The virtual timer handle that `setTimeout`, `setInterval` and `setImmediate` return to a
 * simulated actor.
 */
export class VirtualTimer implements Disposable {
  /**
   * The callback, until the timer is cleared. As in a real handle, this public function keeps the
   * handle from being sent in a message.
   */
  callback: Fn | null;
  readonly #environment: SimulatedEnvironment;
  readonly #fire: () => void;
  readonly #ms: number;
  readonly #repeats: boolean;
  #armed: Disposable | undefined;
  #hasRef = true;
  #number: number | undefined;

  constructor(
    environment: SimulatedEnvironment,
    fn: Fn,
    args: readonly unknown[],
    ms: number,
    repeats = false,
  ) {
    if (typeof fn !== "function") {
      const error = new TypeError('The "callback" argument must be of type function');
      throw Object.assign(error, { code: "ERR_INVALID_ARG_TYPE" });
    }
    this.callback = fn;
    const context = new AsyncResource("troupe timer");
    this.#fire = () => context.runInAsyncScope(fn, this, ...args);
    [this.#environment, this.#ms, this.#repeats] = [environment, ms, repeats];
    this.refresh();
  }

  /** Restarts the timer with its original delay, unless the timer has been cleared. */
  refresh(): this {
    if (this.callback === null) return this;
    this.#armed?.[Symbol.dispose]();
    this.#armed = this.#environment.clock.timer(() => this.#due(), this.#ms, () => !this.#hasRef);
    return this;
  }

  #due(): void {
    if (this.#repeats) this.refresh();
    // A real immediate also releases its callback when it runs.
    else if (this.#ms === IMMEDIATE_MS) this.close();
    else this.#forget();
    if (this.#hasRef) this.#environment.timerFires();
    try {
      this.#fire();
    } catch (error) {
      if (!this.#environment.stray(error)) throw error;
    }
  }

  ref(): this {
    this.#hasRef = true;
    return this;
  }

  unref(): this {
    this.#hasRef = false;
    return this;
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  close(): this {
    this.callback = null;
    this.#armed?.[Symbol.dispose]();
    this.#forget();
    return this;
  }

  #forget(): void {
    if (this.#number !== undefined) timersById.delete(this.#number);
  }

  /** Returns the timer's numeric ID, and registers the ID so that `clearTimeout` accepts it. */
  [Symbol.toPrimitive](): number {
    this.#number ??= ++lastTimerId;
    timersById.set(this.#number, new WeakRef(this));
    return this.#number;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

/** As in Node.js: whole milliseconds, or 1 if the value is out of range. */
export function delayOf(ms: unknown): number {
  // Unlike `Number()`, multiplication throws for a bigint, as Node's timers do.
  const delay = (ms as number) * 1;
  return delay >= 1 && delay <= MAX_TIMER_MS ? Math.trunc(delay) : 1;
}

/** `setImmediate` on the virtual clock, also for the callbacks of asynchronous APIs. */
export function scheduleImmediate(
  environment: SimulatedEnvironment,
  fn: Fn,
  ...args: unknown[]
): Disposable {
  return new VirtualTimer(environment, fn, args, IMMEDIATE_MS);
}

/** Resolves in a later event of the thread `environment`, or never if that thread exits first. */
export function nextEvent(environment: SimulatedEnvironment): Promise<unknown> {
  return wait(environment, IMMEDIATE_MS);
}

interface TimerOptions {
  readonly signal?: AbortSignal | undefined;
  readonly ref?: boolean | undefined;
}

/** Resolves after `ms` of virtual time, or rejects if `signal` is aborted first. */
function wait(
  environment: SimulatedEnvironment,
  ms: number,
  value?: unknown,
  { signal, ref = true }: TimerOptions = {},
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const timer = new VirtualTimer(
      environment,
      () => {
        signal?.removeEventListener("abort", abort);
        resolve(value);
      },
      [],
      ms,
    );
    if (!ref) timer.unref();
    const abort = (): void => {
      timer.close();
      reject(abortError(signal?.reason));
    };
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

export function abortError(cause: unknown, message: string = "The operation was aborted"): Error {
  const error = new Error(message, cause === undefined ? {} : { cause });
  return Object.assign(error, { name: "AbortError", code: "ABORT_ERR" });
}

const nativeSleep = timersPromises.setTimeout as (...args: unknown[]) => Promise<unknown>;

/**
 * Validates the arguments of a `node:timers/promises` call. Unusual arguments are passed to the
 * real `setTimeout`, because runtimes differ in what they accept. The returned promise then rejects
 * if they are invalid. Returns undefined if the arguments are ordinary and need no validation.
 */
function validateNatively(ms: unknown, options: unknown = {}): Promise<unknown> | undefined {
  const { signal, ref = true } = Object(options) as TimerOptions;
  const areOrdinary = typeof options === "object" && options !== null && !Array.isArray(options) &&
    typeof ref === "boolean" && (signal === undefined || "aborted" in Object(signal));
  if (!areOrdinary) return nativeSleep(0, undefined, options);
  if (ms === undefined || typeof ms === "number") return undefined;
  return nativeSleep(ms, undefined, { signal: AbortSignal.abort() }).catch((error) => {
    if (error.name !== "AbortError") throw error;
  });
}

/** The virtual `setTimeout` of `node:timers/promises`, including argument validation. */
function sleep(
  environment: SimulatedEnvironment,
  ms: unknown,
  value: unknown,
  options: TimerOptions | undefined,
): Promise<unknown> {
  const start = (): Promise<unknown> => wait(environment, delayOf(ms), value, options);
  return validateNatively(ms, options)?.then(start) ?? start();
}

/**
 * Implements `setInterval` of `node:timers/promises` on the virtual clock. As in Node.js, ticks
 * that a slow consumer misses are yielded late.
 */
async function* ticks(
  environment: SimulatedEnvironment,
  ms: unknown,
  value: unknown,
  options: TimerOptions | undefined,
): AsyncGenerator<unknown> {
  const validating = validateNatively(ms, options);
  if (validating !== undefined) await validating;
  const { signal, ref = true } = options ?? {};
  let due = 0;
  let wake = (): void => {};
  const onAbort = (): void => wake();
  const onTick = (): void => {
    if (!signal?.aborted) due++;
    wake();
  };
  using timer = new VirtualTimer(environment, onTick, [], delayOf(ms), true);
  if (!ref) timer.unref();
  signal?.addEventListener("abort", onAbort);
  try {
    while (!signal?.aborted) {
      if (due === 0) await new Promise<void>((resolve) => (wake = resolve));
      for (; due > 0; due--) yield value;
    }
    throw abortError(signal.reason);
  } finally {
    signal?.removeEventListener("abort", onAbort);
  }
}

const TIMERS: Readonly<Record<string, VirtualImplementation>> = {
  setTimeout: ({ environment }, fn, ms, ...args) =>
    new VirtualTimer(environment, fn, args, delayOf(ms)),
  setInterval: ({ environment }, fn, ms, ...args) =>
    new VirtualTimer(environment, fn, args, delayOf(ms), true),
  setImmediate: ({ environment }, fn, ...args) => scheduleImmediate(environment, fn, ...args),
};

const PROMISES: Readonly<Record<string, VirtualImplementation>> = {
  setTimeout: ({ environment }, ms, value, options) => sleep(environment, ms, value, options),
  setImmediate: ({ environment }, value, options) => {
    const start = (): Promise<unknown> => wait(environment, IMMEDIATE_MS, value, options);
    return validateNatively(0, options)?.then(start) ?? start();
  },
  setInterval: ({ environment }, ms, value, options) => ticks(environment, ms, value, options),
};

/** The wrapper also clears virtual timers, for every caller, including the test itself. */
function wrapClearTimer(real: Fn): Fn {
  return (timer: unknown) => {
    if (timer instanceof VirtualTimer) return void timer.close();
    const own = typeof timer === "object" ? undefined : timersById.get(Number(timer))?.deref();
    return own === undefined ? real(timer) : void own.close();
  };
}

const NativeDate = Date;

/**
 * Returns a `Date` constructor whose `new Date()` and `Date()` use virtual time in simulated
 * actors. Dates remain instances of the original class.
 */
function virtualDate(Real: Fn): Fn {
  function Date(...args: unknown[]): unknown {
    const now = ENVIRONMENT.getStore()?.clock.wall();
    if (new.target === undefined) return now === undefined ? Real() : String(new NativeDate(now));
    const given = now === undefined || args.length > 0 ? args : [now];
    return Reflect.construct(now === undefined ? Real : NativeDate, given, new.target);
  }
  // Keep `new Date().constructor === Date` true by pointing `constructor` at the wrapper. Skip this
  // when wrapping a test's mock of `Date`. After the mock is removed, the wrapper of the native
  // class is the global `Date` again, so `constructor` must still point at that wrapper.
  if (Real === NativeDate) NativeDate.prototype.constructor = Date;
  return Date;
}

const nanoseconds = ({ clock }: SimulatedEnvironment): bigint =>
  BigInt(Math.round(clock.now() * 1e6));

/** Patches the platform's clocks and timers. Functions that are already patched are skipped. */
export function patchTime(): void {
  for (const target of [globalThis, timers]) {
    patchFunctions(target, TIMERS);
    for (const name of ["clearTimeout", "clearInterval", "clearImmediate"]) {
      wrapFunction(target, name, wrapClearTimer);
    }
  }
  patchFunctions(timersPromises, PROMISES);
  // On Deno, this property is a separate object with the real functions.
  Reflect.defineProperty(timers, "promises", { value: timersPromises });
  patchFunctions(timersPromises.scheduler, {
    wait: ({ environment }, ms, options) => sleep(environment, ms, undefined, options),
    yield: ({ environment }) => nextEvent(environment),
  });
  patchFunctions(AbortSignal, {
    timeout({ environment, real }, ms) {
      // The real `AbortSignal.timeout` throws its own error if the delay is invalid.
      if (!Number.isInteger(ms) || ms < 0 || ms > MAX_TIMER_MS) ENVIRONMENT.run(undefined, real);
      const ending = new AbortController();
      const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
      new VirtualTimer(environment, () => ending.abort(reason), [], delayOf(ms)).unref();
      return ending.signal;
    },
  });
  // Patch `Date.now` before wrapping the class, so that code that captured the original class gets
  // virtual time too.
  patchFunctions(Date, { now: ({ environment }) => Math.floor(environment.clock.wall()) });
  wrapFunction(globalThis, "Date", virtualDate);
  for (const target of [performance, perfHooks.performance]) {
    patchFunctions(target, { now: ({ environment }) => environment.clock.now() });
  }
  patchFunctions(process.hrtime, { bigint: ({ environment }) => nanoseconds(environment) });
  patchFunctions(process, {
    uptime: ({ environment }) => environment.clock.now() / 1_000,
    hrtime({ environment, real }, earlier) {
      // Call the real `process.hrtime` only so that it throws if the argument is invalid.
      if (earlier !== undefined) real();
      const [seconds, nanos] = earlier ?? [0, 0];
      const since = Number(nanoseconds(environment)) - seconds * 1e9 - nanos;
      return [Math.floor(since / 1e9), since % 1e9];
    },
  });
  for (const name of ["setTimeout", "setImmediate"] as const) {
    // `util.promisify(setTimeout)` returns the function stored under `promisify.custom`. Node
    // stored its real promise timer there at start-up, so replace it with one that uses the patched
    // timer.
    const value = (...args: never[]): unknown => timersPromises[name](...args);
    for (const target of [globalThis, timers]) setPromisifyCustom(target, name, value);
  }
}

function setPromisifyCustom(target: object, name: string, value: Fn): void {
  Reflect.defineProperty(Reflect.get(target, name), promisify.custom, {
    value,
    configurable: true,
  });
}
