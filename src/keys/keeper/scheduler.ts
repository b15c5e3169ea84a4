// Finds the due work of one kind in a table, runs it, and retries failures.

import { toError } from "../../actors/exit_reason.ts";
import {
  FIRST_RETRY_MS,
  MAX_RETRY_MS,
  RETRY_JITTER,
  retryDelay,
  summarizeError,
} from "../retries.ts";
import { isMove } from "./failures.ts";
import type { Limits } from "./limits.ts";
import type { Pace, Timing } from "./timing.ts";

/** A scan begins with a small page, because usually little work is due. */
const FIRST_PAGE_ROWS = 8;
const MAX_PAGE_ROWS = 512;
/** Further waiting tasks are not kept in memory. A later scan finds them. */
const MAX_TRACKED_TASKS = 10_000;
/** The retries of those tasks are spread evenly over this last part of the longest delay. */
const UNTRACKED_SPREAD_MS = RETRY_JITTER * MAX_RETRY_MS;
/** How often the wall clock is read during a long wait, because it can jump. */
const CLOCK_CHECK_MS = 10_000;
/** How often a crowded key checks whether it has room for more of its backlog. */
const ROOM_CHECK_MS = 50;
/** A backlog is read again after this time, because work that was passed may have become due. */
const BACKLOG_PASS_MS = 60_000;

/** A key's alarm, a key's queue of messages, or one delayed message. */
export interface Work {
  /** The ID of a delayed message, or else the key. */
  readonly id: string | number;
  readonly key: string;
  /** The time by which scans order the work. It is 0 for all queues. */
  readonly position: number;
  due: number;
  failures: number;
  error: string | null;
  retryAt?: number;
  /** Whether the key was repaired, which voids earlier reads and a stored backoff. */
  isHurried?: boolean;
  /** The time at which a crash of the key or of its thread last interrupted an attempt. */
  interruptedAt?: number;
}

/**
 * What follows an attempt: nothing, another attempt, a retry after `ms`, or a scan from `position`.
 */
export type Next = "done" | "again" | { readonly ms: number } | { readonly position: number };

export interface WorkSource {
  /**
   * Returns at least `limit` items, if they exist, from the position `since` or after `last`. It may
   * omit work of the `backlogged` keys.
   */
  list(
    since: number,
    last: Work | undefined,
    limit: number,
    backlogged: readonly string[],
  ): Promise<readonly Work[]>;
  /**
   * Returns the next work of `key` after `last` in any fixed order, or nothing at the end. Only a
   * source in which one key can have much work needs this method.
   */
  listBacklog?(key: string, last: Work | undefined): Promise<readonly Work[]>;
  /**
   * Updates `work` with what it learns. After a rejection, the work is retried with backoff.
   *
   * @param releasePermit lets other work start while the attempt waits for a long time
   */
  run(work: Work, releasePermit: () => void): Promise<Next>;
  /** Without `key`, a scan has failed. */
  report(failure: WorkFailure): void;
}

/** A failed attempt, or a failed scan if `key` is absent. */
export type WorkFailure = { key?: string; error: Error; failures: number; delay: number };

/** Work that is running, or waits for a retry. */
interface Task {
  readonly work: Work;
  isRunning: boolean;
  /** The earliest other position that the work has had since the task began. */
  next: number;
  /** The work that was pushed with the same ID during the attempt. */
  pushed: Work | undefined;
  retryTimer: Disposable | undefined;
}

/**
 * Runs each piece of work until it is done. Future work stays in the table: the scheduler remembers
 * only the earliest time that it has not scanned. Call `expect(0)` to start it.
 */
