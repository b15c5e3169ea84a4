// The keys with due jobs, as work for a scheduler. The actor of a key decides which jobs run.

import { NoProcError, StoreError } from "../../errors.ts";
import { describeReason, isAbnormal } from "../../exit_reason.ts";
import { listBegun } from "../jobs/schedule.ts";
import { findNewSchedule, parseSchedule, SCHEDULE_ENTRY } from "../jobs/stored_jobs.ts";
import { type JobSuspicion, RUN_JOBS_METHOD } from "../../key_protocol/storage.ts";
import type { Commit, EntryRange, StoredEntry } from "../records.ts";
import { FIRST_RETRY_MS, MAX_FATAL_ATTEMPTS, MAX_RETRY_MS } from "../retries.ts";
import { classifyFailure } from "./failures.ts";
import { JobMonitor } from "./job_monitor.ts";
import type { StateKeeper } from "./keeper.ts";
import type { Next, Work, WorkSource } from "./scheduler.ts";
import { PROCESS_ENDED } from "./suspicions.ts";

/** A single crash is usually unrelated to the jobs that it interrupts. */
const MIN_SUSPICIOUS_CRASHES = 2;

interface Wake extends Work {
  /** The ID of the stored message, from which a scan continues. */
  readonly message?: number;
  /** The consecutive turns that ended in a crash which a job may have caused. */
  suspicion?: JobSuspicion | undefined;
  /** The idempotency keys of the jobs that had begun when the key last stopped during a turn. */
  stoppedJobs?: string;
}

interface Turn {
  readonly began: number;
  /** Whether a save of the key's jobs has already scheduled the next turn. */
  hasSaved: boolean;
}

export class JobTurns implements WorkSource {
  readonly monitor: JobMonitor;
  readonly #keeper: StateKeeper;
  readonly #running = new Map<string, Turn>();

  constructor(keeper: StateKeeper) {
    this.#keeper = keeper;
    this.monitor = new JobMonitor(keeper);
  }

  async list(since: number, last: Wake | undefined, limit: number): Promise<Wake[]> {
    const from = { due: last?.position ?? since, id: (last?.message ?? -1) + 1 };
    const heads = await this.#keeper.table.jobs.listDelayed(from, limit);
    return heads.map(({ key, due, id }) => ({ ...createWake(key, due), message: id }));
  }

  report(failure: object): void {
    this.#keeper.emit("job.failed", failure);
  }

  adopt(isGained: (key: string) => boolean): void {
    this.monitor.forget(isGained);
  }

  /** An actor's read of its schedule corrects the status after a move or a failed save. */
  async readEntries(
    key: string,
    range: EntryRange,
    epoch: number | undefined,
  ): Promise<readonly StoredEntry[]> {
    const entries = await this.#keeper.jobClears.readEntries(key, range, epoch);
    if (range.collection === SCHEDULE_ENTRY.collection) {
      this.monitor.remember(key, parseSchedule(entries));
    }
    return entries;
  }

  /** Schedules the key's next turn after a save of `jobs`, which may have failed. */
  expect(key: string, jobs: Commit): void {
    const schedule = findNewSchedule(jobs);
    if (schedule === undefined) return;
    const turn = this.#running.get(key);
    if (turn !== undefined) turn.hasSaved = true;
    this.monitor.remember(key, schedule);
    this.#wakeAt(key, schedule.wake);
  }

  #wakeAt(key: string, time: number | null): void {
    if (time === null) return;
    const { jobs, timing: { ctx: { clock } } } = this.#keeper;
    if (time <= clock.wall()) jobs.push(createWake(key, time));
    else jobs.expect(time);
  }

  async run(work: Wake): Promise<Next> {
    const { host, jobs, suspicions, timing } = this.#keeper;
    if (!host.owns(work.key) || timing.isStopped) return "done";
    return await suspicions.guard(work, async (deaths) => {
      const { key } = work;
      const suspicion = deaths > 0 ? { crashes: deaths, error: PROCESS_ENDED } : work.suspicion;
      const isSuspect = deaths > 0 || (suspicion?.crashes ?? 0) >= MIN_SUSPICIOUS_CRASHES;
      const args = isSuspect ? [suspicion] : [];
      const turn: Turn = { began: timing.ctx.clock.wall(), hasSaved: false };
      this.#running.set(key, turn);
      this.monitor.beginTurn(key);
      try {
        const next = await host.call(key, RUN_JOBS_METHOD, args) as number | null;
        // If the key's clock lags, the key does nothing about a job that is due for the keeper.
        if (next !== null && next <= turn.began && !turn.hasSaved) jobs.postpone(next);
        else this.#wakeAt(key, next);
        return "done";
      } catch (error) {
        // A busy key can stay in its turns for days, and its rare crashes must not add up.
        if (timing.ctx.clock.wall() - turn.began > MAX_RETRY_MS) {
          work.failures = 0;
          work.error = null;
        }
        return this.#recover(work, error);
      } finally {
        this.#running.delete(key);
        this.monitor.endTurn(key);
      }
    });
  }

  /** The scheduler reports a thrown error, and retries with a growing delay. */
  #recover(work: Wake, error: unknown): Next {
    if (isStopDuringTurn(error)) return this.#recoverFromStop(work, error);
    const kind = classifyFailure(error, this.#keeper.table);
    if (kind === "busy") return { ms: FIRST_RETRY_MS };
    if (kind === "outage" || !(error instanceof NoProcError) || !error.reason) throw error;
    // A job's own errors never crash its key, but it can end a thread or have its save rejected.
    const { reason } = error;
    if (reason.kind !== "error" || reason.error instanceof StoreError) {
      const crashes = (work.suspicion?.crashes ?? 0) + 1;
      work.suspicion = { crashes, error: `the key crashed (${describeReason(reason)})` };
      return { ms: FIRST_RETRY_MS };
    }
    return retryAfterExit(work, error);
  }

  /** A key may stop after each job, so a stop counts only if it interrupts the same jobs again. */
  #recoverFromStop(work: Wake, cause: unknown): Next {
    const begun = listBegun(this.monitor.scheduleOf(work.key));
    const stoppedJobs = begun.map(([, job]) => job.idempotencyKey).join();
    if (stoppedJobs === work.stoppedJobs) {
      const message = "The key keeps stopping before its jobs can end. " +
        "Do not call ctx.stop() while a job runs, except in done or failed.";
      return retryAfterExit(work, new Error(message, { cause }));
    }
    work.stoppedJobs = stoppedJobs;
    work.failures = 0;
    work.error = null;
    return { ms: 0 };
  }
}

/** The router reports its own stops as undelivered calls. */
function isStopDuringTurn(error: unknown): boolean {
  return error instanceof NoProcError && error.delivered !== "no" && !isAbnormal(error.reason);
}

/** An exit is never an attempt, but it recurs if the job calls a method that throws or stops. */
function retryAfterExit(work: Wake, error: Error): Next {
  if (work.failures >= MAX_FATAL_ATTEMPTS) throw error;
  work.failures++;
  return { ms: FIRST_RETRY_MS };
}

function createWake(key: string, due: number): Wake {
  return { id: key, key, position: due, due, failures: 0, error: null };
}
