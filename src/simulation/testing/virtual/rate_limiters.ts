// Implements `util.debounce` and `util.throttle` of Node.js on the virtual clock. The real functions
// keep the timers that they saw when Node.js loaded them, and read the clock of the event loop.

import util from "node:util";
import type { SimulatedEnvironment } from "../../ambient.ts";
import { ENVIRONMENT, type Fn, patchFunctions } from "./patch.ts";
import { abortError, delayOf, VirtualTimer } from "./time.ts";

type Call = PromiseWithResolvers<unknown> & { readonly args: unknown[] };

/** The waiting calls and the timer of a debounced or throttled function. */
class Limiter {
  /** The function that the user calls. It is also the `this` of the original function. */
  readonly wrapper: Fn;
  waiting: Call[] = [];
  timer: VirtualTimer | undefined;
  /** The thread whose clock and timers the limiter uses. */
  environment: SimulatedEnvironment;
  readonly #onMove: () => void;
  #hasRef = true;

  /**
   * @param onCancel resets the limiter's own state
   * @param onMove forgets the calls of an exited thread
   */
  constructor(
    environment: SimulatedEnvironment,
    fn: Fn,
    signal: AbortSignal | undefined,
    onCall: (call: Call) => void,
    onCancel: () => void = () => {},
    onMove: () => void = () => {},
  ) {
    this.environment = environment;
    this.#onMove = onMove;
    const wrapper = (...args: unknown[]): Promise<unknown> => {
      if (signal?.aborted) return Promise.reject(abortError(signal.reason));
      const call = { ...Promise.withResolvers(), args };
      this.leaveExitedThread();
      onCall(call);
      return call.promise;
    };
    const cancel = (reason: unknown): void => {
      this.clearTimer();
      onCancel();
      this.rejectWaiting(abortError(reason));
    };
    signal?.addEventListener("abort", () => cancel(signal.reason), { once: true });
    Object.assign(wrapper, {
      cancel,
      ref: () => this.#setRef(true),
      unref: () => this.#setRef(false),
    });
    this.wrapper = Object.defineProperties(wrapper, {
      length: { value: fn.length },
      name: { value: fn.name },
      pending: { get: () => this.waiting.at(-1)?.promise ?? null },
      pendingCount: { get: () => this.waiting.length },
    });
  }

  /**
   * A shared module can keep a limiter after its thread has exited or its world has closed. The
   * limiter then starts afresh in the calling thread.
   */
  leaveExitedThread(): void {
    const caller = ENVIRONMENT.getStore();
    if (caller === undefined || caller.hasExited() || !this.environment.hasExited()) return;
    this.clearTimer();
    this.waiting = [];
    this.environment = caller;
    this.#onMove();
  }

  #setRef(hasRef: boolean): Fn {
    this.#hasRef = hasRef;
    this.timer?.[hasRef ? "ref" : "unref"]();
    return this.wrapper;
  }

  setTimer(ms: number, onDue: () => void): void {
    this.clearTimer();
    const fire = (): void => {
      this.clearTimer();
      onDue();
    };
    this.timer = new VirtualTimer(this.environment, fire, [], delayOf(ms));
    this.#setRef(this.#hasRef);
  }

  clearTimer(): void {
    this.timer?.close();
    this.timer = undefined;
  }

  rejectWaiting(error: Error): void {
    for (const { reject } of this.waiting.splice(0)) reject(error);
  }
}

interface DebounceOptions {
  readonly leading?: boolean;
  readonly rejectOnCancel?: boolean;
  readonly signal?: AbortSignal;
}