export class WorkScheduler {
  readonly #timing: Timing;
  readonly #limits: Limits;
  readonly #source: WorkSource;
  readonly #tasks = new Map<Work["id"], Task>();
  /** The work that starts without a scan, in order. */
  readonly #pushed = new Map<Work["id"], Work>();
  /** The work that is next in line for a permit. */
  readonly #starting = new Set<Work>();
  /** For each running scan, the keys that have been repaired since it requested its page. */
  readonly #repaired = new Set<Set<string>>();
  /** The keys that read their own work, because they have too much of it. Scans pass them. */
  readonly #backlogged = new Set<string>();
  /** The position from which the next scan beside the regular scans reads. */
  #rescanFrom = Infinity;
  #isRescanning = false;
  #isDraining = false;
  /** The time at which the next scan is due, and from which it reads. */
  #earliest = Infinity;
  #wakeTimer: Disposable | undefined;
  #isScanning = false;
  #failedScans = 0;
  /** The earliest position that is scanned again after a short pause. */
  #postponed = Infinity;
  /** The earliest position of failed work that did not fit into `#tasks`. */
  #untracked = Infinity;
  #untrackedCount = 0;
  #isRetryingUntracked = false;

  constructor(timing: Timing, limits: Limits, source: WorkSource) {
    this.#timing = timing;
    this.#limits = limits;
    this.#source = source;
  }

