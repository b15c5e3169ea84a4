// The queue that hashes a peer's files, smallest first.

import { sleep } from "../../../../actors/clock.ts";
import type { ActorContext } from "../../../../actors/mod.ts";
import {
  buildManifest,
  FileChangedError,
  type FileVersion,
  hasGrown,
  LargeMap,
  type Manifest,
  type RefusedEntry,
  TimeSlicer,
} from "../../../sharing/mod.ts";

/**
 * The maximum file size of each hashing lane, in bytes. A lane is a separate queue for one range of
 * sizes, so a file never waits for a much larger file, which may take an hour.
 */
const LANE_MAX_BYTES: readonly number[] = [2 ** 24, 2 ** 27, 2 ** 30, 2 ** 33, Infinity];

const PROGRESS_INTERVAL_MS = 500;

/** A waiting caller is normally woken earlier, when a lane becomes empty. */
const FALLBACK_WAKE_MS = 60_000;

export interface HashingProgress {
  readonly name: string;
  /** The number of bytes of the current file that have been hashed. */
  readonly done: number;
  readonly size: number;
  /** The 1-based position of the current file among all `files`. */
  readonly file: number;
  readonly files: number;
}

/** A group of queued files whose hashing a caller can await together. */
export class HashBatch {
  /** Resolves when every file in the batch has been hashed, has failed or was dropped. */
  readonly finished: Promise<void>;
  /** The files that could not be hashed because they changed, vanished or are unreadable. */
  readonly refused: RefusedEntry[] = [];
  /** Starts at 1, so that it cannot reach 0 while the caller is still adding files. */
  #remaining = 1;
  #end!: () => void;

