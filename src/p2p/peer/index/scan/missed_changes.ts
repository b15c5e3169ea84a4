// Finds the changes that the file system watcher missed. The watcher can drop events and never
// reports mounts.

import type { ActorContext, FileStat } from "../../../../actors/mod.ts";
import { ignoreDiskError } from "../../../../actors/disk.ts";
import {
  FolderListing,
  pathBelow,
  PRIVATE_FOLDER,
  splitPath,
  TimeSlicer,
} from "../../../sharing/mod.ts";
import type { FileIndex } from "../file_index.ts";
import { type IndexedPath, matchesIndexEntry } from "../indexed_path.ts";
import { identityOf } from "../disk_identity.ts";
import { DOWNLOAD_FOLDER_NUMBER, type SharedFolders } from "../shared_folders.ts";
import { CHECK_BATCH_FILES, withoutUnchanged } from "./changed_files.ts";

/**
 * The coarsest timestamp resolution. Within this time, a folder can change again without a new
 * modification time.
 */
const MTIME_RESOLUTION_MS = 2_000;

interface FolderSnapshot {
  readonly identity: string | undefined;
  /** `undefined` if the modification time was too recent to be reliable. */
  readonly mtime: number | undefined;
}

/**
 * Finds changes that the file system watcher missed. Compares every index entry with its metadata
 * on disk, and lists only the folders whose modification time has changed.
 */
export class MissedChangeDetector {
  readonly #ctx: ActorContext;
  readonly #folders: SharedFolders;
  readonly #index: FileIndex;
  /** The state of each folder at the last check, by path. */
  #listed = new Map<string, FolderSnapshot>();

  constructor(ctx: ActorContext, folders: SharedFolders, index: FileIndex) {
    this.#ctx = ctx;
    this.#folders = folders;
    this.#index = index;
  }

  /**
   * Calls `onChange` with each path whose state on disk differs from the index. Returns whether a
   * folder may have been replaced, in which case the watchers must be restarted.
   */
  async detect(onChange: (path: string) => void): Promise<boolean> {
    const { disk, clock, signal } = this.#ctx;
    const folders = this.#folders;
    const listed = new Map<string, FolderSnapshot>();
    const slicer = new TimeSlicer(clock);
    const listings = new Map<string, FolderListing>();
    const unchanged: string[] = [];
    let unwatched = false;
    const checkFolder = async (path: string, stat: FileStat | undefined): Promise<void> => {
      const before = this.#listed.get(path);
      const isRecent = stat === undefined ||
        Math.abs(clock.wall() - stat.mtime) < MTIME_RESOLUTION_MS;
      const now = { identity: stat && identityOf(stat), mtime: isRecent ? undefined : stat.mtime };
      listed.set(path, now);
      if (before !== undefined && before.identity !== now.identity) {
        unwatched = true;
        return onChange(path);
      }
      if (stat === undefined || now.mtime !== undefined && now.mtime === before?.mtime) return;
      const entries = await disk.list(path).catch(ignoreDiskError) ?? [];
      listings.set(path, new FolderListing(entries));
      for (const { name } of entries) {
        const below = pathBelow(path, name);
        const state = this.#index.get(below)?.entry.state;
        if (name !== PRIVATE_FOLDER && (state ?? "gone") === "gone") onChange(below);
        if (slicer.isDue()) await slicer.next();
      }
    };
    for (const folder of folders.numbers) {
      if (folder === DOWNLOAD_FOLDER_NUMBER || folders.only(folder) !== undefined) continue;
      const real = await disk.realPath(folders.path(folder)).catch(ignoreDiskError);
      const stat = real === undefined ? undefined : await disk.stat(real).catch(ignoreDiskError);
      const isReplaced = (stat && identityOf(stat)) !== folders.states.availableIdentity(folder);
      if (isReplaced) onChange(folders.root(folder));
      unwatched ||= isReplaced &&
        (folders.states.availableIdentity(folder) !== undefined ||
          !this.#listed.has(folders.root(folder)));
      await checkFolder(folders.root(folder), stat);
    }
    const checkPaths = async (batch: readonly IndexedPath[]): Promise<void> => {
      const changed = new Set<IndexedPath>();
      for (const indexed of await withoutUnchanged(disk, batch, slicer)) {
        if (signal.aborted) return;
        const { path, kind } = indexed.entry.file;
        const stat = await disk.stat(path).catch(ignoreDiskError);
        const isShared = isExplicitlyShared(indexed);
        const isSame = matchesIndexEntry(indexed.entry, stat);
        if (!isSame) {
          onChange(path);
          unwatched ||= isShared && stat?.kind === "directory" && indexed.entry.state === "known";
        }
        if (!isSame || stat === undefined) changed.add(indexed);
        if (isShared && kind === "folder") await checkFolder(path, stat);
        if (slicer.isDue()) await slicer.next();
      }
      for (const indexed of batch) {
        if (!changed.has(indexed) && isExplicitlyShared(indexed)) {
          unchanged.push(indexed.entry.file.path);
        }
      }
    };
    const batch: IndexedPath[] = [];
    for (const indexed of this.#index.values()) {
      if (signal.aborted) break;
      if (batch.push(indexed) < CHECK_BATCH_FILES) continue;
      await checkPaths(batch.splice(0));
      if (slicer.isDue()) await slicer.next();
    }
    await checkPaths(batch);
    // After a rename that changes only case, a case-insensitive disk still finds the old name.
    for (const path of disk.ignoresCase === undefined || listings.size === 0 ? [] : unchanged) {
      const { folder, name } = splitPath(path);
      if (listings.get(folder)?.isMisspelled(name) === true) onChange(path);
      if (slicer.isDue()) await slicer.next();
    }
    this.#listed = listed;
    return unwatched;
  }
}

/** Returns `false` for a path that is only in the download folder. */
function isExplicitlyShared({ names }: IndexedPath): boolean {
  return names.some((name, folder) => name !== undefined && folder !== DOWNLOAD_FOLDER_NUMBER);
}
