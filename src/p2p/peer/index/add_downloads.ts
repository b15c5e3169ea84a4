// Enters downloaded and repaired files into the file index.

import type { FileIndex, NewFile } from "./file_index.ts";
import type { ScanQueue } from "./scan/scan_queue.ts";
import { DOWNLOAD_FOLDER_NUMBER, type SharedFolders } from "./shared_folders.ts";

interface DownloadIndexContext {
  readonly index: FileIndex;
  readonly folders: SharedFolders;
  readonly scans: Pick<ScanQueue, "cancelHashing">;
  /** Called with a path that must be scanned. */
  readonly onStale: (path: string) => void;
}

/** A repaired file has no `source`, and the index keeps its record of where the file came from. */
export function addDownloads(context: DownloadIndexContext, files: readonly NewFile[]): void {
  const { index, folders } = context;
  const plain: NewFile[] = [];
  for (const each of files) {
    const { file, manifest, source } = each;
    const isPlain = source?.name === file.name && source.fileId === manifest.fileId &&
      file.kind === undefined && folders.isOnlyDownload(file);
    if (isPlain) plain.push(each);
    else updatePath(context, each);
  }
  if (plain.length === 0) return;
  const skipped = index.addFiles(DOWNLOAD_FOLDER_NUMBER, plain, Infinity, index.nextTime());
  for (const each of skipped) updatePath(context, each);
}

/**
 * The slow path for adding one downloaded or repaired file to the index. It handles a path or name
 * that is already indexed, a file saved as `name (2)`, and a file inside a shared folder.
 */
function updatePath(
  { index, folders, scans, onStale }: DownloadIndexContext,
  { file, manifest, source: given }: NewFile,
): void {
  scans.cancelHashing(file.path);
  const indexed = index.getOrCreate(file);
  const names = folders.namesOf(file.path);
  const isInShare = names.some((name, folder) =>
    name !== undefined && folder !== DOWNLOAD_FOLDER_NUMBER
  );
  const { fileId } = manifest;
  const previous = indexed.entry.source;
  const { formerSuppliers } = previous ?? {};
  const source = (given && formerSuppliers ? { ...given, formerSuppliers } : given) ??
    (isInShare || previous?.fileId === fileId ? previous : { name: file.name, fileId });
  const name = source === undefined ? undefined : names[DOWNLOAD_FOLDER_NUMBER];
  indexed.savedAt = index.nextTime();
  // If a download creates a file inside a shared folder, request a scan. The file is shared from
  // that folder only after the scan has checked the ignore rules.
  const needsScan = indexed.entry.state === "gone" && isInShare;
  if (name !== undefined) index.setName(indexed, DOWNLOAD_FOLDER_NUMBER, name, false);
  if (indexed.names.every((name) => name === undefined)) index.remove(indexed);
  else index.apply(indexed, { kind: "saved", file, manifest, source }, false);
  if (needsScan) onStale(file.path);
}
