// Records how an attempt has ended: it calls `done` or `failed`, or schedules a retry.
//
// Each outcome is one transaction, which does nothing if the job was cancelled meanwhile.

import { StopSignal } from "../../actors/cell/lifetime.ts";
import { asPromise } from "../../actors/cell/request_runner.ts";
import { Refusal, StoreError } from "../../actors/errors.ts";
import { toError } from "../../actors/exit_reason.ts";
import type { MessageBody } from "../../actors/key_protocol/messages.ts";
import { FAILED_JOB_METHOD } from "../../actors/key_protocol/storage.ts";
import { repeatedRepairError } from "../retries.ts";
import type { EndedAttempt } from "../state/changes.ts";
import { isQueued } from "./queued/stored_lanes.ts";
import type { SavedData } from "../state/saved_data.ts";
import type { Transaction } from "../state/transaction.ts";
import type { JobChanges } from "./job_changes.ts";
import { readRetryAfter, summarizeWithCause, toErrorOrStop } from "./job_errors.ts";
import type { JobRun, Outcome } from "./job_run.ts";
import { decideRetry } from "./retry_decision.ts";

export class OutcomeRecorder {
  readonly #run: JobRun;
  readonly #saved: SavedData;
  /** Set if `run` was called. The keeper counts the attempt after the outcome is saved. */
  #ended: EndedAttempt | undefined;
  /** The `retryAfter` that `run` has thrown, which the job's queue must learn of. */
  #retryAfter: number | undefined;
  /** The number of failed attempts before this one. */
  #attempts: number;

  constructor(run: JobRun) {
    this.#run = run;
    this.#saved = run.jobs.transactions.saved;
    this.#attempts = run.job.attempts;
  }

  /** Resolves with the reason why the attempt has not succeeded, if there is one. */
  async record(
    outcome: Exclude<Outcome, { interruption: Error }>,
    times: Pick<EndedAttempt, "durationMs" | "waitMs">,
  ): Promise<Error | undefined> {
    const run = this.#run;
    this.#ended = { job: run.name, queue: run.definition.queue?.name, hasFailed: false, ...times };
    if ("error" in outcome) this.#retryAfter = readRetryAfter(outcome.error);
    const error = "error" in outcome ? outcome.error : await this.#succeed(outcome.result);
    if (error === undefined) return undefined;
    run.hasSucceeded = false;
    this.#ended = { ...this.#ended, hasFailed: true };
    await this.#retryOrFail(error);
    return error;
  }

  /**
   * Records that a repair has interrupted the attempt. A job that causes the repair through another
   * actor would repeat forever, so consecutive interruptions count as failed attempts.
   */
  async recordRepair(): Promise<void> {
    const { jobs, name, job } = this.#run;
    const repairs = (job.repairs ?? 0) + 1;
    if (repairs === 1) {
      await this.#transact(() => jobs.change("job").update(name, { ...job, repairs }));
      return;
    }
    // The first interruption counts too, once it has proved to be no exception.
    if (repairs === 2) this.#attempts++;
    await this.#retryOrFail(repeatedRepairError(), repairs);
  }

  /** Ends the job with `failed`. Without that handler, or if it throws, keeps the job as failed. */
  async fail(error: Error): Promise<void> {
    const { definition: { failed }, record } = this.#run;
    if (failed === undefined) return await this.keepAsFailed(error);
    const thrown = await this.#end(() => failed(error, record.input));
    if (thrown !== undefined) {
      const message = `failed() threw ${thrown} after ${error}`;
      await this.keepAsFailed(new Error(message, { cause: thrown }));
    } else if (!(error instanceof Refusal)) this.#report(error, { kept: false });
  }

