// Finds the due alarms of one `keyed()` child in its table, delivers them, and retries failures.

import { internalsOf } from "../../cell/context_impl.ts";
import type { ActorContext } from "../../context.ts";
import { NoProcError } from "../../errors.ts";
import { isAbnormal, toError } from "../../exit_reason.ts";
import { LinkedQueue } from "../../util/linked_queue.ts";
import type { AlarmReply } from "../protocol.ts";
import type { KeyAlarm, StateTable } from "../table.ts";

/** A scan begins with a small page, because usually few alarms are due. */
const FIRST_PAGE_ROWS = 8;
const MAX_PAGE_ROWS = 512;
/** The limit on concurrent first attempts. Retries have a separate limit of the same size. */
const MAX_CONCURRENT_ALARMS = 128;
/** An alarm stops counting toward that limit after this time, because its key may hang. */
const SLOW_ALARM_MS = 5_000;
const FIRST_RETRY_MS = 1_000;
const MAX_RETRY_MS = 60_000;
/** Further failing keys have no timer of their own. A scan retries them after the longest delay. */
const MAX_TRACKED_KEYS = 10_000;
/** How often the wall clock is read during a long wait, because it can jump. */
const CLOCK_CHECK_MS = 10_000;
const START_CHECK_MS = 10;

export interface AlarmSchedulerOptions {
  /** The name of the `keyed()` child. */
  readonly name: string;
  readonly maxActive: number;
  readonly table: Pick<StateTable, "listAlarms">;
  /**
   * Asks the key's actor for `ALARM_METHOD` without a timeout, and returns the reply. An
   * undelivered `NoProcError` means that the key is moving.
   */
  deliver(key: string): Promise<unknown>;
}

/** An alarm that is being delivered, or waits for a retry. */
interface Delivery extends KeyAlarm {
  failures: number;
  isRunning: boolean;
  /** The earliest other alarm that the key has had since the delivery began. */
  next: number;
  retryTimer: Disposable | undefined;
}

/**
 * Delivers each alarm until its actor has handled it. Future alarms stay in the table: the
 * scheduler remembers only the earliest time that it has not scanned. Call `rescan()` to start it.
 */
export class AlarmScheduler {
  readonly #ctx: ActorContext;
  readonly #options: AlarmSchedulerOptions;
  readonly #deliveries = new Map<string, Delivery>();
  readonly #firstAttempts: Slots;
  readonly #retries: Slots;
  /** The time at which the next scan is due, and from which it reads. */
  #earliest = Infinity;
  #wakeTimer: Disposable | undefined;
  #isScanning = false;
  #failedScans = 0;
  /** The earliest alarm that is scanned again after a short pause. */
  #postponed = Infinity;
  /** The earliest failed alarm that did not fit into `#deliveries`. */
  #untracked = Infinity;
  #isRetryingUntracked = false;
  #isStopped = false;

  /** @param ctx the actor that owns the timers. Its exit stops the scheduler. */
  constructor(ctx: ActorContext, options: AlarmSchedulerOptions) {
    this.#ctx = ctx;
    this.#options = options;
    // Half of `maxActive` remains for calls.
    const limit = Math.max(1, Math.min(MAX_CONCURRENT_ALARMS, Math.floor(options.maxActive / 4)));
    this.#firstAttempts = new Slots(limit);
    this.#retries = new Slots(limit);
    internalsOf(ctx).cell.lifetime.add(() => this.stop());
  }

  /** Reads the table from its first alarm, because it has rows that the scheduler has not seen. */
  rescan(): void {
    this.expect(0);
  }