  /** The due work that the scheduler has found, and that waits for its first attempt. */
  get waiting(): Work[] {
    return [...this.#starting, ...this.#pushed.values()];
  }

  get begun(): Work[] {
    return Array.from(this.#tasks.values(), ({ work }) => work);
  }

  get isIdle(): boolean {
    return this.#tasks.size === 0 && !this.#isDraining && !this.#isScanning &&
      !this.#isRescanning && this.#backlogged.size === 0 &&
      Math.min(this.#earliest, this.#postponed) > this.#wall();
  }

  /** Records that the table may have work at `position`. */
  expect(position: number): void {
    if (position >= this.#earliest) return;
    this.#earliest = position;
    if (!this.#isScanning) this.#setWakeTimer();
  }

  /** Like `expect()`, but work that becomes due does not wait while this scan passes a backlog. */
  rescan(position: number): void {
    if (this.#backlogged.size === 0) return this.expect(position);
    this.#rescanFrom = Math.min(this.#rescanFrom, position);
    if (!this.#isRescanning) void this.#runRescans();
  }

  async #runRescans(): Promise<void> {
    this.#isRescanning = true;
    while (this.#rescanFrom < Infinity) {
      const from = this.#rescanFrom;
      this.#rescanFrom = Infinity;
      await this.#scan(from);
    }
    this.#isRescanning = false;
  }

  /** Records that the work `id` has moved or is gone, which ends its backoff. */
  replace(id: Work["id"], position: number): void {
    const task = this.#tasks.get(id);
    if (task?.isRunning) {
      task.next = Math.min(task.next, position);
      return;
    }
    task?.retryTimer?.[Symbol.dispose]();
    this.#tasks.delete(id);
    this.expect(position);
  }

  /** Ends the backoff of all work of `key`, and voids what the scans have read about it. */
  hurry(key: string): void {
    for (const keys of this.#repaired) keys.add(key);
    for (const task of this.#tasks.values()) {
      if (task.work.key !== key) continue;
      task.work.isHurried = true;
      if (task.retryTimer === undefined) continue;
      task.retryTimer[Symbol.dispose]();
      void this.#retry(task);
    }
  }

  /** Runs `work` without a scan, unless it is waiting for a retry. */
  push(work: Work): void {
    const task = this.#tasks.get(work.id);
    if (task !== undefined) {
      task.pushed ??= work;
      return;
    }
    if (this.#pushed.has(work.id)) return;
    if (this.#pushed.size >= MAX_TRACKED_TASKS) return this.expect(work.position);
    this.#pushed.set(work.id, work);
    if (!this.#isDraining) void this.#timing.detach(() => this.#drain());
  }

  /** Starts `work` without a permit, unless it is running or may be waiting for a retry. */
  startNow(work: Work): void {
    if (work.position < this.#untracked) this.#begin(work, () => {});
  }

  /** Lets the pushed work of a key that is already admitted pass the work that waits before it. */
  startPushed(id: Work["id"]): void {
    const work = this.#pushed.get(id);
    if (work !== undefined) void this.#start(work, false);
  }

  async #drain(): Promise<void> {
    this.#isDraining = true;
    await this.#timing.waitForTree();
    for (const work of this.#pushed.values()) await this.#start(work, false);
    this.#isDraining = false;
  }

  #wall(): number {
    return this.#timing.ctx.clock.wall();
  }

  #setWakeTimer(): void {
    this.#wakeTimer?.[Symbol.dispose]();
    if (this.#earliest === Infinity) return;
    const left = Math.max(0, Math.ceil(this.#earliest - this.#wall()));
    // A simulated year must not take millions of timers.
    const step = Math.max(CLOCK_CHECK_MS, this.#timing.isSimulated ? left / 8 : 0);
    this.#wakeTimer = this.#timing.after(
      Math.min(left, step),
      () => this.#earliest <= this.#wall() ? this.#wake() : this.#setWakeTimer(),
    );
  }

  async #wake(): Promise<void> {
    const from = this.#earliest;
    this.#earliest = Infinity;
    this.#isScanning = true;
    await this.#timing.waitForTree();
    await this.#scan(from);
    this.#isScanning = false;
    this.#setWakeTimer();
  }

  /**
   * Starts the work from the position `since` until now.
   *
   * @param paceRetry set if the scan retries failed work. Awaited before each start.
   */
  async #scan(since: number, paceRetry?: Pace): Promise<void> {
    const repaired = new Set<string>();
    this.#repaired.add(repaired);
    await this.#scanPages(since, repaired, paceRetry);
    this.#repaired.delete(repaired);
  }

  async #scanPages(since: number, repaired: Set<string>, paceRetry?: Pace): Promise<void> {
    const until = this.#wall();
    let last: Work | undefined;
    for (let rows = FIRST_PAGE_ROWS;; rows = Math.min(4 * rows, MAX_PAGE_ROWS)) {
      repaired.clear();
      const page = await this.#read(() =>
        this.#source.list(since, last, rows, [...this.#backlogged])
      );
      for (last of page) {
        if (last.position > until) return this.expect(last.position);
        if (this.#join(last) || this.#backlogged.has(last.key)) continue;
        const isCrowded = this.#source.listBacklog && this.#limits.isCrowded(last.key);
        if (isCrowded) {
          void this.#runBacklog(last.key);
          continue;
        }
        if (paceRetry !== undefined) await paceRetry();
        await this.#start(last, paceRetry !== undefined, repaired);
      }
      if (page.length < rows) return;
    }
  }

  async #runBacklog(key: string): Promise<void> {
    this.#backlogged.add(key);
    await this.#startBacklog(key);
    this.#backlogged.delete(key);
    // Meanwhile, the scans have passed the key's other work.
    this.postpone(0);
  }

  /** Starts the due work of `key` as fast as the key has room for it. */
  async #startBacklog(key: string): Promise<void> {
    const timing = this.#timing;
    const end = timing.ctx.clock.now() + BACKLOG_PASS_MS;
    let last: Work | undefined;
    while (timing.ctx.clock.now() < end) {
      const page = await this.#read(() => this.#source.listBacklog!(key, last));
      if (page.length === 0) return;
      for (last of page) {
        if (last.position > this.#wall() || this.#join(last)) continue;
        while (this.#limits.isCrowded(key) && !timing.isStopped) await timing.pause(ROOM_CHECK_MS);
        await this.#start(last, false);
      }
      // SQLite replies synchronously. Without a pause, a long backlog would block the thread.
      await timing.pause(0);
    }
  }

  /** Reads a page, and retries until that succeeds. The page is empty after a stop. */
  async #read(list: () => Promise<readonly Work[]>): Promise<readonly Work[]> {
    while (!this.#timing.isStopped) {
      try {
        const page = await list();
        this.#failedScans = 0;
        return page;
      } catch (error) {
        // A scan is cheap, and all work waits for it, so its delay does not grow.
        const delay = FIRST_RETRY_MS;
        if (!isMove(error)) {
          this.#source.report({ error: toError(error), failures: ++this.#failedScans, delay });
        }
        await this.#timing.pause(delay);
      }
    }
    return [];
  }

  /** Leaves `work` to its task, and returns whether it has one. */
  #join({ id, position }: Work): boolean {
    const task = this.#tasks.get(id);
    if (task && position !== task.work.position) task.next = Math.min(task.next, position);
    return task !== undefined;
  }

  /** Resolves when the attempt has begun. */
  async #start(work: Work, isRetry: boolean, repaired?: ReadonlySet<string>): Promise<void> {
    this.#starting.add(work);
    const release = await this.#limits.admit(work.key, isRetry);
    this.#starting.delete(work);
    if (repaired?.has(work.key)) {
      this.expect(work.position);
      return release();
    }
    this.#begin(work, release);
  }

  #begin(work: Work, release: () => void): void {
    this.#pushed.delete(work.id);
    if (this.#join(work)) return release();
    const task = {
      work,
      isRunning: true,
      next: Infinity,
      pushed: undefined,
      retryTimer: undefined,
    };
    this.#tasks.set(work.id, task);
    void this.#attempt(task, release);
  }

  /** Never rejects. */
  async #attempt(task: Task, release: () => void): Promise<void> {
    if (this.#timing.isStopped) return release();
    const { work } = task;
    task.isRunning = true;
    let hasPermit = true;
    const releasePermit = (): void => {
      if (hasPermit) release();
      hasPermit = false;
    };
    const next = await this.#source.run(work, releasePermit)
      .catch((error) => this.#recordFailure(work, error));
    task.isRunning = false;
    releasePermit();
    if (typeof next === "object" && "ms" in next) return this.#retryLater(task, next.ms);
    this.#tasks.delete(work.id);
    this.expect(task.next);
    if (typeof next === "object") this.postpone(next.position);
    else if (next === "again") this.push(work);
    else if (task.pushed !== undefined) this.push(task.pushed);
  }

  #recordFailure(work: Work, thrown: unknown): Next {
    if (isMove(thrown)) return { position: work.position };
    const error = toError(thrown);
    work.failures++;
    const { failures } = work;
    const delay = this.#tasks.size > MAX_TRACKED_TASKS
      ? MAX_RETRY_MS
      : retryDelay(failures, this.#timing.ctx.random);
    work.error = summarizeError(error);
    this.#source.report({ key: work.key, error, failures, delay });
    return { ms: delay };
  }

  /** Like `expect()`, but pauses first if `position` has passed, to prevent a busy loop. */
  postpone(position: number): void {
    if (position > this.#wall()) return this.expect(position);
    if (this.#postponed === Infinity) {
      this.#timing.after(FIRST_RETRY_MS, () => {
        this.rescan(this.#postponed);
        this.#postponed = Infinity;
      });
    }
    this.#postponed = Math.min(this.#postponed, position);
  }

  #retryLater(task: Task, ms: number): void {
    const { id, position } = task.work;
    if (this.#tasks.size > MAX_TRACKED_TASKS) {
      this.#tasks.delete(id);
      this.#untracked = Math.min(this.#untracked, position, task.next);
      this.#untrackedCount++;
      return this.#retryUntrackedLater();
    }
    task.work.retryAt = Math.ceil(this.#wall() + ms);
    const delay = Math.min(Math.ceil(ms), MAX_RETRY_MS);
    task.retryTimer = this.#timing.after(delay, () => this.#retry(task));
  }

  async #retry(task: Task): Promise<void> {
    task.retryTimer = undefined;
    const release = await this.#limits.admit(task.work.key, true);
    if (this.#tasks.get(task.work.id) === task) void this.#attempt(task, release);
    else release();
  }

  #retryUntrackedLater(): void {
    if (this.#isRetryingUntracked || this.#untracked === Infinity) return;
    this.#isRetryingUntracked = true;
    this.#timing.after(MAX_RETRY_MS - UNTRACKED_SPREAD_MS, async () => {
      const from = this.#untracked;
      const pace = this.#timing.spread(this.#untrackedCount, UNTRACKED_SPREAD_MS);
      this.#untracked = Infinity;
      this.#untrackedCount = 0;
      await this.#scan(from, pace);
      this.#isRetryingUntracked = false;
      this.#retryUntrackedLater();
    });
  }
}
