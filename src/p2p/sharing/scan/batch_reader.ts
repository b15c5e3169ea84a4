// Reads many small files, or their metadata, with few disk calls during a scan.

import type { Clock, Disk, Peeked } from "../../../actors/mod.ts";
import { ignoreDiskError } from "../../../actors/disk.ts";
import { type FileVersion, isSameVersion, toFileVersion } from "../manifest/build_manifest.ts";
import type { TimeSlicer } from "../time_slicer.ts";

/** Larger files are not hashed during the scan, but queued and hashed later, smallest first. */
const MAX_READ_BYTES = 32 * 2 ** 10;

/** The maximum number of files that a scan reads with one disk call. */
export const READ_BATCH_FILES = 128;

/**
 * A callback that lets the caller of a scan index new small files immediately. It receives one or
 * more files of one directory, with their contents. It returns the files that it did not index, and
 * the scan includes those in its result. The contents are valid only during the call.
 *
 * @param readAt a time before the files were read, in milliseconds since the Unix epoch
 */
export type TakeContents = (
  files: readonly FileVersion[],
  contents: readonly Uint8Array[],
  readAt: number,
) => readonly FileVersion[];

/** The relative name and the absolute path of a file. */
export type FileLocation = Pick<FileVersion, "name" | "path">;

/** A file with the metadata that it had when it was last hashed. */
export interface KnownFile extends FileLocation {
  readonly known: FileVersion;
}

/** Reads the files of one scan in batches. The disk must support `readMany`. */
export class BatchReader {
  /** The number of files that the {@linkcode TakeContents} callback has indexed. */
  taken = 0;
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #slicer: TimeSlicer;
  readonly #take: TakeContents;
  #buffer = new Uint8Array();

  constructor(disk: Disk, clock: Clock, slicer: TimeSlicer, take: TakeContents) {
    this.#disk = disk;
    this.#clock = clock;
    this.#slicer = slicer;
    this.#take = take;
  }

  /**
   * Reads new files, and passes the small files to the callback. Appends the files that the callback
   * did not index to `found`. Returns the names of the files that could not be read.
   */
  async readNew(batch: readonly FileLocation[], found: FileVersion[]): Promise<string[]> {
    const capacity = batch.length * MAX_READ_BYTES;
    if (this.#buffer.length < capacity) this.#buffer = new Uint8Array(capacity);
    const failed: string[] = [];
    for (let rest = batch; rest.length > 0;) {
      if (rest !== batch) await this.#slicer.next();
      const readAt = this.#clock.wall();
      const results = await this.#read(rest, MAX_READ_BYTES);
      const { small, contents, large } = splitBySize(rest, results, this.#buffer, failed);
      const untaken = small.length === 0 ? small : this.#take(small, contents, readAt);
      this.taken += small.length - untaken.length;
      found.push(...untaken, ...large);
      rest = rest.slice(results.length);
    }
    return failed;
  }

  /** Appends the files whose metadata is unchanged to `found`, and returns the others' names. */
  async checkKnown(batch: readonly KnownFile[], found: FileVersion[]): Promise<string[]> {
    const changed: string[] = [];
    for (let next = 0; next < batch.length;) {
      if (next > 0) await this.#slicer.next();
      for (const result of await this.#read(batch.slice(next), 0)) {
        const { name, path, known } = batch[next++]!;
        if (result === undefined || !isSameVersion(known, result.stat)) changed.push(name);
        else found.push(toFileVersion(name, path, result.stat));
      }
    }
    return changed;
  }

  /**
   * Reads files from the start of `batch` with one disk call, and returns at least one result. The
   * result for a file that could not be read is `undefined`.
   */
  async #read(
    batch: readonly FileLocation[],
    limit: number,
  ): Promise<readonly (Peeked | undefined)[]> {
    const paths = batch.map(({ path }) => path);
    return await this.#disk.readMany!(paths, this.#buffer, limit).catch(ignoreDiskError) ??
      [undefined];
  }
}

/**
 * Separates the files whose whole content is in `buffer` from the larger files. Appends the names of
 * unreadable files to `failed`.
 */
function splitBySize(
  batch: readonly FileLocation[],
  results: readonly (Peeked | undefined)[],
  buffer: Uint8Array,
  failed: string[],
): { small: FileVersion[]; contents: Uint8Array[]; large: FileVersion[] } {
  const small: FileVersion[] = [];
  const contents: Uint8Array[] = [];
  const large: FileVersion[] = [];
  let offset = 0;
  for (let i = 0; i < results.length; i++) {
    const { name, path } = batch[i]!;
    const result = results[i];
    if (result === undefined) {
      failed.push(name);
      continue;
    }
    const file = toFileVersion(name, path, result.stat);
    if (result.read === file.size) {
      small.push(file);
      contents.push(buffer.subarray(offset, offset + result.read));
    } else large.push(file);
    offset += result.read;
  }
  return { small, contents, large };
}
