// Hands out the seeds of `runMany()` to concurrent threads, and reports their results in order.

import type { RunResult } from "../results/run_result.ts";

interface SeedQueueOptions {
  readonly bail?: boolean;
  readonly signal?: AbortSignal;
  readonly onResult?: (result: RunResult) => void;
}

/** The results, and the failure or error that ends the queue, are those of a sequential run. */
export class SeedQueue {
  readonly #seeds: readonly string[];
  readonly #options: SeedQueueOptions;
  readonly #reported: RunResult[] = [];
  /** Results that wait for an earlier seed, by index. */
  readonly #early = new Map<number, RunResult>();
  #next = 0;
  /** The index of the first seed whose result is not wanted. */
  #end: number;
  #failure: { readonly error: unknown } | undefined;

  constructor(seeds: readonly string[], options: SeedQueueOptions) {
    this.#seeds = seeds;
    this.#options = options;
    this.#end = seeds.length;
  }

  /** Runs one seed after another until only `leave` seeds are left. Never rejects. */
  async work(run: (seed: string) => Promise<RunResult>, leave: number = 0): Promise<void> {
    const { bail, signal } = this.#options;
    while (this.#next + leave < this.#end && !signal?.aborted) {
      const index = this.#next++;
      try {
        const result = await run(this.#seeds[index]!);
        if (bail && result.verdict === "fail") this.#endAt(index + 1, undefined);
        this.#early.set(index, result);
      } catch (error) {
        if (!signal?.aborted) this.#endAt(index + 1, { error });
      }
      this.#reportInOrder();
    }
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
   * Returns the results after all `work` has ended. After an abort, these are all finished runs.
   *
   * @throws The error of the first run that threw.
   */
  finish(): RunResult[] {
    if (this.#failure !== undefined) throw this.#failure.error;
    const afterGaps = [...this.#early.keys()].filter((index) => index < this.#end);
    for (const index of afterGaps.sort((a, b) => a - b)) this.#report(index);
    return this.#reported;
  }
}