function debounce(
  environment: SimulatedEnvironment,
  fn: Fn,
  waitMs: number,
  { leading, rejectOnCancel, signal }: DebounceOptions = {},
): Fn {
  /** Calls `fn` once, with the latest arguments. */
  const run = (calls: readonly Call[]): void => {
    if (calls.length === 0) return;
    try {
      const result = fn.apply(limiter.wrapper, calls.at(-1)!.args);
      for (const { resolve } of calls) resolve(result);
    } catch (error) {
      for (const { reject } of calls) reject(error);
    }
  };
  const limiter: Limiter = new Limiter(environment, fn, signal, (call) => {
    const isFirst = limiter.timer === undefined;
    // A superseded call causes no unhandled rejection.
    limiter.waiting.at(-1)?.promise.catch(() => {});
    if (rejectOnCancel) {
      limiter.rejectWaiting(abortError(undefined, "The debounced call was superseded"));
    }
    limiter.setTimer(waitMs, () => run(limiter.waiting.splice(0)));
    if (leading && isFirst) run([call]);
    else limiter.waiting.push(call);
  });
  const flush = (): void => {
    if (limiter.waiting.length > 0) limiter.clearTimer();
    run(limiter.waiting.splice(0));
  };
  return Object.assign(limiter.wrapper, { flush });
}

interface ThrottleOptions {
  readonly concurrency?: number;
  readonly maxPending?: number;
  readonly overflow?: "queue" | "drop";
  readonly strict?: boolean;
  readonly signal?: AbortSignal;
}

function throttle(
  environment: SimulatedEnvironment,
  fn: Fn,
  limit: number,
  intervalMs: number,
  { concurrency = Infinity, maxPending = Infinity, overflow, strict, signal }: ThrottleOptions = {},
): Fn {
  /** For each recent call, when it stops counting. Unless `strict`, a window's calls share that time. */
  let expiries: number[] = [];
  const running = new Set<Call>();
  const now = (): number => Math.floor(limiter.environment.clock.now());
  const canStart = (): boolean => {
    expiries = expiries.filter((expiry) => expiry > now());
    return running.size < concurrency && expiries.length < limit;
  };
  const isFree = (): boolean => {
    limiter.leaveExitedThread();
    return !signal?.aborted && limiter.waiting.length === 0 && canStart();
  };
  const start = (call: Call): void => {
    const { args, resolve } = call;
    expiries.push(strict ? now() + intervalMs : expiries[0] ?? now() + intervalMs);
    running.add(call);
    const result = Promise.try(() => fn.apply(limiter.wrapper, args));
    const end = (): void => {
      running.delete(call);
      startWaiting();
    };
    resolve(result);
    result.then(end, end);
  };
  const startWaiting = (): void => {
    while (limiter.waiting.length > 0 && canStart()) start(limiter.waiting.shift()!);
    const needsTimer = limiter.waiting.length > 0 && running.size < concurrency;
    if (needsTimer && !limiter.timer) limiter.setTimer(expiries[0]! - now(), startWaiting);
  };
  const onCall = (call: Call): void => {
    if (isFree()) return start(call);
    if (overflow !== "drop" && limiter.waiting.length < maxPending) {
      limiter.waiting.push(call);
      return startWaiting();
    }
    const error = new Error("The call was dropped by the throttled function");
    call.promise.catch(() => {});
    call.reject(Object.assign(error, { code: "ERR_THROTTLED" }));
  };
  const onCancel = (): void => {
    expiries = [];
  };
  const onMove = (): void => {
    expiries = [];
    running.clear();
  };
  const limiter: Limiter = new Limiter(environment, fn, signal, onCall, onCancel, onMove);
  Object.defineProperty(limiter.wrapper, "activeCount", { get: () => running.size });
  return Object.assign(limiter.wrapper, { hasImmediateCapacity: isFree });
}

export function patchRateLimiters(): void {
  // The real functions only validate the arguments. They set no timer before the first call.
  patchFunctions(util, {
    debounce({ environment, real }, fn, waitMs, options) {
      real();
      return debounce(environment, fn, waitMs, options);
    },
    throttle({ environment, real }, fn, limit, intervalMs, options) {
      real();
      return throttle(environment, fn, limit, intervalMs, options);
    },
  });
}
