// Checks whether downloaded files were modified or deleted.

import { type Disk, DiskError } from "../../../../actors/mod.ts";
import { ignoreDiskError } from "../../../../actors/disk.ts";
import {
  describeNonFile,
  type FileVersion,
  type NonFileEntry,
  type TimeSlicer,
  toFileVersion,
  whyUnreadable,
} from "../../../sharing/mod.ts";
import type { IndexedPath } from "../indexed_path.ts";
import { DOWNLOAD_FOLDER_NUMBER } from "../shared_folders.ts";
import { CHECK_BATCH_FILES, withoutUnchanged } from "./changed_files.ts";
import type { ScanContext, ScanRecorder } from "./scan_recorder.ts";
import { isInScope, listCandidates, type Scope, WHOLE_FOLDER } from "./scan_scope.ts";

/** The state of the scan that {@linkcode scanDownloads} is part of. */
interface RunningScan {
  readonly context: ScanContext;
  readonly recorder: ScanRecorder;
  readonly slicer: TimeSlicer;
  readonly signal: AbortSignal | undefined;
}

/**
 * Checks the downloaded files in `scope` for changes, and ignores all other files in the download
 * folder. A full scan recreates the download folder if it was deleted.
 */
export async function scanDownloads(scan: RunningScan, scope: Scope): Promise<void> {
  const { context: { ctx: { disk }, folders, index }, recorder: { scanTime }, slicer } = scan;
  if (scope === WHOLE_FOLDER) await folders.downloads.ensureRoot(disk).catch(ignoreDiskError);
  if (!index.mayHaveNamesIn(DOWNLOAD_FOLDER_NUMBER)) return;
  const batch: IndexedPath[] = [];
  for (const indexed of listCandidates(index, folders, DOWNLOAD_FOLDER_NUMBER, scope)) {
    if (slicer.isDue()) await slicer.next();
    const name = indexed.names[DOWNLOAD_FOLDER_NUMBER];
    if (name === undefined || indexed.seenAt.includes(scanTime) || !isInScope(name, scope)) {
      continue;
    }
    if (batch.push(indexed) === CHECK_BATCH_FILES) await checkDownloads(scan, batch.splice(0));
  }
  await checkDownloads(scan, batch);
}

async function checkDownloads(
  { context: { ctx: { disk }, index, queue }, recorder, slicer, signal }: RunningScan,
  batch: readonly IndexedPath[],
): Promise<void> {
  signal?.throwIfAborted();
  // Most files are unchanged, because the watcher also reports each file that this peer saves.
  for (const indexed of await withoutUnchanged(disk, batch, slicer)) {
    if (slicer.isDue()) await slicer.next();
    signal?.throwIfAborted();
    const name = indexed.names[DOWNLOAD_FOLDER_NUMBER];
    if (name === undefined) continue;
    const { path } = indexed.entry.file;
    const found = await describePath(disk, name, path);
    if (indexed.savedAt > recorder.scanTime || index.get(path) !== indexed) continue;
    if (found === undefined) {
      queue.drop(path);
      index.apply(indexed, { kind: "missing" });
      if (indexed.entry.source === undefined) {
        index.setName(indexed, DOWNLOAD_FOLDER_NUMBER, undefined);
      }
    } else if ("file" in found) recorder.recordNonFile(DOWNLOAD_FOLDER_NUMBER, found);
    else recorder.recordFile(DOWNLOAD_FOLDER_NUMBER, found);
  }
}

/** Returns `undefined` if `path` does not exist. A disk error yields an entry with the reason. */
async function describePath(
  disk: Disk,
  name: string,
  path: string,
): Promise<FileVersion | NonFileEntry | undefined> {
  try {
    const stat = await disk.stat(path);
    if (stat === undefined) return undefined;
    return stat.kind === "file"
      ? toFileVersion(name, path, stat)
      : await describeNonFile(disk, name, path, stat);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return { file: { name, path, size: 0, mtime: 0, inode: "" }, why: whyUnreadable(error) };
  }
}
