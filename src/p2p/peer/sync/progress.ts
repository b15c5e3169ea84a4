// Adds up the progress of a folder's downloads.

import type { Clock } from "../../../actors/mod.ts";
import { RateMeter } from "../../sharing/mod.ts";
import type { TransferStatus } from "../reports.ts";

const REPORT_INTERVAL_MS = 100;

/** The remaining time is not estimated earlier, because the first files' rate is not typical. */
const ESTIMATE_DELAY_MS = 1_000;

export type ProgressFigures = Pick<TransferStatus, "done" | "size" | "rate" | "secondsLeft">;

/**
 * Tracks the progress of a folder download. A small file counts once it is complete, and a large
 * file counts as its bytes arrive.
 */
export class FolderProgress {
  readonly #clock: Clock;
  readonly #onProgress: (figures: ProgressFigures) => void;
  readonly #startedAt: number;
  readonly #rate: RateMeter;
  /** The number of bytes received so far for each large file, by name. */
  readonly #files = new Map<string, number>();
  #size = 0;
  #done = 0;
  #reportedAt = -Infinity;

  /** @param onProgress is called at most every 100 ms, and when everything has arrived */
  constructor(clock: Clock, onProgress: (figures: ProgressFigures) => void) {
    this.#clock = clock;
    this.#onProgress = onProgress;
    this.#startedAt = clock.now();
    this.#rate = new RateMeter(clock);
  }

  get figures(): ProgressFigures {
    const [done, size, rate] = [Math.min(this.#done, this.#size), this.#size, this.#rate.value];
    const isKnown = rate > 0 && this.#clock.now() - this.#startedAt >= ESTIMATE_DELAY_MS;
    return { done, size, rate, secondsLeft: isKnown ? (size - done) / rate : undefined };
  }

  expect(bytes: number): void {
    this.#size += bytes;
    this.#report();
  }

  /** Counts small files that have arrived. */
  add(bytes: number): void {
    this.#done += bytes;
    this.#rate.add(bytes);
    this.#report();
  }

  /** The first value for a large file counts as resumed data, and is excluded from the rate. */
  update(name: string, bytes: number): void {
    const before = this.#files.get(name);
    const more = bytes - (before ?? 0);
    if (more < 0) return;
    this.#files.set(name, bytes);
    this.#done += more;
    if (before !== undefined) this.#rate.add(more);
    this.#report();
  }

  /** Stops tracking a large file. An incomplete file is subtracted from the totals. */
  end(name: string, size: number, isComplete: boolean): void {
    if (isComplete) this.update(name, size);
    else {
      this.#done -= this.#files.get(name) ?? 0;
      this.#size -= size;
    }
    this.#files.delete(name);
  }

  #report(): void {
    const now = this.#clock.now();
    if (now - this.#reportedAt < REPORT_INTERVAL_MS && this.#done < this.#size) return;
    this.#reportedAt = now;
    this.#onProgress(this.figures);
  }
}
