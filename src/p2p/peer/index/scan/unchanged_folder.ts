// Compares one folder with the index, without waiting for a scan of other folders.

import type { ActorContext } from "../../../../actors/mod.ts";
import { isSameVersion, pathBelow, TimeSlicer } from "../../../sharing/mod.ts";
import type { FileIndex } from "../file_index.ts";
import { type IndexedPath, matchesIndexEntry } from "../indexed_path.ts";
import { nameBelow } from "../share_paths.ts";
import { CHECK_BATCH_FILES, withoutUnchanged } from "./changed_files.ts";

/**
 * Returns whether the names and metadata at and below the absolute path `root` match the index.
 * Returns `false` if `signal` is aborted.
 *
 * @throws DiskError
 */
export async function isFolderUnchanged(
  { clock, disk }: ActorContext,
  index: FileIndex,
  root: string,
  signal: AbortSignal,
): Promise<boolean> {
  const isIndexed = (path: string): boolean => (index.get(path)?.entry.state ?? "gone") !== "gone";
  if (!isIndexed(root)) return await disk.stat(root) === undefined;
  const slicer = new TimeSlicer(clock);
  const unchecked: IndexedPath[] = [];
  for (const indexed of index.values()) {
    const { state, file: { path } } = indexed.entry;
    const isInside = path === root || nameBelow(root, path) !== undefined;
    if (isInside && state !== "gone") unchecked.push(indexed);
    if (slicer.isDue()) await slicer.next();
  }
  const isUnchanged = async ({ entry }: IndexedPath): Promise<boolean> => {
    const { path, kind } = entry.file;
    const stat = await disk.stat(path);
    if (entry.state !== "known" || stat === undefined) return false;
    // A file that was hashed just after a write is due for another look, but has not changed.
    if (kind === undefined) return isSameVersion(entry.file, stat);
    if (!matchesIndexEntry(entry, stat)) return false;
    if (kind !== "folder") return true;
    return (await disk.list(path)).every(({ name }) => isIndexed(pathBelow(path, name)));
  };
  while (unchecked.length > 0 && !signal.aborted) {
    const batch = unchecked.splice(0, CHECK_BATCH_FILES);
    for (const indexed of await withoutUnchanged(disk, batch, slicer)) {
      if (signal.aborted || !await isUnchanged(indexed)) return false;
      await slicer.yieldIfDue();
    }
    await slicer.yieldIfDue();
  }
  return !signal.aborted;
}