  /** Delivers no more alarms. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Records that the table may have an alarm at `time`. */
  expect(time: number): void {
    if (time >= this.#earliest) return;
    this.#earliest = time;
    if (!this.#isScanning) this.#setWakeTimer();
  }

  /** Records that the alarm of `key` was set or cleared, which ends the backoff of the old alarm. */
  replace(key: string, alarm: number | null): void {
    const delivery = this.#deliveries.get(key);
    const time = alarm ?? Infinity;
    if (delivery?.isRunning) return void (delivery.next = Math.min(delivery.next, time));
    delivery?.retryTimer?.[Symbol.dispose]();
    this.#deliveries.delete(key);
    this.expect(time);
  }

  /** Sets a timer outside the current request's async context. `fn` does not block the mailbox. */
  #after(ms: number, fn: () => unknown): Disposable | undefined {
    if (this.#isStopped) return undefined;
    const context = internalsOf(this.#ctx).node.base.contexts.empty();
    return context.runInAsyncScope(() => this.#ctx.after(ms, () => void fn()));
  }

  /** Resolves after `ms`, or when the actor exits. */
  #pause(ms: number): Promise<void> {
    return this.#ctx.sleep(ms).catch(() => {});
  }

  #setWakeTimer(): void {
    this.#wakeTimer?.[Symbol.dispose]();
    if (this.#earliest === Infinity) return;
    const { clock } = this.#ctx;
    const left = Math.max(0, Math.ceil(this.#earliest - clock.wall()));
    // A simulated year must not take millions of timers.
    const isSimulated = internalsOf(this.#ctx).node.host.real !== undefined;
    const step = Math.max(CLOCK_CHECK_MS, isSimulated ? left / 8 : 0);
    this.#wakeTimer = this.#after(
      Math.min(left, step),
      () => this.#earliest <= clock.wall() ? this.#wake() : this.#setWakeTimer(),
    );
  }

  /** Returns whether a supervisor on this thread is still starting actors that a handler may call. */
  #isTreeStarting(): boolean {
    const { cell, node } = internalsOf(this.#ctx);
    for (let id = cell.parent; id !== undefined; id = node.cell(id)?.parent) {
      if (node.cell(id)?.state === "starting") return true;
    }
    return false;
  }

  async #wake(): Promise<void> {
    const from = this.#earliest;
    this.#earliest = Infinity;
    this.#isScanning = true;
    while (!this.#isStopped && this.#isTreeStarting()) await this.#pause(START_CHECK_MS);
    await this.#scan(from, this.#firstAttempts);
    this.#isScanning = false;
    this.#setWakeTimer();
  }

  /** Starts the alarms from the time `since` until now, each when one of `slots` is free. */
  async #scan(since: number, slots: Slots): Promise<void> {
    const until = this.#ctx.clock.wall();
    let from: KeyAlarm | undefined = { alarm: since, key: "" };
    for (let rows = FIRST_PAGE_ROWS; from !== undefined; rows = Math.min(4 * rows, MAX_PAGE_ROWS)) {
      const page: readonly KeyAlarm[] = await this.#read(from, rows + 1);
      from = page[rows];
      for (const { key, alarm } of page.slice(0, rows)) {
        if (alarm > until) return this.expect(alarm);
        await slots.take();
        const known = this.#deliveries.get(key);
        if (known === undefined) {
          const fresh = { failures: 0, isRunning: false, next: Infinity, retryTimer: undefined };
          void this.#attempt({ key, alarm, ...fresh }, slots);
        } else {
          if (alarm !== known.alarm) known.next = Math.min(known.next, alarm);
          slots.release();
        }
      }
    }
  }

  /** Reads a page of alarms, and retries until that succeeds. The page is empty after a stop. */
  async #read(from: KeyAlarm, limit: number): Promise<readonly KeyAlarm[]> {
    while (!this.#isStopped) {
      try {
        const page = await this.#options.table.listAlarms(from, limit);
        this.#failedScans = 0;
        return page;
      } catch (error) {
        // A scan is cheap, and all alarms wait for it, so its delay does not grow.
        if (!isMove(error)) this.#report(undefined, error, ++this.#failedScans, FIRST_RETRY_MS);
        if (!this.#isStopped) await this.#pause(FIRST_RETRY_MS);
      }
    }
    return [];
  }

  /** Delivers an alarm, and releases the slot that the caller has taken. Never rejects. */
  async #attempt(delivery: Delivery, slots: Slots): Promise<void> {
    if (this.#isStopped) return slots.release();
    const { key, alarm } = delivery;
    this.#deliveries.set(key, delivery);
    delivery.isRunning = true;
    let isSlow = false;
    const slowTimer = this.#after(SLOW_ALARM_MS, () => {
      isSlow = true;
      slots.release();
    });
    try {
      const notDue = await this.#options.deliver(key) as AlarmReply;
      if (notDue !== undefined) this.#postpone(notDue);
    } catch (error) {
      if (!isMove(error)) return this.#retryLater(delivery, error);
      this.#postpone(alarm);
    } finally {
      delivery.isRunning = false;
      slowTimer?.[Symbol.dispose]();
      if (!isSlow) slots.release();
    }
    this.#deliveries.delete(key);
    this.expect(delivery.next);
  }

  /** Like `expect()`, but pauses first if `time` has passed, to prevent a busy loop. */
  #postpone(time: number): void {
    if (time > this.#ctx.clock.wall()) return this.expect(time);
    if (this.#postponed === Infinity) {
      this.#after(FIRST_RETRY_MS, () => {
        this.expect(this.#postponed);
        this.#postponed = Infinity;
      });
    }
    this.#postponed = Math.min(this.#postponed, time);
  }

  #retryLater(delivery: Delivery, error: unknown): void {
    const { key, alarm, next } = delivery;
    const isTracked = this.#deliveries.size <= MAX_TRACKED_KEYS;
    const backoff = Math.min(FIRST_RETRY_MS * 2 ** delivery.failures++, MAX_RETRY_MS);
    this.#report(key, error, delivery.failures, isTracked ? backoff : MAX_RETRY_MS);
    if (!isTracked) {
      this.#deliveries.delete(key);
      this.#untracked = Math.min(this.#untracked, alarm, next);
      return this.#retryUntrackedLater();
    }
    delivery.retryTimer = this.#after(backoff, async () => {
      await this.#retries.take();
      if (this.#deliveries.get(key) === delivery) void this.#attempt(delivery, this.#retries);
      else this.#retries.release();
    });
  }

  #retryUntrackedLater(): void {
    if (this.#isRetryingUntracked || this.#untracked === Infinity) return;
    this.#isRetryingUntracked = true;
    this.#after(MAX_RETRY_MS, async () => {
      const from = this.#untracked;
      this.#untracked = Infinity;
      await this.#scan(from, this.#retries);
      this.#isRetryingUntracked = false;
      this.#retryUntrackedLater();
    });
  }

  #report(key: string | undefined, error: unknown, failures: number, delay: number): void {
    if (this.#isStopped) return;
    const keyed = this.#options.name;
    this.#ctx.emit("alarm.failed", { keyed, key, error: toError(error), failures, delay });
  }
}

/** Returns whether `error` says only that the key's actor was stopped, or runs elsewhere. */
function isMove(error: unknown): boolean {
  return error instanceof NoProcError && (error.delivered === "no" || !isAbnormal(error.reason));
}

/** A counting semaphore that serves its callers in order. */
class Slots {
  #free: number;
  readonly #waiting = new LinkedQueue<() => void>();

  constructor(count: number) {
    this.#free = count;
  }

  take(): Promise<void> | undefined {
    if (this.#free === 0) return new Promise((resolve) => this.#waiting.push(resolve));
    this.#free--;
  }

  release(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#free++;
    else next();
  }
}
