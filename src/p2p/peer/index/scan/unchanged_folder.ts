// Compares one folder with the index, without waiting for a scan of other folders.

import { DiskError } from "../../../../actors/mod.ts";
import {
  IgnoreRules,
  isSameVersion,
  pathBelow,
  PRIVATE_FOLDER,
  TimeSlicer,
  UnreadableRulesError,
  whyUnstorable,
} from "../../../sharing/mod.ts";
import { type IndexedPath, matchesIndexEntry } from "../indexed_path.ts";
import { nameBelow } from "../share_paths.ts";
import { DOWNLOAD_FOLDER_NUMBER } from "../shared_folders.ts";
import { CHECK_BATCH_FILES, withoutUnchanged } from "./changed_files.ts";
import type { ScanContext } from "./scan_recorder.ts";

/**
 * Returns whether the names and metadata at and below the subfolder `folder` match the index, in
 * every share. Returns `false` if a part is unreadable, or if `signal` is aborted.
 */
export async function isFolderUnchanged(
  context: ScanContext,
  folder: string,
  signal: AbortSignal,
): Promise<boolean> {
  const { folders } = context;
  try {
    for (const share of folders.numbers) {
      if (share === DOWNLOAD_FOLDER_NUMBER || folders.only(share) !== undefined) continue;
      if (!await isUnchangedInShare(context, share, folder, signal)) return false;
    }
    return true;
  } catch (error) {
    if (error instanceof DiskError || error instanceof UnreadableRulesError) return false;
    throw error;
  }
}

async function isUnchangedInShare(
  { ctx: { clock, disk }, folders, ignore, index }: ScanContext,
  share: number,
  folder: string,
  signal: AbortSignal,
): Promise<boolean> {
  const root = folders.pathIn(share, folder);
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
  const rules = new IgnoreRules(disk, ignore, undefined, folders.dividedParentOf(share));
  const hasSameEntries = async (parentPath: string): Promise<boolean> => {
    const parent = nameBelow(folders.root(share), parentPath)!;
    const entries = await disk.list(parentPath);
    const names = entries.map(({ name }) => name);
    const isIgnored = await rules.forFolder(folders.root(share), parent, names);
    return entries.every(({ name, kind }) => {
      const path = pathBelow(parentPath, name);
      if (name === PRIVATE_FOLDER || folders.excludes(share, path)) return true;
      const isShared = !isIgnored?.(`${parent}/${name}${kind === "directory" ? "/" : ""}`);
      return isShared === isIndexed(path);
    });
  };
  const hasInvalidName = (path: string): boolean =>
    whyUnstorable(folders.root(share), nameBelow(folders.root(share), path)!) !== undefined;
  const isUnchanged = async ({ entry }: IndexedPath): Promise<boolean> => {
    const { path, kind } = entry.file;
    const stat = await disk.stat(path);
    if (stat === undefined) return false;
    if (entry.state === "refused") return hasInvalidName(path) || matchesIndexEntry(entry, stat);
    if (entry.state !== "known") return false;
    // A file that was hashed just after a write is due for another look, but has not changed.
    if (kind === undefined) return isSameVersion(entry.file, stat);
    if (!matchesIndexEntry(entry, stat)) return false;
    return kind !== "folder" || await hasSameEntries(path);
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
