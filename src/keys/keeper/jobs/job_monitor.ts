// Tracks which jobs of one `keyed()` child run, are late or fail, for the status and for warnings.

import { type BegunJob, dueOf, listBegun, NO_JOBS, type Schedule } from "../../jobs/schedule.ts";
import { isQueued, type LaneSchedule } from "../../jobs/queued/stored_lanes.ts";
import { type JobStatus, MAX_EXAMPLES } from "../../../actors/key_protocol/status.ts";
import { FailingLanes } from "../failing_lanes.ts";
import type { StateKeeper } from "../keeper.ts";

const MAX_UNLIMITED_JOBS = 1_000;
/** The stored backlog is counted only while a key has waited this long for a time slice. */
const BACKLOG_MS = 2_000;
const BACKLOG_PAGE_ROWS = 512;
/** Counting takes longer the larger the backlog is, so each key delays the next count. */
const PAUSE_MS_PER_LATE_KEY = 0.2;

type RunningJob = JobStatus["runningJobs"]["examples"][number];
type LateJob = JobStatus["lateJobs"]["examples"][number];
type FailingJob = JobStatus["failingJobs"]["examples"][number];

interface TimeSlice {
  readonly began: number;
  /** The number of the key's jobs that run. */
  jobs: number;
}

interface Findings {
  readonly running: RunningJob[];
  /** The jobs that wait for their key's other jobs. */
  readonly behind: LateJob[];
  /** The jobs that wait for this process to run them. */
  readonly stalled: LateJob[];
  readonly failing: FailingJob[];
}

export class JobMonitor {
  readonly #keeper: StateKeeper;
  /** The latest schedules of the keys that have jobs in progress. */
  readonly #schedules = new Map<string, Schedule>();
  readonly #slices = new Map<string, TimeSlice>();
  readonly #failingLanes = new FailingLanes();
  #runningJobs = 0;
  /** At the latest count, the number of keys with due jobs that only the storage knew. */
  #storedBacklog = 0;
  #isCounting = false;

  constructor(keeper: StateKeeper) {
    this.#keeper = keeper;
  }

  scheduleOf(key: string): Schedule {
    return this.#schedules.get(key) ?? NO_JOBS;
  }

  remember(key: string, schedule: LaneSchedule): void {
    this.#failingLanes.remember(key, schedule.lanes ?? []);
    if (schedule.queues.some(({ begun }) => begun.length > 0)) this.#schedules.set(key, schedule);
    else this.#schedules.delete(key);
    this.#recountRunning(key);
  }

