// Starts the seeds of one schedule as threads become free, and reports their results in order.

import type { RunResult } from "../core/results/run_result.ts";
import type { RunWorker } from "./run_worker.ts";
import type { RunWorkers, ThreadLease } from "./run_workers.ts";

interface SeedQueueOptions {
  readonly bail?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The results of the seeds that need not run. */
  readonly reused?: ReadonlyMap<string, RunResult> | undefined;
  readonly onResult?: (result: RunResult) => void;
}

/** Runs `seed` on `worker`, or else on the current thread. */
type RunSeed = (seed: string, worker: RunWorker | undefined) => Promise<RunResult>;

/** The results, and the failure or error that ends the queue, are those of a sequential run. */
export class SeedQueue {
  readonly #seeds: readonly string[];
  readonly #options: SeedQueueOptions;
  readonly #reported: RunResult[] = [];
  /** Results that wait for an earlier seed, by index. */
  readonly #early = new Map<number, RunResult>();
  readonly #running = new Set<Promise<void>>();
  /** The index of the first seed whose result is not wanted. */
  #end: number;
  #failure: { readonly error: unknown } | undefined;

  constructor(seeds: readonly string[], options: SeedQueueOptions) {
    this.#seeds = seeds;
    this.#options = options;
    this.#end = seeds.length;
  }

  /** Resolves when the last wanted seed has started. */
  async start(workers: RunWorkers, run: RunSeed): Promise<void> {
    for (let index = 0; this.#isWanted(index); index++) {
      const reused = this.#options.reused?.get(this.#seeds[index]!);
      if (reused !== undefined) {
        this.#accept(index, reused);
        continue;
      }
      const running = this.#run(index, await workers.acquire(), run);
      this.#running.add(running);
      void running.then(() => this.#running.delete(running));
    }
  }

  #isWanted(index: number): boolean {
    return index < this.#end && !this.#options.signal?.aborted;
  }

  async #run(index: number, lease: ThreadLease, run: RunSeed): Promise<void> {
    using thread = lease;
    if (!this.#isWanted(index)) return;
    try {
      this.#accept(index, await run(this.#seeds[index]!, thread.worker));
    } catch (error) {
      if (!this.#options.signal?.aborted) this.#endAt(index + 1, { error });
    }
  }

  #accept(index: number, result: RunResult): void {
    if (this.#options.bail && result.verdict === "fail") this.#endAt(index + 1, undefined);
    this.#early.set(index, result);
    this.#reportInOrder();
  }

  #endAt(end: number, failure: { readonly error: unknown } | undefined): void {
    if (end > this.#end) return;
    this.#end = end;
    this.#failure = failure;
  }

  #reportInOrder(): void {
    try {
      while (this.#reported.length < this.#end && this.#early.has(this.#reported.length)) {
        this.#report(this.#reported.length);
      }
    } catch (error) {
      this.#endAt(0, { error });
    }
  }

  #report(index: number): void {
    const result = this.#early.get(index)!;
    this.#early.delete(index);
    this.#reported.push(result);
    this.#options.onResult?.(result);
  }

  /**
   * Waits for the runs of `start()`, and returns the results. After an abort, these are all
   * finished runs.
   *
   * @throws The error of the first run that threw.
   */
  async finish(): Promise<RunResult[]> {
    await Promise.all(this.#running);
    if (this.#failure !== undefined) throw this.#failure.error;
    const afterGaps = [...this.#early.keys()].filter((index) => index < this.#end);
    for (const index of afterGaps.sort((a, b) => a - b)) this.#report(index);
    return this.#reported;
  }
}