  /** Replaces the job with a message that starts it again if an operator retries the message. */
  async keepAsFailed(error: Error): Promise<void> {
    const { jobs, name, job, json } = this.#run;
    const { cell, home: { key }, node } = this.#saved;
    const body: MessageBody = {
      method: FAILED_JOB_METHOD,
      args: [name, JSON.parse(json)],
      failure: {
        attempts: this.#attempts + 1,
        error: `job ${JSON.stringify(name)}: ${summarizeWithCause(error)}`,
      },
    };
    const due = Math.floor(node.host.clock.wall());
    const message = { name: cell.key!.keyed, key, status: "delayed", due } as const;
    const isKept = await this.#transact(() => {
      jobs.change("job").end(name, job);
      jobs.transactions.change("job").send({ ...message, body: JSON.stringify(body) });
    });
    if (isKept) this.#report(error, { kept: true });
  }

  /** Returns the error of `done`, which makes the attempt fail after all. */
  #succeed(result: unknown): Promise<Error | undefined> {
    const { definition: { done }, record } = this.#run;
    return this.#end(() => {
      this.#run.hasSucceeded = true;
      return done?.(result, record.input);
    });
  }

  /** @param repairs see `BegunJob.repairs` */
  async #retryOrFail(error: Error, repairs?: number): Promise<void> {
    if (this.#isOutage(error)) throw error;
    const { jobs, name, definition, job: failed } = this.#run;
    const { clock, random } = this.#saved.node.host;
    const jitter = random.stream(`retry ${failed.idempotencyKey} ${failed.attempts}`).next();
    const retry = decideRetry(definition, { ...failed, attempts: this.#attempts }, error, jitter);
    if (retry === undefined) return await this.fail(error);
    const { delay, progress, warning } = retry;
    if (warning !== undefined) {
      const problem = `has a job "${name}" that ${warning}`;
      this.#saved.warn(problem, problem);
    }
    const job = {
      ...failed,
      ...progress,
      at: Math.ceil(clock.wall() + delay),
      error: summarizeWithCause(error),
      isInterrupted: undefined,
      repairs,
    };
    const save = (changes: JobChanges): void =>
      isQueued(job) ? changes.putBack(name, job, true) : changes.update(name, job);
    if (await this.#transact(() => save(jobs.change("job")))) this.#report(error, { delay });
  }

  /** Removes the job in one transaction with `handler`, and returns the handler's error. */
  #end(handler: () => unknown): Promise<Error | undefined> {
    const { jobs, name, job } = this.#run;
    const rethrow = (thrown: unknown): never => {
      throw toErrorOrStop(thrown);
    };
    return this.#transact(() => {
      jobs.change("job").end(name, job);
      (jobs.transactions.current as Transaction).hasOnlyRemovedJob = true;
      try {
        return asPromise(handler())?.catch(rethrow);
      } catch (thrown) {
        rethrow(thrown);
      }
    }).then(() => undefined, (thrown) => {
      if (thrown instanceof StopSignal || this.#isOutage(thrown)) throw thrown;
      return toError(thrown);
    });
  }

  /** A failure of the key's storage is not an attempt. It ends the time slice, which is retried. */
  #isOutage(error: unknown): boolean {
    return error instanceof StoreError && error.path === this.#saved.cell.name;
  }

  /**
   * Calls `fn` in a transaction unless the job has been removed, and returns whether it did. The
   * transaction is synchronous if `fn` is, because promises are much of the cost of a short job.
   */
  #transact(fn: () => unknown): Promise<boolean> {
    const run = this.#run;
    const { jobs, name, job } = run;
    return jobs.transactions.request(() => {
      if (run.latest === undefined) return false;
      if (this.#ended !== undefined) jobs.transactions.change("job").attempts = [this.#ended];
      const retryAfter = this.#retryAfter;
      if (retryAfter !== undefined) jobs.change("job").reportRetryAfter(name, job, retryAfter);
      const pending = asPromise(fn());
      run.signChanges();
      return pending?.then(() => true) ?? true;
    }, run.request) as Promise<boolean>;
  }

  #report(error: Error, detail: { delay: number } | { kept: boolean }): void {
    const { cell, home: { key }, node } = this.#saved;
    const { name, request: { meta } } = this.#run;
    const failures = this.#attempts + 1;
    const data = { keyed: cell.key!.keyed, key, job: name, meta, error, failures, ...detail };
    node.base.event("job.failed", cell, data);
  }
}