  /** Forgets the jobs that may have ended elsewhere, because their keys have moved. */
  forget(isGained: (key: string) => boolean): void {
    for (const key of this.#schedules.keys()) if (isGained(key)) this.#schedules.delete(key);
    this.#failingLanes.forget(isGained);
  }

  beginTimeSlice(key: string): void {
    this.#slices.set(key, { began: this.#now, jobs: 0 });
    this.#recountRunning(key);
  }

  endTimeSlice(key: string): void {
    this.#runningJobs -= this.#slices.get(key)?.jobs ?? 0;
    this.#slices.delete(key);
  }

  read(): JobStatus {
    const { running, behind, stalled, failing } = this.#inspect();
    const late = listLongest([...behind, ...stalled]);
    // The count of the backlog is older, and obsolete once the scheduler has caught up.
    if (this.#keeper.jobs.waiting.length > 0) late.count += this.#storedBacklog;
    const queued = this.#failingLanes.read();
    const examples = [...failing.slice(0, MAX_EXAMPLES), ...queued.examples].slice(0, MAX_EXAMPLES);
    return {
      runningJobs: listLongest(running),
      lateJobs: late,
      failingJobs: { count: failing.length + queued.count, examples },
    };
  }

  /** Warns of jobs that wait for this process, and counts their backlog. Call it periodically. */
  check(): void {
    const { health, host, jobs, timing } = this.#keeper;
    const now = this.#now;
    this.#failingLanes.forget((key) => !host.owns(key));
    // The failures of a key's time slices are reported on their own.
    const failed = new Set(jobs.begun.filter(({ error }) => error !== null).map(({ key }) => key));
    const stalled = this.#inspect().stalled.filter(({ key }) => !failed.has(key));
    const [oldest] = listLongest(stalled).examples;
    if (oldest) health.checkDelay("a job", { key: oldest.key, due: now - oldest.ms, failures: 0 });
    if (!jobs.waiting.some(({ due }) => now - due >= BACKLOG_MS)) this.#storedBacklog = 0;
    else if (!this.#isCounting) void timing.detach(() => this.#recountBacklog());
  }

  #recountRunning(key: string): void {
    const slice = this.#slices.get(key);
    if (slice === undefined) return;
    const now = this.#now;
    const isUnlimited = (job: BegunJob): boolean => job.at <= now && !isQueued(job);
    const jobs = listBegun(this.scheduleOf(key)).filter(([, job]) => isUnlimited(job)).length;
    this.#runningJobs += jobs - slice.jobs;
    slice.jobs = jobs;
    if (this.#runningJobs <= MAX_UNLIMITED_JOBS) return;
    this.#keeper.warnOnce(
      "unlimited jobs",
      "more than 1,000 jobs run at the same time, which can overload the service that they call. " +
        "To limit them, create a queue with jobQueue(), and pass it to ctx.job()",
    );
  }

  #inspect(): Findings {
    const { host, jobs } = this.#keeper;
    const findings: Findings = { running: [], behind: [], stalled: [], failing: [] };
    for (const { key, failures, error, retryAt } of jobs.begun) {
      if (error !== null && host.owns(key)) {
        findings.failing.push({ key, attempts: failures, error, retryAt });
      }
    }
    for (const key of this.#schedules.keys()) {
      if (this.#slices.has(key) || host.owns(key)) this.#inspectKey(key, findings);
      else this.#schedules.delete(key);
    }
    const now = this.#now;
    for (const [key, due] of new Map(jobs.waiting.map(({ key, due }) => [key, due]))) {
      if (this.#schedules.has(key) || this.#slices.has(key) || !host.owns(key)) continue;
      findings.stalled.push({ key, job: "", ms: Math.max(0, Math.round(now - due)), waiting: 0 });
    }
    return findings;
  }

  #inspectKey(key: string, { running, behind, stalled, failing }: Findings): void {
    const now = this.#now;
    const since = this.#slices.get(key)?.began;
    for (const { name: job, waiting, next, begun } of this.scheduleOf(key).queues) {
      const delay = next === null ? 0 : now - dueOf(next);
      if (delay > 0) behind.push({ key, job, ms: Math.round(delay), waiting });
      for (const { at, attempts, error, idempotencyKey, position } of begun) {
        if (error !== null && !isQueued({ position })) {
          failing.push({ key, job, attempts, error, retryAt: at });
        }
        if (at > now) continue;
        const isSuspect = this.#keeper.suspicions.findWaiting(key, idempotencyKey) !== undefined;
        if (since === undefined || isSuspect) {
          stalled.push({ key, job, ms: Math.round(now - at), waiting });
        } else running.push({ key, job, ms: Math.round(now - Math.max(at, since)) });
      }
    }
  }

  async #recountBacklog(): Promise<void> {
    this.#isCounting = true;
    // The scans report the storage's problem.
    this.#storedBacklog = await this.#countBacklog().catch(() => this.#storedBacklog);
    await this.#keeper.timing.pause(Math.ceil(this.#storedBacklog * PAUSE_MS_PER_LATE_KEY));
    this.#isCounting = false;
  }

  async #countBacklog(): Promise<number> {
    const { jobs, table, timing } = this.#keeper;
    const now = this.#now;
    const found = new Set([...jobs.waiting, ...jobs.begun].map(({ key }) => key));
    let count = 0;
    let from = { due: 0, id: 0 };
    while (!timing.isStopped) {
      const page = await table.jobs.listDelayed(from, BACKLOG_PAGE_ROWS);
      const overdue = page.filter(({ due }) => due <= now);
      count += overdue.filter(({ key }) => !found.has(key) && !this.#schedules.has(key)).length;
      if (overdue.length < BACKLOG_PAGE_ROWS) break;
      const last = overdue.at(-1)!;
      from = { due: last.due, id: last.id + 1 };
      // SQLite replies synchronously. Without a pause, a long backlog would block the thread.
      await timing.pause(0);
    }
    return count;
  }

  get #now(): number {
    return this.#keeper.timing.ctx.clock.wall();
  }
}

function listLongest<T extends { readonly ms: number }>(
  all: T[],
): { count: number; examples: T[] } {
  return { count: all.length, examples: all.sort((a, b) => b.ms - a.ms).slice(0, MAX_EXAMPLES) };
}
