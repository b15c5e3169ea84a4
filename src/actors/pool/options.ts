// The options of pools, tasks and `map`, with their defaults and checks.

import {
  type CallOptions,
  type HeapLimits,
  InvalidOptionError,
  type WorkerOptions,
} from "../mod.ts";
import {
  CALL_OPTIONS,
  checkBoolean,
  checkCallOptions,
  checkFunction,
  checkNumber,
  checkOptions,
  checkSignal,
  checkSpelling,
  COUNT,
  DURATION,
  TIMEOUT,
  warnOnce,
} from "../validate.ts";
import type { PoolState } from "./health.ts";

/** Options of {@linkcode createPool}. */
export interface PoolOptions {
  /**
   * The maximum number of threads. Unless you set `minSize`, the pool always runs exactly `size`
   * threads. Default: the number of CPU cores, or `minSize` if that is larger.
   */
  readonly size?: number;
  /**
   * The minimum number of threads, from 0 to `size`. The pool adds threads while tasks are waiting,
   * and stops the extra threads after `idleTimeout`. Default: `size`.
   */
  readonly minSize?: number;
  /**
   * Milliseconds after which an idle thread is stopped if the pool has more than `minSize` threads.
   * Default: 30,000.
   */
  readonly idleTimeout?: number;
  /**
   * The number of async tasks that each thread runs concurrently, from 1 to 10,000. Increase it for
   * tasks that mostly wait for I/O. If `tasksPerThread` is above 1, a task must read `ctx.request`
   * before its first `await`. Default: 1.
   */
  readonly tasksPerThread?: number;
  /**
   * If true, a task that returns a stream, such as a generator, counts toward `tasksPerThread` until
   * the stream ends. Other tasks then wait for it, so read or close every stream. Default: false,
   * with a warning if a thread has more than `tasksPerThread` open streams.
   */
  readonly countStreams?: boolean;
  /**
   * If true, the pool keeps the process alive only while it has a task or an open stream. If the
   * process exits while the pool is idle, `onTerminate` callbacks do not run. Default: false.
   */
  readonly allowExitOnIdle?: boolean;
  /**
   * The maximum number of tasks that wait for a thread. If the queue is full, a new task rejects
   * with a `MailboxFullError`. Default: `Infinity`.
   */
  readonly maxQueue?: number;
  /**
   * Milliseconds that a task may keep running after it was aborted or timed out. If the task is
   * still running after that time, the pool terminates the task's thread and starts a new thread.
   * Default: 5,000.
   */
  readonly grace?: number;
  /**
   * The name of the pool in error messages and in the registry. Calls through `registry.via(name)`
   * run as tasks. Default: no name.
   */
  readonly name?: string;
  /** Heap limits for each worker thread. Default: the limits of the runtime. */
  readonly heap?: HeapLimits;
  /** The name, environment variables and Node.js options of each worker thread. */
  readonly worker?: WorkerOptions;
  /** Milliseconds allowed for starting a thread and running the actor's `init`. Default: 15,000. */
  readonly startTimeout?: number;
  /**
   * Called whenever {@linkcode Pool.state} changes after the pool has started. If an actor owns the
   * pool, the callback runs between that actor's messages.
   */
  readonly onState?: (state: PoolState) => void;
}

/** Options of the tasks that are submitted through `pool.with(options)`. */
export interface TaskOptions extends Omit<CallOptions, "idempotencyKey" | "delay"> {
  /**
   * Milliseconds until the task rejects with an `AskTimeoutError`. The timeout includes the time
   * that the task waits in the queue. Default: `Infinity`.
   */
  readonly timeout?: number;
  /**
   * Cancels the task, which then rejects with an `AskAbortedError`. If the task is still queued, it
   * never starts. For a running task, `ctx.request.signal` is aborted.
   */
  readonly signal?: AbortSignal;
  /** Waiting tasks with a higher priority start first. Default: 0. */
  readonly priority?: number;
}

/** Options of {@linkcode Pool.stop}. */
export interface PoolStopOptions {
  /**
   * If true, the pool first finishes the submitted tasks and waits until their streams have been
   * read. Default: false.
   */
  readonly drain?: boolean;
  /**
   * Milliseconds after which the pool rejects the remaining tasks and terminates the threads that
   * are still busy. Default: `Infinity`.
   */
  readonly timeout?: number;
}

