// Combines concurrent loads or saves into one request, and repeats a request that has failed.

import { sleep } from "../../../actors/clock.ts";
import type { Host } from "../../../actors/host.ts";
import { LinkedQueue } from "../../../actors/util/linked_queue.ts";
import { classifyFailure } from "./database.ts";

const MAX_ITEMS = 1_000;
/** A batch of this size is sent before earlier results are handled, so that both ends keep busy. */
const FULL_BATCH_ITEMS = 16;
/** If requests take longer, an additional round trip costs more than that overlap gains. */
const QUICK_REQUEST_MS = 5;
const MAX_CHARACTERS = 2 ** 22;
export const RETRY_DELAY_MS = 100;
/** A shorter wait for a lock is not worth a warning. */
const WARN_AFTER_MS = 1_000;

export interface BatcherOptions {
  readonly host: Pick<Host, "clock" | "yield">;
  /** Once this signal is aborted, all items that are not in a request fail with its reason. */
  readonly signal: AbortSignal;
  /** An item that has been failing for this long is rejected. */
  readonly patienceMs: number;
  warn(error: unknown): void;
}

interface Job<I, O> {
  readonly item: I;
  readonly size: number;
  failingSince: number | undefined;
  resolve(value: O): void;
  reject(error: unknown): void;
}

/**
 * Runs one request at a time. A failed batch is split in half, and retries alternate with new
 * batches, so that a locked or invalid row delays other keys only briefly.
 */
export class Batcher<I, O> {
  readonly #options: BatcherOptions;
  readonly #run: (items: I[]) => Promise<readonly O[]>;
  readonly #fresh = new LinkedQueue<Job<I, O>>();
  readonly #retries = new LinkedQueue<Job<I, O>[]>();
  /** The items that were busy on their own. The halves of a batch do not wait behind them. */
  readonly #locked = new LinkedQueue<Job<I, O>[]>();
  #isRunning = false;
  #wasQuick = false;

  /** @param run returns the results of the first items. The other items are sent again. */
  constructor(options: BatcherOptions, run: (items: I[]) => Promise<readonly O[]>) {
    this.#options = options;
    this.#run = run;
  }

  add(item: I, size: number): Promise<O> {
    return new Promise((resolve, reject) => {
      this.#fresh.push({ item, size, failingSince: undefined, resolve, reject });
      if (!this.#isRunning) void this.#drain();
    });
  }

  async #drain(): Promise<void> {
    this.#isRunning = true;
    while (this.#fresh.size + this.#retries.size + this.#locked.size > 0) {
      let limit = MAX_ITEMS;
      if (this.#fresh.size < FULL_BATCH_ITEMS) {
        await new Promise<void>((resolve) => this.#options.host.yield(resolve));
        // In a single batch, all callers would wait together, while this thread has nothing to do.
        if (this.#wasQuick && this.#fresh.size >= 2 * FULL_BATCH_ITEMS) {
          limit = Math.min(limit, this.#fresh.size / 2);
        }
      }
      if (this.#fresh.size > 0) await this.#send(this.#takeBatch(limit));
      if (this.#retries.size > 0) await this.#send(this.#retries.shift()!);
      if (this.#locked.size > 0) await this.#send(this.#locked.shift()!);
    }
    this.#isRunning = false;
  }

  #takeBatch(limit: number): Job<I, O>[] {
    const jobs: Job<I, O>[] = [];
    for (let size = 0; this.#fresh.size > 0 && jobs.length < limit && size < MAX_CHARACTERS;) {
      jobs.push(this.#fresh.shift()!);
      size += jobs.at(-1)!.size;
    }
    return jobs;
  }

  async #send(jobs: Job<I, O>[]): Promise<void> {
    try {
      this.#options.signal.throwIfAborted();
      const { host } = this.#options;
      const sentAt = host.clock.now();
      const results = await this.#run(jobs.map(({ item }) => item));
      this.#wasQuick = host.clock.now() - sentAt < QUICK_REQUEST_MS;
      const resolve = (): void => results.forEach((result, index) => jobs[index]!.resolve(result));
      if (this.#fresh.size < FULL_BATCH_ITEMS) resolve();
      else host.yield(resolve);
      if (results.length < jobs.length) this.#retries.push(jobs.slice(results.length));
    } catch (error) {
      await this.#recover(jobs, error);
    }
  }

  async #recover(jobs: Job<I, O>[], error: unknown): Promise<void> {
    const { host: { clock }, signal, patienceMs, warn } = this.#options;
    if (signal.aborted) return jobs.forEach((job) => job.reject(signal.reason));
    const kind = classifyFailure(error);
    for (const job of jobs) job.failingSince ??= clock.now();
    const failingMs = clock.now() - jobs[0]!.failingSince!;
    if (kind === "busy" ? failingMs >= WARN_AFTER_MS : kind !== "rejected") warn(error);
    const isAlone = jobs.length === 1;
    if (kind === "denied" || (kind === "rejected" ? isAlone : failingMs > patienceMs)) {
      return jobs.forEach((job) => job.reject(error));
    }
    if (kind === "unavailable") await sleep(clock, RETRY_DELAY_MS, signal);
    if (!isAlone) this.#retries.push(jobs.splice(0, jobs.length >> 1));
    if (!isAlone || kind !== "busy") return void this.#retries.push(jobs);
    void sleep(clock, RETRY_DELAY_MS + failingMs / 8, signal).then(() => {
      this.#locked.push(jobs);
      if (!this.#isRunning) void this.#drain();
    });
  }
}
