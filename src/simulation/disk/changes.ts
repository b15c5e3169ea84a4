// The changes that a simulated file system has not synced yet, and their effects.

import type { EntryKind } from "../../actors/mod.ts";
import type { FileContents } from "./file_contents.ts";

/** A write or truncation that has not been synced yet. */
export type UnsyncedChange =
  & Authored
  & ({ readonly at: number; readonly bytes: Uint8Array } | { readonly size: number });

interface Authored {
  /** In a shared folder, the name of the thread that made the change, until that thread crashes. */
  by?: string | undefined;
}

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
  /** In a shared folder, how many of the unsynced changes each thread has made or seen. */
  seen: Map<string, number> | undefined;
}

/** The creation, removal or rename of a directory entry that has not been synced yet. */
export interface JournalEntry extends Authored {
  /** Counts the entries of one file system, starting at 1. */
  readonly serial: number;
  readonly removed: string | undefined;
  readonly added: { readonly path: string; readonly inode: Inode } | undefined;
}

export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/"))) || "/";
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
