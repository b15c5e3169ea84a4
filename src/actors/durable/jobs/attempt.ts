// One attempt at a job: its call of `run`, and the transaction that records the outcome.

import type { Scopes } from "../../cell/async_context.ts";
import type { CellHost } from "../../cell/cell_host.ts";
import { isAfterExit, markAfterExit, StopSignal } from "../../cell/lifetime.ts";
import { Request } from "../../cell/request.ts";
import { SharedGetters } from "../../cell/shared_getters.ts";
import type { RequestEnvelope } from "../../codec/envelope.ts";
import { AskTimeoutError, Refusal, StoreError } from "../../errors.ts";
import { toError } from "../../exit_reason.ts";
import { nodeOf } from "../../ids.ts";
import { formatCauseSuffix } from "../../util/is_error.ts";
import { DELAY_RANGE } from "../../validate.ts";
import { MAX_FATAL_ATTEMPTS, retryDelay, summarizeError } from "../retries.ts";
import { FAILED_JOB_METHOD, type JobSuspicion } from "../../key_protocol/storage.ts";
import type { MessageBody } from "../../key_protocol/messages.ts";
import type { JobDefinition } from "./definition.ts";
import type { JobAttempt } from "../../job.ts";
import { readJobEntries } from "./job_changes.ts";
import type { KeyJobs } from "./key_jobs.ts";
import { type BegunJob, findBegun, type Schedule } from "./schedule.ts";
import { type JobRecord, jobsIn, selectEntry } from "./stored_jobs.ts";

/** If this many further crashes follow a job's last attempt, `failed` is taken to be their cause. */
const MAX_FATAL_HANDLERS = 2;

const LAZY_SIGNAL = new SharedGetters<Request, Pick<JobAttempt, "signal">>({
  signal: (request) => request.signal,
});

/** The requests of attempts. Each is the scope of its `run`, as a generator's request is. */
const RUN_SCOPES = new WeakSet<object>();

type Outcome = { readonly result: unknown } | { readonly error: Error } | "abandoned";

export class Attempt {
  readonly #jobs: KeyJobs;
  readonly #name: string;
  readonly #definition: JobDefinition;
  readonly #job: BegunJob;
  #record!: JobRecord;
  /** The record as it is stored. The user's code can change the input in `#record`. */
  #json!: string;
  /** Holds the job's `meta` and signal, and appears as `ctx.request`. */
  #request: Request | undefined;
  /** Set while `run` is pending. */
  #abort: ((reason: Error, outcome: Outcome) => void) | undefined;
  #isAbandoned = false;

  constructor(jobs: KeyJobs, name: string, job: BegunJob) {
    this.#jobs = jobs;
    this.#name = name;
    this.#definition = jobs.definitionOf(name);
    this.#job = job;
  }

  /** Aborts `run`, and ignores its outcome. Has no effect once `run` has settled. */
  abandon(reason: string): void {
    this.#isAbandoned = true;
    this.#abort?.(new Error(reason), "abandoned");
  }

