// The types of `ctx.job()`.

import type { JobQueue } from "./job_queue.ts";

/** The second argument of a job's `run`. */
export interface JobAttempt {
  /**
   * At most 40 ASCII characters that are the same in every attempt, and never belong to another job.
   * Pass them to the other service, so that it can ignore a repeated request.
   */
  readonly idempotencyKey: string;
  /** Counts from 1. An attempt that a crash, a stop or a move interrupts keeps its number. */
  readonly attempt: number;
  /** The `meta` of the message that started the job, such as a trace ID. */
  readonly meta: Readonly<Record<string, string>>;
  /** Aborted after `timeout`, after `cancel(id, { abort: true })`, and when the key's actor stops. */
  readonly signal: AbortSignal;
}

/** The context object of an attempt on the tracing channel `troupe:job`. */
export interface JobTrace extends Omit<JobAttempt, "signal"> {
  /** The name of the `keyed()` child. */
  readonly keyed: string;
  /** The key that the job belongs to. */
  readonly key: string;
  /** The name of the job. */
  readonly job: string;
  /** The name of the job's queue, if it has one. */
  readonly queue: string | undefined;
  /** Set when the attempt has failed or was interrupted. */
  readonly error?: unknown;
}

/** The second argument of `ctx.job()`. */
export interface JobSpec<Input, Result> {
  /**
   * Does the work, at least once, after the job's start is saved. Like an interleaving method, it
   * runs beside other messages, reads saved data, and needs `ctx.transaction()` for a change.
   *
   * If it throws, it is retried after the delay that `backoff` describes. `refuse()` ends the job
   * without a retry. Returning a `Response` that is not `ok` counts as throwing. After an abort, a
   * timeout or an error, the attempt's transactions are rejected.
   */
  readonly run: (input: Input, attempt: JobAttempt) => Result;
  /** Records the result, in the transaction that removes the job. If it throws, `run` is retried. */
  readonly done?: ((result: Awaited<Result>, input: Input) => void) | undefined;
  /**
   * Runs instead of `done` after a refusal or the last attempt. The other service may have acted
   * nevertheless, because a reply can be lost. If `failed` is missing or throws, the job is kept as
   * failed until `storedKeys()` retries or discards it.
   */
  readonly failed?: ((error: Error, input: Input) => void) | undefined;
  /**
   * Returns the milliseconds to wait after attempt number `attempt` has failed with `error`. If it
   * returns undefined or throws, the default applies.
   *
   * Default: the error's `retryAfter` in milliseconds, or else a delay that doubles from 1 to 60
   * seconds and varies randomly by up to a quarter.
   */
  readonly backoff?: ((attempt: number, error: Error) => number | undefined) | undefined;
  /** The number of attempts, or `Infinity`. Default: the `maxAttempts` of `keyed()`. */
  readonly maxAttempts?: number | undefined;
  /**
   * How many of this key's jobs with this name may have begun and not ended, up to 1,000. A job that
   * waits for a retry still counts toward this limit. Default: 1.
   *
   * A job with a `queue` must set it. With `Infinity`, which needs a queue, the jobs are independent:
   * they run side by side, and a job that waits for a retry holds up no other job.
   */
  readonly concurrency?: number | undefined;
  /**
   * The result of `jobQueue()`, whose limits every attempt waits for. Waiting in line is not an
   * attempt, does not count toward `timeout`, and keeps no actor active. If the queue is not part of
   * the system, the key fails to start. Default: none.
   */
  readonly queue?: JobQueue | undefined;
  /**
   * Returns the job's group in its queue, such as a tenant or a host: a number, or a string of up to
   * 1,024 characters. Groups take turns, weighted by `cost`. `start()` calls it. If you add the
   * option, it also applies to the jobs that already wait.
   *
   * Default: each key is a group, and all keys of the child share one turn for this job name.
   */
  readonly group?: ((input: Input) => string | number) | undefined;
  /**
   * Returns the amount that each attempt takes from the queue's `budget`, from 0 to `budget.max`.
   * `start()` calls it. If you add the option, it also applies to the jobs that already wait.
   * Default: 1.
   */
  readonly cost?: ((input: Input) => number) | undefined;
  /**
   * Milliseconds after which a pending `run` has failed, or `Infinity`. The limit does not cover
   * `done`, and cannot interrupt synchronous code. Default: five minutes.
   */
  readonly timeout?: number | undefined;
}

/** The options of a job's `start()`. */
export interface JobStartOptions {
  /**
   * A safe integer, or a string of up to 1,024 bytes. The job replaces a job with the same name and
   * ID that has not begun. Default: none, so the job cannot be replaced or cancelled.
   */
  readonly id?: string | number | undefined;
  /** Milliseconds before the job is due, up to 31 years. Default: 0. */
  readonly delay?: number | undefined;
}

/** Starts and cancels one kind of job of a durable key. Define it with `ctx.job()`. */
export interface Job<Input = unknown> {
  /**
   * Adds a job as part of the transaction. Jobs begin in order of their due time, and then of their
   * start.
   *
   * @throws InvalidOptionError if `input` is not JSON of at most 4 MiB, is nested more deeply than a
   * message can be, an option is invalid, or the job's `cost` exceeds its queue's budget
   * @throws TransactionError outside a transaction
   */
  start(
    ...args: undefined extends Input ? [input?: Input, options?: JobStartOptions]
      : [input: Input, options?: JobStartOptions]
  ): void;
  /**
   * Removes the job with `id` that has not begun, as part of the transaction. Resolves with true if
   * there was such a job, and no job with that ID is in progress.
   *
   * @param options `abort` also removes a job that has begun, which may already have taken effect.
   * Its `signal` is aborted after the save, and neither `done` nor `failed` runs. Default: false.
   * @throws InvalidOptionError if `id` or an option is invalid
   * @throws TransactionError outside a transaction
   */
  cancel(id: string | number, options?: { readonly abort?: boolean | undefined }): Promise<boolean>;
}