  constructor() {
    this.finished = new Promise((resolve) => void (this.#end = resolve));
  }

  add(): void {
    this.#remaining++;
  }

  /** Call this method once for each finished file, and once after adding the last file. */
  done(): void {
    if (--this.#remaining === 0) this.#end();
  }
}

interface Job {
  readonly file: FileVersion;
  /** The batches that wait for this file, without duplicates. */
  readonly batches: HashBatch[];
}

interface HashingListener {
  /** `began` is the start time in milliseconds since the Unix epoch. */
  hashed(file: FileVersion, manifest: Manifest, began: number): void;
  /** Returns the error message to report to the callers that wait for this file. */
  failed(file: FileVersion, error: unknown): string;
  /** Called periodically while a file is being hashed. */
  progress(progress: HashingProgress): void;
  /** Called when a lane becomes empty. */
  idle(): void;
}

/**
 * Hashes files, smallest first. Hashing a large file pauses while much smaller files are waiting.
 */
export class HashQueue {
  readonly #ctx: ActorContext;
  readonly #listener: HashingListener;
  /** The current job for each path. A queued job that is no longer in this map is skipped. */
  readonly #jobs = new LargeMap<Job>();
  /** The queued jobs, by lane and then by the base-2 logarithm of the file size. */
  readonly #waiting: readonly Job[][][] = LANE_MAX_BYTES.map(() => []);
  /** Whether each lane is hashing a file or has files waiting. */
  readonly #busy = LANE_MAX_BYTES.map(() => false);
  /** Wake the waiting callers when a lane becomes empty. */
  readonly #sleepers = new Set<() => void>();
  #totalFiles = 0;
  #done = 0;
  #reportedAt = -Infinity;

  constructor(ctx: ActorContext, listener: HashingListener) {
    this.#ctx = ctx;
    this.#listener = listener;
  }

  /** Returns whether this version of the file is queued or being hashed. */
  has(file: FileVersion): boolean {
    const job = this.#jobs.get(file.path);
    return job !== undefined && hasSameMetadata(job.file, file);
  }

  /** Replaces any queued version of the same path that has different metadata. */
  add(file: FileVersion, batch: HashBatch): void {
    const known = this.#jobs.get(file.path);
    if (
      known !== undefined &&
      (hasSameMetadata(known.file, file) || file.growing === true && hasGrown(known.file, file))
    ) {
      addToBatch(known.batches, batch);
      return;
    }
    const job = { file, batches: known?.batches ?? [] };
    addToBatch(job.batches, batch);
    this.#jobs.set(file.path, job);
    if (known === undefined) this.#totalFiles++;
    const lane = LANE_MAX_BYTES.findIndex((most) => file.size <= most);
    const buckets = this.#waiting[lane]!;
    const bucket = Math.floor(Math.log2(file.size + 1));
    buckets[bucket] ??= [];
    buckets[bucket].push(job);
    if (!this.#busy[lane]) void this.#drainLane(lane);
  }

  /**
   * Cancels the hashing of `path`, unless the file's current metadata is given and shows that data
   * was only appended. In that case, hashing continues up to the size that the file had when it was
   * queued.
   */
  drop(path: string, current?: FileVersion): void {
    const job = this.#jobs.get(path);
    if (job !== undefined && !(current !== undefined && hasGrown(job.file, current))) {
      this.#end(job);
    }
  }

  /** Never rejects. */
  async #drainLane(lane: number): Promise<void> {
    this.#busy[lane] = true;
    const { clock, signal } = this.#ctx;
    const slicer = new TimeSlicer(clock);
    // Let the caller finish adding files, so that the smallest file is hashed first.
    await Promise.resolve();
    for (;;) {
      const job = this.#takeNextJob(lane);
      if (job === undefined) break;
      if (signal?.aborted) break;
      await this.#hash(job, lane);
      await slicer.yieldIfDue();
    }
    this.#busy[lane] = false;
    if (!this.#busy.includes(true)) {
      this.#totalFiles = 0;
      this.#done = 0;
    }
    this.#listener.idle();
    for (const wake of [...this.#sleepers]) wake();
  }

  /** Waits for all small files, and then at most `ms` more milliseconds for the large files. */
  async settled(ms: number): Promise<void> {
    const { clock, signal = new AbortController().signal } = this.#ctx;
    while (this.#busy[0] && !signal.aborted) {
      await sleep(clock, FALLBACK_WAKE_MS, signal, this.#sleepers);
    }
    const end = clock.now() + ms;
    while (this.#busy.includes(true) && !signal.aborted && clock.now() < end) {
      await sleep(clock, end - clock.now(), signal, this.#sleepers);
    }
  }

  /** Discards the result if the job was replaced or dropped in the meantime. */
  async #hash(job: Job, lane: number): Promise<void> {
    const { file } = job;
    const { signal, clock } = this.#ctx;
    const began = clock.wall();
    try {
      const onProgress = (done: number): void => this.#reportProgress(file, done);
      const options = { signal, onProgress, pause: () => this.#waitForSmallerLanes(lane) };
      const manifest = await buildManifest(this.#ctx, file, options);
      // The timestamps of a growing file cannot reveal whether the hashed part was overwritten, so
      // hash it twice and compare.
      if (
        file.growing === true &&
        (await buildManifest(this.#ctx, file, options)).fileId !== manifest.fileId
      ) {
        throw new FileChangedError(file.name, "it was modified");
      }
      if (this.#jobs.get(file.path) === job) this.#listener.hashed(file, manifest, began);
    } catch (error) {
      if (signal?.aborted) return;
      if (this.#jobs.get(file.path) !== job) return;
      const refused = { name: file.name, why: this.#listener.failed(file, error) };
      for (const batch of job.batches) batch.refused.push(refused);
    }
    if (this.#jobs.get(file.path) === job) this.#end(job);
  }

  /** Ignores the first lane, because its files may keep arriving and would starve a large file. */
  async #waitForSmallerLanes(lane: number): Promise<void> {
    const { clock, signal = new AbortController().signal } = this.#ctx;
    while (this.#busy.slice(1, lane).includes(true) && !signal.aborted) {
      await sleep(clock, FALLBACK_WAKE_MS, signal, this.#sleepers);
    }
  }

  #end(job: Job): void {
    this.#jobs.delete(job.file.path);
    this.#done++;
    for (const batch of job.batches) batch.done();
  }

  /** Takes one of the smallest files in `lane`. */
  #takeNextJob(lane: number): Job | undefined {
    for (const jobs of this.#waiting[lane]!) {
      // The array is sparse: a size bucket that was never used is `undefined`.
      for (;;) {
        const job = jobs?.pop();
        if (job === undefined) break;
        if (this.#jobs.get(job.file.path) === job) return job;
      }
    }
    return undefined;
  }

  #reportProgress({ name, size }: FileVersion, done: number): void {
    const now = this.#ctx.clock.now();
    if (now - this.#reportedAt < PROGRESS_INTERVAL_MS) return;
    this.#reportedAt = now;
    this.#listener.progress({ name, done, size, file: this.#done + 1, files: this.#totalFiles });
  }
}

function addToBatch(batches: HashBatch[], batch: HashBatch): void {
  if (batches.includes(batch)) return;
  batches.push(batch);
  batch.add();
}

function hasSameMetadata(one: FileVersion, other: FileVersion): boolean {
  return one.size === other.size && one.mtime === other.mtime && one.ctime === other.ctime &&
    one.inode === other.inode;
}
