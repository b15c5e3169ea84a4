// Loads a peer's whole file index from disk, and lists its entries so that the index files can be
// rewritten.

import { ignoreDiskError } from "../../../actors/disk.ts";
import type { ActorContext, Clock } from "../../../actors/mod.ts";
import {
  type KnownPath,
  type StoreContents,
  type StoreEntry,
  TimeSlicer,
  type Tombstone,
} from "../../sharing/mod.ts";
import type { FileIndex } from "./file_index.ts";
import type { StoreName } from "./index_notes.ts";
import { toStoredRecord } from "./indexed_path.ts";
import type { Tombstones } from "./tombstones.ts";

/** The parts of a peer's in-memory state that are saved in its index files. */
interface IndexState {
  readonly index: FileIndex;
  readonly tombstones: Tombstones;
}

/** @param onTombstone called with each tombstone that has not expired */
export async function restoreIndex(
  clock: Clock,
  { index, tombstones }: IndexState,
  store: StoreName,
  stored: StoreContents,
  onTombstone: (tombstone: Tombstone) => void,
): Promise<void> {
  const slicer = new TimeSlicer(clock);
  for (const known of stored.known) {
    index.restore(known);
    if (slicer.isDue()) await slicer.next();
  }
  for (const tombstone of stored.tombstones) {
    if (store === "own") index.origins.continueAfter(tombstone.origin.n);
    if (tombstones.restore(tombstone, store === "own")) onTombstone(tombstone);
    if (slicer.isDue()) await slicer.next();
  }
}

/**
 * Removes the downloads of the former download folder that can no longer be found at their paths,
 * such as files that a mounted disk now hides. Otherwise, a followed folder would treat them as
 * deleted by the user. A file whose `stat` fails is removed from the index for the same reason.
 *
 * @param stored the records in the new download folder
 */
export async function forgetHiddenDownloads(
  { disk, clock }: Pick<ActorContext, "disk" | "clock">,
  index: FileIndex,
  stored: readonly KnownPath[],
): Promise<void> {
  const slicer = new TimeSlicer(clock);
  const storedPaths = new Set(stored.map(({ file }) => file.path));
  for (const indexed of [...index.values()]) {
    if (slicer.isDue()) await slicer.next();
    const { source, file: { path } } = indexed.entry;
    if (source === undefined || storedPaths.has(path)) continue;
    if (await disk.stat(path).catch(ignoreDiskError) === undefined) index.remove(indexed);
  }
}

/**
 * Reconciles two indexes after the download folder was replaced, such as by mounting a disk: the
 * index in memory, and the records `stored` in the new folder.
 *
 * If both list a path, the entry in memory is kept only if it describes the same download or
 * matches the file on disk. Returns the stored records that the caller must add to the index.
 */
export async function resolveConflicts(
  { disk, clock }: Pick<ActorContext, "disk" | "clock">,
  index: FileIndex,
  stored: readonly KnownPath[],
): Promise<KnownPath[]> {
  const slicer = new TimeSlicer(clock);
  const wanted: KnownPath[] = [];
  for (const known of stored) {
    if (slicer.isDue()) await slicer.next();
    const indexed = index.get(known.file.path);
    if (indexed !== undefined) {
      const { source, content } = indexed.entry;
      if (source !== undefined && source.fileId === known.source?.fileId) continue;
      if (content !== undefined && content.manifest.fileId === source?.fileId) {
        const stat = await disk.stat(known.file.path).catch(ignoreDiskError);
        if (stat?.size === content.file.size && stat.mtime === content.file.mtime) continue;
      }
      index.remove(indexed);
    }
    wanted.push(known);
  }
  return wanted;
}

/** @param keepsMissing returns whether to keep the record of a download that is missing */
export async function listStoreEntries(
  clock: Clock,
  { index, tombstones }: IndexState,
  store: StoreName,
  keepsMissing: (name: string) => boolean,
): Promise<StoreEntry[]> {
  const isOwn = store === "own";
  const entries: StoreEntry[] = isOwn
    ? [...index.directories.records.values(), ...index.orphans.values()]
    : [];
  const slicer = new TimeSlicer(clock);
  for (const indexed of index.values()) {
    const { state, content, source } = indexed.entry;
    const isWanted = source === undefined
      ? isOwn
      : !isOwn && (state !== "gone" || keepsMissing(source.name));
    if (isWanted && content !== undefined) entries.push(toStoredRecord(indexed));
    if (slicer.isDue()) await slicer.next();
  }
  return entries.concat(tombstones.all().filter((each) => tombstones.isOwn(each) === isOwn));
}
