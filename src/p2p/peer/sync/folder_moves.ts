// Renames a whole folder in one step if all of its entries move unchanged. That is much faster than
// moving each file through the trash.

import { DiskError } from "../../../actors/mod.ts";
import {
  checkParentFolders,
  hasReliableTimestamps,
  joinName,
  makeParentFolders,
  TimeSlicer,
} from "../../sharing/mod.ts";
import { syncFiles } from "../../sharing/download/write_ahead_log.ts";
import type { DownloadContext } from "../download/download_context.ts";
import { ignoreRefusal } from "../ignore_refusal.ts";
import type { NewFile } from "../index/file_index.ts";
import { matchesIndexEntry } from "../index/indexed_path.ts";
import type { Found } from "../protocol.ts";
import type { FolderChange } from "./local_changes.ts";
import { hasMetadataOf, type LocalCopy, provenanceOf } from "../download/local_copy.ts";

/** The number of entries that the index records without yielding the thread. */
const INDEX_BATCH_ENTRIES = 200;

/** An unchanged copy, with the index record for its new name. */
type Move = NewFile & { readonly copy: LocalCopy };

/**
 * Applies the `changes` that amount to renaming a folder, and skips all others. A folder with an
 * edited or unknown file is skipped too. Returns the moved entries. If there are any, `changes` is
 * outdated, and the caller must plan again.
 *
 * @throws the signal's reason
 */
export async function moveFolders(
  { ctx: { disk, clock }, sharedFiles, replicas }: DownloadContext,
  root: string,
  changes: readonly FolderChange[],
  signal: AbortSignal,
): Promise<Move[]> {
  if (!changes.some(({ type }) => type === "rename")) return [];
  const slicer = new TimeSlicer(clock);
  const { leaving, arriving, folders } = await findRenamedFolders(changes, slicer);

  /** Adds the entry `from` and its descendants to `moves`. Returns whether all move unchanged. */
  const collect = async (from: string, to: string, moves: Move[]): Promise<boolean> => {
    await slicer.yieldIfDue();
    signal.throwIfAborted();
    const [copy, version] = [leaving.get(from), arriving.get(to)];
    if (copy === undefined || version === undefined || !hasMetadataOf(version, copy)) return false;
    const path = joinName(root, from);
    const entry = sharedFiles.index.get(path)?.entry;
    if (entry?.state !== "known" || !hasReliableTimestamps(entry.content!)) return false;
    const { file, manifest } = entry.content!;
    if (manifest.fileId !== version.fileId || file.mounted === true) return false;
    if (!matchesIndexEntry(entry, await disk.stat(path))) return false;
    const source = { ...provenanceOf(version), rounded: copy.source.rounded };
    moves.push({ copy, file: { ...file, name: to, path: joinName(root, to) }, manifest, source });
    for (const { name } of file.kind === "folder" ? await disk.list(path) : []) {
      if (!await collect(`${from}/${name}`, `${to}/${name}`, moves)) return false;
    }
    return true;
  };

  /** Returns the entries of the folder `from` if it is ready to be renamed. */
  const prepare = async (from: string, to: string): Promise<Move[] | undefined> => {
    const moves: Move[] = [];
    await checkParentFolders(disk, root, from);
    if (!await collect(from, to, moves)) return undefined;
    const recent = moves.filter(({ file }) => !file.kind && replicas.mayBeUnsynced(file));
    await syncFiles(disk, root, recent.map(({ copy }) => copy.name));
    await makeParentFolders(disk, root, to);
    return await disk.stat(joinName(root, to)) === undefined ? moves : undefined;
  };

  const moved: Move[] = [];
  for (const [from, to] of folders) {
    const moves = await prepare(from, to).catch(ignoreRefusal);
    signal.throwIfAborted();
    if (moves === undefined) continue;
    try {
      await disk.rename(joinName(root, from), joinName(root, to));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // Try no further folder. On Windows, each one with an open file would take seconds to fail.
      break;
    }
    await replicas.syncFolders(root, [{ name: from }, { name: to }]);
    for (let at = 0; at < moves.length; at += INDEX_BATCH_ENTRIES) {
      const batch = moves.slice(at, at + INDEX_BATCH_ENTRIES);
      sharedFiles.addDownloads(batch);
      replicas.unindex(root, batch.map(({ copy }) => copy));
      moved.push(...batch);
      await slicer.yieldIfDue();
    }
  }
  return moved;
}

interface RenamedFolders {
  /** The copies that lose their name, and the versions that get a new file, by name. */
  readonly leaving: ReadonlyMap<string, LocalCopy>;
  readonly arriving: ReadonlyMap<string, Found>;
  /** The probable new name of each folder, by its current name. */
  readonly folders: ReadonlyMap<string, string>;
}

async function findRenamedFolders(
  changes: readonly FolderChange[],
  slicer: TimeSlicer,
): Promise<RenamedFolders> {
  const [leaving, arriving] = [new Map<string, LocalCopy>(), new Map<string, Found>()];
  // The planner pairs equal files in any order, so only a unique file shows where its folder went.
  const uniqueById = new Map<string, [from: string, to: string] | undefined>();
  for (const change of changes) {
    if (slicer.isDue()) await slicer.next();
    if (change.type === "fetch") arriving.set(change.version.name, change.version);
    if (change.type === "delete" && !change.hasSuccessor) {
      leaving.set(change.copy.name, change.copy);
    }
    if (change.type !== "rename") continue;
    const { copy, version, version: { name, fileId } } = change;
    leaving.set(copy.name, copy);
    arriving.set(name, version);
    uniqueById.set(fileId, uniqueById.has(fileId) ? undefined : [copy.name, name]);
  }
  const folders = new Map<string, string>();
  for (const names of uniqueById.values()) {
    if (slicer.isDue()) await slicer.next();
    if (names === undefined) continue;
    const [from, to] = [names[0].split("/"), names[1].split("/")];
    let topmost: [string, string] | undefined;
    while (from.pop() === to.pop() && leaving.has(from.join("/")) && arriving.has(to.join("/"))) {
      topmost = [from.join("/"), to.join("/")];
    }
    if (topmost !== undefined) folders.set(...topmost);
  }
  return { leaving, arriving, folders };
}