  /**
   * Resolves with false if the actor is stopping. Rejects if the storage fails.
   *
   * @param json the job's record, if it is known
   */
  async perform(json: string | undefined, suspicion: JobSuspicion | undefined): Promise<boolean> {
    try {
      json ??= await this.#readRecord();
      if (json === undefined) return true;
      this.#json = json;
      this.#record = JSON.parse(json);
      const envelope = { kind: "tell", method: this.#name, meta: this.#record.meta, cost: 0 };
      const origin = nodeOf(this.#jobs.transactions.saved.cell.id);
      this.#request = new Request(envelope as RequestEnvelope, origin, Infinity);
      if (suspicion === undefined || await this.#isolate(suspicion)) {
        await this.#recordOutcome(await this.#run());
      }
      return true;
    } catch (thrown) {
      if (thrown instanceof StopSignal) return false;
      throw thrown;
    }
  }

  get #node(): CellHost {
    return this.#jobs.transactions.saved.node;
  }

  /** Resolves with undefined if the job was cancelled before the read. */
  async #readRecord(): Promise<string | undefined> {
    const range = selectEntry(jobsIn(this.#name), this.#job.position);
    const [entry] = await readJobEntries(this.#jobs.transactions.saved, range);
    // The transaction also waits until a cancellation is saved.
    if (entry === undefined && await this.#transact(() => {})) {
      throw new Error(`A job named "${this.#name}" is missing from the storage`);
    }
    return entry?.[1] as string | undefined;
  }

  /** Marks the job before it runs alone, or ends it if it keeps crashing. Returns whether it may run. */
  async #isolate({ crashes, error }: JobSuspicion): Promise<boolean> {
    const job = this.#job;
    const limit = this.#definition.maxAttempts === Infinity ? Infinity : MAX_FATAL_ATTEMPTS;
    if (!job.isIsolated || crashes < limit) {
      const marked = { ...job, error, isIsolated: true };
      return await this.#transact(() => this.#jobs.change("job").update(this.#name, marked));
    }
    if (crashes < limit + MAX_FATAL_HANDLERS) await this.#fail(new Error(error));
    else await this.#keepAsFailed(new Error(error));
    return false;
  }

  #run(): Promise<Outcome> | Outcome {
    if (this.#isAbandoned) return "abandoned";
    const { cell, node: { base, host: { clock } } } = this.#jobs.transactions.saved;
    const { run, timeout } = this.#definition;
    const request = this.#request as Request;
    const { idempotencyKey, attempts } = this.#job;
    const attempt = LAZY_SIGNAL.addTo({ idempotencyKey, attempt: attempts + 1 }, request);
    return new Promise((resolve) => {
      const settle = (outcome: Outcome): void => {
        timer?.[Symbol.dispose]();
        this.#abort = undefined;
        resolve(outcome);
      };
      const abort = (reason: Error, outcome: Outcome): void => {
        settle(outcome);
        request.cancel(markAfterExit(reason), clock.now());
      };
      this.#abort = abort;
      const timer = timeout === Infinity ? undefined : clock.setTimeout(() => {
        const message = `The job "${this.#name}" timed out after ${timeout} ms. ` +
          "Set a longer timeout in ctx.job().";
        const error = new AskTimeoutError(cell.label, this.#name, timeout, "maybe", message);
        abort(error, { error });
      }, timeout);
      const call = async (): Promise<unknown> => await run(this.#record.input, attempt);
      const { current } = cell.work;
      cell.work.current = request;
      RUN_SCOPES.add(request);
      base.contexts.empty().runInAsyncScope(() => base.contexts.scopes.run(request, call)).then(
        (result) => settle({ result }),
        (thrown) => settle(this.#toOutcome(thrown)),
      );
      cell.work.current = current;
    });
  }

  #toOutcome(thrown: unknown): Outcome {
    thrown = replaceStop(thrown);
    if (thrown instanceof StopSignal) void this.#jobs.runner.finish();
    // The stop may have caused the error, such as through `ctx.signal`.
    const isInterrupted = this.#jobs.runner.isFinishing && !(thrown instanceof Refusal);
    return isInterrupted ? "abandoned" : { error: toError(thrown) };
  }

  async #recordOutcome(outcome: Outcome): Promise<void> {
    if (outcome === "abandoned") return;
    const { done, maxAttempts } = this.#definition;
    const error = "error" in outcome
      ? outcome.error
      : await this.#end(() => done?.(outcome.result, this.#record.input));
    if (error === undefined) return;
    if (this.#isOutage(error)) throw error;
    const attempts = this.#job.attempts + 1;
    if (error instanceof Refusal || attempts >= maxAttempts) return await this.#fail(error);
    const delay = readRetryAfter(error) ?? retryDelay(attempts);
    const at = Math.ceil(this.#node.host.clock.wall() + delay);
    const job = {
      ...this.#job,
      at,
      attempts,
      error: summarizeWithCause(error),
      isIsolated: undefined,
    };
    if (await this.#transact(() => this.#jobs.change("job").update(this.#name, job))) {
      this.#report(error, { delay });
    }
  }

  async #fail(error: Error): Promise<void> {
    const { failed } = this.#definition;
    if (failed === undefined) return await this.#keepAsFailed(error);
    const thrown = await this.#end(() => failed(error, this.#record.input));
    if (thrown !== undefined) {
      const message = `failed() threw ${thrown} after ${error}`;
      await this.#keepAsFailed(new Error(message, { cause: thrown }));
    } else if (!(error instanceof Refusal)) this.#report(error, { kept: false });
  }

  /** Replaces the job with a message that starts it again if an operator retries the message. */
  async #keepAsFailed(error: Error): Promise<void> {
    const { transactions } = this.#jobs;
    const { cell, home: { key } } = transactions.saved;
    const body: MessageBody = {
      method: FAILED_JOB_METHOD,
      args: [this.#name, JSON.parse(this.#json)],
      failure: {
        attempts: this.#job.attempts + 1,
        error: `job ${JSON.stringify(this.#name)}: ${summarizeWithCause(error)}`,
      },
    };
    const due = Math.floor(this.#node.host.clock.wall());
    const message = { name: cell.keyed as string, key, status: "delayed", due } as const;
    const isKept = await this.#transact(() => {
      this.#jobs.change("job").end(this.#name, this.#job);
      transactions.change("job").send({ ...message, body: JSON.stringify(body) });
    });
    if (isKept) this.#report(error, { kept: true });
  }

  /** Removes the job in one transaction with `handler`, and returns the handler's error. */
  async #end(handler: () => unknown): Promise<Error | undefined> {
    try {
      await this.#transact(() => {
        this.#jobs.change("job").end(this.#name, this.#job);
        return handler();
      });
    } catch (thrown) {
      if (thrown instanceof StopSignal || this.#isOutage(thrown)) throw thrown;
      return toError(thrown);
    }
  }

  /** A failure of the key's own storage is not an attempt. It ends the turn, which is retried. */
  #isOutage(error: unknown): boolean {
    return error instanceof StoreError && error.path === this.#jobs.transactions.saved.cell.name;
  }

