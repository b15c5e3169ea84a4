// The index's record of one path, and its comparison with the disk and the stored index.

import type { FileStat } from "../../../actors/mod.ts";
import {
  absentEntry,
  type HashedContent,
  hasReliableTimestamps,
  type IndexEntry,
  isSameVersion,
  type KnownPath,
  wouldDetectWrites,
} from "../../sharing/mod.ts";
import { DOWNLOAD_FOLDER_NUMBER } from "./shared_folders.ts";

/** The index's record of one absolute path: its entry, and its name in each shared folder. */
export interface IndexedPath {
  entry: IndexEntry;
  /**
   * The path's name relative to each top-level folder that contains it, indexed by that folder's
   * numeric ID. The entry for the download folder is set only if troupe downloaded the file.
   */
  readonly names: (string | undefined)[];
  /** The `FileIndex.nextTime()` of the last scan that found the path, by top-level folder. */
  readonly seenAt: number[];
  /**
   * The logical time at which a download saved the file. A scan that started earlier may have seen
   * the previous file, so its result is ignored.
   */
  savedAt: number;
  /** Whether the path is or was a folder, so that the index may have entries below it. */
  wasFolder: boolean;
  /**
   * The names that shared folders have published for the path and have not deleted, even if a
   * folder is no longer shared. Each maps to its suffixed form if a namesake took precedence.
   * Default: the name in `entry`, or no name for a download.
   */
  published?: ReadonlyMap<string, string | null> | undefined;
}

/** Returns a record that belongs to no folder yet. */
export function toUnnamedPath(entry: IndexEntry): IndexedPath {
  return { entry, names: [], seenAt: [], savedAt: 0, wasFolder: entry.file.kind === "folder" };
}

/** The path counts as absent until a scan finds it. */
export function fromStoredRecord(
  { file, manifest, damaged, n = 0, source, published }: KnownPath,
): IndexedPath {
  const indexed = toUnnamedPath(
    absentEntry(file, { file, manifest, n, readAt: Infinity, damaged }, source),
  );
  if (published !== undefined) indexed.published = new Map(published);
  return indexed;
}

/** The path must have been hashed, so that `entry.content` is set. */
export function toStoredRecord(
  { entry: { content, source }, names, published }: IndexedPath,
): KnownPath {
  const { file, manifest, n, damaged } = content!;
  const name = source === undefined ? file.name : names[DOWNLOAD_FOLDER_NUMBER] ?? file.name;
  // If the timestamps are too recent to be reliable, store an empty inode. It matches no file,
  // which forces a rehash after a restart.
  const inode = isTrusted(content!) ? file.inode : "";
  const isExact = name === file.name && inode === file.inode;
  return {
    file: isExact ? file : { ...file, name, inode },
    manifest,
    n,
    damaged,
    source,
    published: published && [...published],
  };
}

/**
 * Returns whether a file's recorded hashes can be reused without reading the file again. A regular
 * file qualifies only if its timestamps would reveal any later write. Folders and symlinks always
 * qualify.
 */
function isTrusted(content: HashedContent): boolean {
  return content.file.kind !== undefined || hasReliableTimestamps(content);
}

/** If so, the change needs no write. */
export function isSameStoredRecord(before: IndexEntry, after: IndexEntry): boolean {
  const a = before.content;
  const b = after.content;
  if (before.source !== after.source) return false;
  if (a === b || a === undefined || b === undefined) return a === b;
  return a.n === b.n && a.damaged === b.damaged && isSameVersion(a.file, b.file) &&
    a.file.mounted === b.file.mounted && isTrusted(a) === isTrusted(b) &&
    a.file.device === b.file.device && a.file.born === b.file.born;
}

/** Returns whether a rescan would find no change. `currentStat` is unset for a missing path. */
export function matchesIndexEntry(
  { state, file, content }: IndexEntry,
  currentStat: FileStat | undefined,
): boolean {
  if (currentStat === undefined) {
    return state === "gone" || state === "refused" && content !== undefined && file.inode !== "";
  }
  if (state === "gone" || currentStat.inode !== file.inode || currentStat.mode !== file.mode) {
    return false;
  }
  if (currentStat.kind === "directory") {
    return state === "known" && currentStat.device === file.device;
  }
  if (currentStat.kind !== "file") return currentStat.mtime === file.mtime;
  if (state === "refused" && content?.damaged === undefined) return false;
  return isSameVersion(file, currentStat) && (state !== "known" || wouldDetectWrites(content!));
}
