// The changes that a simulated file system has not synced yet, and their effects.

import type { EntryKind } from "../../mod.ts";
import type { FileContents } from "./file_contents.ts";

/**
 * The name of the thread that made a change in a shared folder. It is `undefined` for a private
 * disk and for test code, whose changes any crash of the disk can lose.
 */
export type Writer = string | undefined;

/** A write or truncation that has not been synced yet. */
export type UnsyncedChange = { readonly at: number; readonly bytes: Uint8Array } | {
  readonly size: number;
};

/** A file, folder or symlink, independent of the paths that refer to it. */
export interface Inode {
  readonly kind: EntryKind;
  readonly number: string;
  mtime: number;
  ctime: number;
  executable: boolean;
  /** The permission bits, or `undefined` if they were never set. */
  mode: number | undefined;
  /** The mounted device that holds the inode, or `undefined` for the root disk. */
  readonly device: string | undefined;
  /** The current contents. For a symlink, the target path. */
  contents: FileContents;
  /** The synced contents, which always survive a crash. */
  durable: FileContents;
  unsynced: UnsyncedChange[];
  /** The thread that made the unsynced changes. */
  writer: Writer;
}

/** The creation, removal or rename of a directory entry that has not been synced yet. */
export interface JournalEntry {
  readonly writer: Writer;
  readonly removed: string | undefined;
  readonly added: { readonly path: string; readonly inode: Inode } | undefined;
}

/** Returns whether both are known threads, and differ. */
export function areDifferentThreads(first: Writer, second: Writer): boolean {
  return first !== undefined && second !== undefined && first !== second;
}

/** Returns whether `entry` changes `path`, a folder above it, or anything below it. */
export function concernsPath({ removed, added }: JournalEntry, path: string): boolean {
  return [removed, added?.path].some((changed) =>
    changed !== undefined && (isWithin(changed, path) || isWithin(path, changed))
  );
}

/** Returns whether `path` is `folder` or lies below it. */
export function isWithin(path: string, folder: string): boolean {
  return path === folder || path.startsWith(folder === "/" ? folder : `${folder}/`);
}

/** Returns nothing, all of `change` or its first bytes, given random numbers from 0 to 1. */
export function survivingPart(
  change: UnsyncedChange,
  outcomeRandom: number,
  lengthRandom: number,
): UnsyncedChange | undefined {
  if (outcomeRandom < 0.4) return undefined;
  if (outcomeRandom < 0.8 || "size" in change) return change;
  return {
    at: change.at,
    bytes: change.bytes.subarray(0, Math.floor(lengthRandom * change.bytes.length)),
  };
}

export function applyChange(contents: FileContents, change: UnsyncedChange): void {
  if ("size" in change) contents.resize(change.size);
  else contents.write(change.bytes, change.at);
}

/** A renamed folder takes its contents with it. */
export function applyJournalEntry(
  names: Map<string, Inode>,
  { removed, added }: JournalEntry,
): void {
  if (removed !== undefined) names.delete(removed);
  if (added === undefined) return;
  names.set(added.path, added.inode);
  if (removed === undefined || added.inode.kind !== "directory") return;
  for (const [path, inode] of [...names]) {
    if (!path.startsWith(`${removed}/`)) continue;
    names.delete(path);
    names.set(`${added.path}${path.slice(removed.length)}`, inode);
  }
}