  /** Calls `fn` in a transaction unless the job has been removed, and returns whether it did. */
  #transact(fn: () => unknown): Promise<boolean> {
    const jobs = this.#jobs;
    return jobs.transactions.request(async () => {
      if (!findBegun(jobs.latest as Schedule, this.#name, this.#job.idempotencyKey)) return false;
      await fn();
      return true;
    }, this.#request) as Promise<boolean>;
  }

  #report(error: Error, detail: { delay: number } | { kept: boolean }): void {
    const { cell, home: { key } } = this.#jobs.transactions.saved;
    const failures = this.#job.attempts + 1;
    const data = { keyed: cell.keyed, key, job: this.#name, error, failures, ...detail };
    this.#node.base.event("job.failed", cell, data);
  }
}

/** Returns the callback of a `ctx.transaction()`, in which `ctx.stop()` fails if `run` is the caller. */
export function forbidStopInRun(scopes: Scopes, fn: () => unknown): () => unknown {
  const scope = scopes.getStore();
  if (scope === undefined || !RUN_SCOPES.has(scope)) return fn;
  return async () => {
    try {
      return await fn();
    } catch (thrown) {
      throw replaceStop(thrown);
    }
  };
}

/** A stop would interrupt the attempt, so the job would run again and never end. */
function replaceStop(thrown: unknown): unknown {
  if (!(thrown instanceof StopSignal) || isAfterExit(thrown)) return thrown;
  return new Error("A job cannot call ctx.stop() in run. Call it in done or failed.");
}

function summarizeWithCause(error: Error): string {
  return summarizeError({ name: error.name, message: error.message + formatCauseSuffix(error) });
}

function readRetryAfter(error: Error): number | undefined {
  // `toError()` keeps a thrown object that is not an error as the cause.
  const ms: unknown = Object(error).retryAfter ?? Object(error.cause).retryAfter;
  return typeof ms === "number" && ms >= 0 ? Math.min(ms, DELAY_RANGE.to) : undefined;
}