/** Options of {@linkcode Tasks.map}. */
export interface MapOptions {
  /**
   * The maximum number of items in progress. An item is in progress from the time that `map` takes
   * it from the input until you read its result. The default is twice the number of tasks that the
   * pool can run at once. The default is reduced if that many tasks would exceed `maxQueue`.
   */
  readonly concurrency?: number;
  /** If false, `map` yields results in completion order instead of input order. Default: true. */
  readonly ordered?: boolean;
  /**
   * Cancels the `map` when aborted. Reading the next result then throws an `AskAbortedError`.
   * Default: the signal that was passed to `pool.with()`.
   */
  readonly signal?: AbortSignal;
}

type Defaulted = "size" | "minSize" | "idleTimeout" | "tasksPerThread" | "maxQueue" | "grace";

/** {@linkcode PoolOptions} with their defaults. */
export interface PoolSettings
  extends Omit<PoolOptions, Defaulted>, Required<Pick<PoolOptions, Defaulted>> {
  /** The name of the pool in messages. */
  readonly label: string;
}

/** The names of a pool's options. The record makes the type checker report a missing name. */
export const POOL_OPTIONS: readonly string[] = Object.keys(
  {
    size: true,
    minSize: true,
    idleTimeout: true,
    tasksPerThread: true,
    countStreams: true,
    allowExitOnIdle: true,
    maxQueue: true,
    grace: true,
    name: true,
    heap: true,
    worker: true,
    startTimeout: true,
    onState: true,
  } satisfies Record<keyof PoolOptions, true>,
);

/** Checks `options` and applies the defaults. @throws InvalidOptionError */
export function poolSettings(options: PoolOptions, cores: number): PoolSettings {
  checkOptions(options);
  checkSpelling(options, POOL_OPTIONS);
  if (options.onState !== undefined) checkFunction(options.onState, "onState");
  if (options.minSize !== undefined) {
    checkNumber(options.minSize, "minSize", { whole: true, from: 0 });
  }
  const { size = Math.max(cores, options.minSize ?? 0), minSize = size } = options;
  const { idleTimeout = 30_000, tasksPerThread = 1, maxQueue = Infinity, grace = 5_000 } = options;
  checkNumber(size, "size", COUNT);
  checkNumber(minSize, "minSize", { whole: true, from: 0, to: size });
  checkNumber(idleTimeout, "idleTimeout", DURATION);
  checkNumber(tasksPerThread, "tasksPerThread", { ...COUNT, to: 10_000 });
  checkNumber(maxQueue, "maxQueue", { whole: true, from: 0, orInfinity: true });
  checkNumber(grace, "grace", DURATION);
  checkBoolean(options.countStreams, "countStreams");
  checkBoolean(options.allowExitOnIdle, "allowExitOnIdle");
  if (options.allowExitOnIdle && options.name !== undefined) {
    warnOnce(
      "allowExitOnIdle has no effect on a named pool, because the registry's thread keeps the " +
        "process alive. Remove the pool's name.",
    );
  }
  const label = options.name ?? "the pool";
  return { ...options, label, size, minSize, idleTimeout, tasksPerThread, maxQueue, grace };
}

/** @throws InvalidOptionError */
export function checkTaskOptions(options: TaskOptions): void {
  const { idempotencyKey }: CallOptions = Object(options);
  if (idempotencyKey !== undefined) {
    const hint = "Only durable keys support this option.";
    throw new InvalidOptionError("idempotencyKey", idempotencyKey, "none", { hint });
  }
  checkCallOptions(options, [...CALL_OPTIONS, "priority"]);
  const { priority = 0, timeout = Infinity } = options;
  checkNumber(timeout, "timeout", TIMEOUT);
  if (typeof priority !== "number" || Number.isNaN(priority)) {
    throw new InvalidOptionError("priority", priority, "a number");
  }
}

/** @throws InvalidOptionError */
export function checkMap(items: unknown, task: unknown, options: MapOptions): void {
  if (!(Symbol.iterator in Object(items) || Symbol.asyncIterator in Object(items))) {
    throw new InvalidOptionError("items", items, "an iterable or an async iterable");
  }
  if (typeof task !== "string" && typeof task !== "function") {
    throw new InvalidOptionError("task", task, "a method name or a function");
  }
  checkOptions(options);
  checkSpelling(options, ["concurrency", "ordered", "signal"]);
  checkSignal(options.signal);
  checkBoolean(options.ordered, "ordered");
  const { concurrency = 1 } = options;
  checkNumber(concurrency, "concurrency", COUNT);
}
