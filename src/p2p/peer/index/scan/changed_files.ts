// Compares many indexed files with their metadata on disk, using batched disk calls.

import type { Disk } from "../../../../actors/mod.ts";
import { ignoreDiskError } from "../../../../actors/disk.ts";
import { hasReliableTimestamps, type TimeSlicer } from "../../../sharing/mod.ts";
import { type IndexedPath, matchesIndexEntry } from "../indexed_path.ts";

export const CHECK_BATCH_FILES = 256;

/** Fewer files are checked with one `stat` each. */
const MIN_CHECK_BATCH_FILES = 32;

const NO_BYTES = new Uint8Array();

/**
 * Returns the paths in `batch` that may have changed on disk, which the caller must then check one
 * by one. Omits each regular file whose metadata still matches the index. Returns the whole batch
 * if it is small, or if the disk has no batch operations.
 */
export async function withoutUnchanged(
  disk: Disk,
  batch: readonly IndexedPath[],
  slicer: TimeSlicer,
): Promise<readonly IndexedPath[]> {
  if (disk.readMany === undefined || batch.length < MIN_CHECK_BATCH_FILES) return batch;
  const files: IndexedPath[] = [];
  const paths: string[] = [];
  const rest: IndexedPath[] = [];
  for (const indexed of batch) {
    if (isSettledFile(indexed)) {
      files.push(indexed);
      paths.push(indexed.entry.file.path);
    } else rest.push(indexed);
  }
  for (let next = 0; next < files.length;) {
    if (next > 0) await slicer.next();
    const results = await disk.readMany(paths.slice(next), NO_BYTES, 0).catch(ignoreDiskError);
    for (const result of results ?? [undefined]) {
      const indexed = files[next++]!;
      if (result === undefined || !matchesIndexEntry(indexed.entry, result.stat)) {
        rest.push(indexed);
      }
    }
  }
  return rest;
}

/** A settled file is hashed, and its timestamps would reveal any later change. */
function isSettledFile({ entry: { state, file, content } }: IndexedPath): boolean {
  return state === "known" && file === content!.file && file.kind === undefined &&
    hasReliableTimestamps(content!);
}
