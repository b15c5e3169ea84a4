// Changes the files in the download folder without ever losing a user's edit.

import { type ActorContext, DiskError, type FileStat } from "../../../actors/mod.ts";
import { ignoreDiskError } from "../../../actors/disk.ts";
import {
  buildManifest,
  checkParentFolders,
  describeNonFile,
  ExistsError,
  FileChangedError,
  type FileVersion,
  folderOf,
  hasReliableTimestamps,
  type HeldFile,
  isSameVersion,
  isSmallFile,
  joinName,
  type LocalChunkSource,
  makeParentFolders,
  type Manifest,
  moveToNumberedName,
  PRIVATE_FOLDER,
  type Provenance,
  syncFile,
  TimeSlicer,
  toFileVersion,
  Trash,
  wasModified,
} from "../../sharing/mod.ts";
import type { Emit } from "./download_context.ts";
import type { Found } from "../protocol.ts";
import type { SharedFiles } from "../index/shared_files.ts";
import { DOWNLOAD_FOLDER_NUMBER } from "../index/shared_folders.ts";
import type { ResolvedVersion } from "./resolve_version.ts";
import {
  findPredecessor,
  findRounding,
  type LocalCopy,
  localModeOf,
  provenanceOf,
  toLocalCopy,
} from "./local_copy.ts";
import { TrashedContents } from "./trashed_contents.ts";
import { ignoreRefusal } from "../ignore_refusal.ts";

const CONCURRENT_FOLDER_SYNCS = 16;

/** How long after its download a small file may be durable only in the write-ahead log. */
const UNSYNCED_WINDOW_MS = 60_000;

/**
 * The result of {@linkcode ReplicaStore.discard}. `trashed` is a file that moved to
 * `.troupe/deleted`. `removed` is a folder, a symlink, or a copy that was already missing.
 */
type Discarded = "trashed" | "removed" | "modified" | "not-empty";

interface Replaced {
  /** The name of the replaced file, which may be a numbered name. */
  readonly name: string;
  readonly path: string;
  /** The path of the old version. */
  readonly backup: string;
}

/**
 * Creates, replaces and deletes the files in a peer's download folder. No method changes a file
 * that the user has edited, and none follows a symlink. In every method, `root` is the real path of
 * the download folder.
 */
export class ReplicaStore {
  readonly trash: Trash;
  readonly #ctx: ActorContext;
  readonly #sharedFiles: SharedFiles;
  readonly #emit: Emit;
  readonly #trashed = new TrashedContents();
  #staged = 0;

  constructor(ctx: ActorContext, sharedFiles: SharedFiles, emit: Emit) {
    this.#ctx = ctx;
    this.#sharedFiles = sharedFiles;
    this.#emit = emit;
    this.trash = new Trash(
      ctx,
      (purge) => emit("files.purged", { ...purge }),
      (path) => this.#trashed.forget(path),
    );
  }

  /** Includes numbered copies such as `a (2).txt`, and copies that were deleted from disk. */
  copiesOf(name: string): LocalCopy[] {
    return this.#sharedFiles.index.findDownloads(name)
      .map(({ names, entry }) => toLocalCopy(names[DOWNLOAD_FOLDER_NUMBER] ?? name, entry));
  }

  /** Returns the local files that may have chunks of `version`. */
  sourcesOf({ name, fileId }: Found): LocalChunkSource[] {
    const { holder, index } = this.#sharedFiles;
    const all = [
      holder.find(fileId),
      this.#trashed.peek(fileId),
      ...index.findDownloads(name).map(({ entry }) => entry.content),
      holder.named(name),
    ];
    const byPath = new Map(
      all.flatMap((each) => each === undefined ? [] : [[each.file.path, each.manifest] as const]),
    );
    return [...byPath].map(([path, manifest]) => ({ path, manifest }));
  }

  // ------------------------------------------------------------ deleting and replacing

  /**
   * Removes a downloaded file from the download folder, unless the user has edited it. Call
   * {@linkcode syncIfRecent} first. Afterwards, call {@linkcode forget} to update the index, unless
   * the result is `modified` or `not-empty`.
   *
   * @throws DiskError, ExistsError
   */
  async discard(root: string, { name, source }: LocalCopy): Promise<Discarded> {
    const { disk } = this.#ctx;
    const path = joinName(root, name);
    if (await disk.stat(path) === undefined) return "removed";
    const held = await this.#verify(root, name, source.fileId);
    if (held === undefined) return "modified";
    if (held.file.kind === "folder") {
      if ((await disk.list(path)).length > 0) return "not-empty";
      await disk.removeDirectory?.(path);
    } else if (held.file.kind === "link") await disk.remove(path);
    if (held.file.kind !== undefined) return "removed";
    const move = (to: string): Promise<boolean> => this.#moveIfUnmodified(held.file, to);
    const backup = await this.trash.keep(root, name, held.file.size, move);
    if (backup !== undefined) {
      if (await this.#acceptBackup(held, backup)) return "trashed";
      await disk.renameNew(backup, path).catch(() => this.#rescueEdit(root, backup, name));
    }
    await this.#rescan(path);
    return "modified";
  }

  /** Makes the removal of `copies` durable, and then removes them from the index. */
  async forget(root: string, copies: readonly LocalCopy[]): Promise<void> {
    await this.syncFolders(root, copies);
    this.unindex(root, copies);
  }

  /** Like {@linkcode forget}, for copies whose removal is already durable. */
  unindex(root: string, copies: readonly LocalCopy[]): void {
    const { folders, index } = this.#sharedFiles;
    for (const { name, source } of copies) {
      const indexed = index.get(joinName(root, name));
      if (indexed?.entry.source?.fileId !== source.fileId) continue;
      // If the user shares a part of the download folder, its followers need a tombstone.
      for (const folder of folders.numbers) {
        if (folder !== DOWNLOAD_FOLDER_NUMBER) index.delete(indexed, folder);
      }
      index.remove(indexed);
    }
  }

  /** The index keeps its record of which version was downloaded. */
  markMissing(root: string, { name }: LocalCopy): void {
    const { index } = this.#sharedFiles;
    const indexed = index.get(joinName(root, name));
    if (indexed !== undefined) index.apply(indexed, { kind: "missing" }, false);
  }

  /**
   * Cleans up the index after files were removed on a case-insensitive disk, and returns the names
   * of the dropped entries.
   *
   * On such a disk, the index entries `x` and `X` refer to one file, so removing `x` also removes
   * `X`. This method drops the entry for `X`, so that the sync does not assume that the user
   * deleted it.
   */
  async forgetCaseTwins(root: string, removed: readonly LocalCopy[]): Promise<string[]> {
    const { disk, clock } = this.#ctx;
    const { index } = this.#sharedFiles;
    if (removed.length === 0 || await disk.ignoresCase?.(root).catch(ignoreDiskError) !== true) {
      return [];
    }
    const folded = new Set(removed.map(({ name }) => name.toLowerCase()));
    const slicer = new TimeSlicer(clock);
    const twins: string[] = [];
    for (const indexed of index.values()) {
      if (slicer.isDue()) await slicer.next();
      const { source, file } = indexed.entry;
      if (
        source === undefined ||
        !folded.has(indexed.names[DOWNLOAD_FOLDER_NUMBER]?.toLowerCase() ?? "")
      ) continue;
      if (await disk.stat(file.path).catch(() => true) !== undefined) continue;
      index.remove(indexed);
      twins.push(source.name);
    }
    return twins;
  }

  /** Returns a unique path at which to write a version before {@linkcode replace} installs it. */
  nextStagingPath(root: string): string {
    return `${root}/${PRIVATE_FOLDER}/${this.#staged++}.new`;
  }

  /** Returns the copy that a download of `version` would replace. */
  findReplaceable(version: ResolvedVersion): LocalCopy | undefined {
    const copy = findPredecessor(version, this.copiesOf(version.name));
    return copy?.source.fileId === version.fileId || copy?.state === "edited" ? undefined : copy;
  }

  /**
   * Atomically replaces the earlier download of a file with its new `version`, which is at the
   * temporary path `staged`. The caller must sync the folder and then call {@linkcode register}.
   * Returns undefined, and leaves `staged` in place, if there is no unmodified file to replace.
   *
   * @throws DiskError, ExistsError
   */
  async replace(
    root: string,
    version: ResolvedVersion,
    staged: string,
  ): Promise<Replaced | undefined> {
    const { disk } = this.#ctx;
    const copy = this.findReplaceable(version);
    if (copy === undefined) return undefined;
    await this.syncIfRecent(root, copy);
    if (copy.kind !== undefined || disk.replace === undefined) {
      const result = await this.discard(root, copy);
      if (result === "trashed" || result === "removed") await this.forget(root, [copy]);
      return undefined;
    }
    const { name } = copy;
    const written = await disk.stat(staged);
    const held = await this.#verify(root, name, copy.source.fileId);
    if (held === undefined || written === undefined) return undefined;
    const { path, size } = held.file;
    const swap = (to: string): Promise<boolean> => disk.replace!(staged, path, to, held.file);
    const backup = await this.trash.keep(root, name, size, swap);
    if (backup !== undefined) {
      if (await this.#acceptBackup(held, backup)) return { name, path, backup };
      // A program edited the old file while it was being replaced, so put the old file back. If
      // that fails, for example because the new file was edited too, keep both: the old file gets a
      // name such as `name (2)`.
      if (!await disk.replace(backup, path, staged, written).catch(ignoreDiskError)) {
        return { name, path, backup: await this.#rescueEdit(root, backup, name) };
      }
    }
    await this.#rescan(path);
    return undefined;
  }

  /**
   * Returns whether a regular file must be synced before it is moved, because the write-ahead log
   * cannot restore a moved file after a power failure.
   */
  mayBeUnsynced({ size, ctime = Infinity }: Pick<FileStat, "size" | "ctime">): boolean {
    return isSmallFile(size) && this.#ctx.clock.wall() - ctime <= UNSYNCED_WINDOW_MS;
  }

  /** Makes a copy durable before it is moved. Ignores disk errors. */
  async syncIfRecent(root: string, { name }: LocalCopy): Promise<void> {
    const { disk } = this.#ctx;
    const path = joinName(root, name);
    const stat = await disk.stat(path).catch(ignoreDiskError);
    if (stat?.kind !== "file" || !this.mayBeUnsynced(stat)) return;
    await checkParentFolders(disk, root, name).then(() => syncFile(disk, path)).catch(
      ignoreRefusal,
    );
  }

  /**
   * Moves `file` to the trash path `to`. Returns `false` if the file's metadata has changed.
   *
   * @throws DiskError with the code `EEXIST` if `to` is taken
   */
  async #moveIfUnmodified(file: FileVersion, to: string): Promise<boolean> {
    const { disk } = this.#ctx;
    if (await disk.stat(to) !== undefined) throw new DiskError("EEXIST", "rename", to);
    const stat = await disk.stat(file.path);
    if (stat === undefined || wasModified(file, toFileVersion(file.name, file.path, stat))) {
      return false;
    }
    // Use a plain atomic rename. `renameNew()` links and then unlinks, so it would delete a file
    // that an editor saves between the two steps. A plain rename moves that file to the trash,
    // where the caller detects the edit.
    await disk.rename(file.path, to);
    return true;
  }

  /**
   * Returns whether `backup`, a file that was just moved to the trash, still has the content that
   * was verified before the move. Never rejects: if the check fails, the file may contain an edit,
   * so the result is `false`.
   */
  async #acceptBackup({ file, manifest }: HeldFile, backup: string): Promise<boolean> {
    try {
      const stat = await this.#ctx.disk.stat(backup);
      if (stat === undefined) return true;
      const moved = toFileVersion(file.name, backup, stat);
      if (wasModified(file, moved) && (await this.#hash(moved))?.fileId !== manifest.fileId) {
        return false;
      }
      this.#trashed.push({ file: moved, manifest });
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Recovers a file that the user edited while it was being moved to the trash. Moves it to a name
   * such as `name (2)`, and reports that name. If the move fails, reports the file's location in
   * the trash. Returns the file's final path.
   */
  async #rescueEdit(root: string, backup: string, name: string): Promise<string> {
    try {
      const as = await moveToNumberedName(this.#ctx.disk, root, backup, name);
      this.#emit("file.beside", { name, as });
      return joinName(root, as);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#emit("file.stranded", { name, path: backup, why: error.message });
      return backup;
    }
  }

  // ------------------------------------------------------------ creating

  /** Returns whether {@linkcode restore} may find a file with this content. */
  hasTrashed(fileId: string): boolean {
    return this.#trashed.peek(fileId) !== undefined;
  }

  /**
   * Restores a file from the trash instead of downloading `version`. This requires a trashed file
   * with the same content, and the name of `version` must be free. The caller must sync the folder
   * and then call {@linkcode register}.
   */
  async restore(root: string, version: Found): Promise<HeldFile | undefined> {
    const { disk } = this.#ctx;
    const { name, fileId } = version;
    const path = joinName(root, name);
    await makeParentFolders(disk, root, name);
    if (await disk.stat(path) !== undefined) return undefined;
    const trashed = this.#trashed.pop(fileId);
    if (trashed === undefined) return undefined;
    const from = trashed.file.path;
    const before = await disk.stat(from);
    if (before === undefined || wasModified(trashed.file, toFileVersion(name, from, before))) {
      return undefined;
    }
    await this.#writeMetadata(version, toFileVersion(name, from, before));
    const stat = await disk.stat(from) ?? before;
    await disk.renameNew(from, path).catch((error: unknown) => {
      this.#trashed.push({ ...trashed, file: toFileVersion(name, from, stat) });
      throw error;
    });
    await this.trash.prune(root, from);
    return { file: toFileVersion(name, path, stat), manifest: trashed.manifest };
  }

  /**
   * Creates a folder or symlink, and returns `false` if it already existed. The caller must sync
   * the parent folder and then call {@linkcode adopt}.
   *
   * @throws ExistsError if something else has the name; DiskError
   */
  async create(root: string, version: Found): Promise<boolean> {
    const { disk } = this.#ctx;
    const { name, kind, text = "" } = version;
    const path = joinName(root, name);
    await makeParentFolders(disk, root, name);
    const existing = await this.#describe(name, path, await disk.stat(path));
    if (existing !== undefined) {
      if (existing.kind === kind && (existing.target ?? "") === text) return false;
      throw new ExistsError(name, "a different file or folder has this name");
    }
    if (kind === "folder") await disk.makeDirectory(path);
    else if (disk.makeLink === undefined) throw new DiskError("EINVAL", "make link", path);
    else await disk.makeLink(path, text);
    const mode = localModeOf(version);
    if (mode !== undefined) await disk.setMode?.(path, mode).catch(ignoreDiskError);
    return true;
  }

  /** Syncs the folders that contain `entries`. A journaling disk can combine concurrent syncs. */
  async syncFolders(root: string, entries: readonly { readonly name: string }[]): Promise<void> {
    const folders = new Set(entries.map(({ name }) => folderOf(root, name)));
    const queue = folders.values();
    const lane = async (): Promise<void> => {
      for (const folder of queue) await this.#ctx.disk.syncDirectory(folder).catch(ignoreDiskError);
    };
    await Promise.all(
      Array.from({ length: Math.min(folders.size, CONCURRENT_FOLDER_SYNCS) }, lane),
    );
  }

  // ------------------------------------------------------------ the index

  /**
   * Adds a saved download to the index. `file` has the metadata from before the file was moved to
   * its final name, so a later change by the user is detected as an edit.
   */
  async register({ file, manifest }: HeldFile, source: Provenance): Promise<void> {
    const stat = await this.#ctx.disk.stat(file.path).catch(ignoreDiskError);
    const isIntact = stat?.kind === "file" && stat.size === file.size &&
      Math.abs(stat.mtime - file.mtime) < 1;
    this.#sharedFiles.addDownload(
      isIntact ? toFileVersion(file.name, file.path, stat) : file,
      manifest,
      source,
    );
    if (!isIntact) await this.#rescan(file.path);
  }

  /** Records an existing entry as a download of `source`. Returns `false` if it differs. */
  async adopt(root: string, name: string, source: Provenance): Promise<boolean> {
    const held = await this.#verify(root, name, source.fileId);
    if (held !== undefined) this.#sharedFiles.addDownload(held.file, held.manifest, source);
    return held !== undefined;
  }

  /** Also sets the origin. Returns `false` if the copy does not have the content of `version`. */
  async setMetadata(root: string, { name }: LocalCopy, version: Found): Promise<boolean> {
    const held = await this.#verify(root, name, version.fileId);
    if (held === undefined) return false;
    const { path } = held.file;
    const isRetimed = await this.#writeMetadata(version, held.file);
    const file = await this.#describe(name, path, await this.#ctx.disk.stat(path));
    // Setting the modification time would hide a concurrent write by another program. If the time
    // was set, hash the file again to detect such a write.
    const isIntact = file !== undefined && (file.kind !== undefined ||
      (isRetimed
        ? (await this.#hash(file))?.fileId === version.fileId
        : !wasModified(held.file, file)));
    if (!isIntact) return await this.#rescan(path).then(() => false);
    const source = { ...provenanceOf(version), rounded: findRounding(version, file) };
    this.#sharedFiles.addDownload(file, held.manifest, source);
    return true;
  }

  /** Returns whether the time had to be changed. Skips metadata that the disk cannot store. */
  async #writeMetadata(version: Found, file: FileVersion): Promise<boolean> {
    const { disk } = this.#ctx;
    const [mode, { mtime = file.mtime }] = [localModeOf(version), version];
    const ignoreUnsupported = (error: unknown): void => {
      if (!(error instanceof DiskError) || ["EIO", "EROFS", "ENOSPC"].includes(error.code)) {
        throw error;
      }
    };
    const isRetimed = file.kind === undefined && Math.abs(mtime - file.mtime) >= 1;
    if (isRetimed) {
      // Windows needs write access. Elsewhere, a read-only file can be opened only for reading.
      await using open = await disk.open(file.path, "write").catch(() =>
        disk.open(file.path, "read")
      );
      await open.setAttributes?.({ mtime }).catch(ignoreUnsupported);
    }
    if (mode !== undefined && mode !== file.mode) {
      await disk.setMode?.(file.path, mode).catch(ignoreUnsupported);
    }
    return isRetimed;
  }

  /**
   * Returns the file and manifest at `name` if its content has the ID `fileId`. Checks the disk,
   * because the index may not have seen an edit yet. If the content differs, rescans the path and
   * returns `undefined`.
   */
  async #verify(root: string, name: string, fileId: string): Promise<HeldFile | undefined> {
    const { disk } = this.#ctx;
    const { index } = this.#sharedFiles;
    const path = joinName(root, name);
    await checkParentFolders(disk, root, name);
    const file = await this.#describe(name, path, await disk.stat(path));
    const known = index.get(path)?.entry.content;
    let manifest: HeldFile["manifest"] | undefined;
    if (file?.kind !== undefined) {
      manifest = index.createSyntheticManifest(file);
    } else if (file !== undefined) {
      const isUnchanged = known !== undefined && hasReliableTimestamps(known) &&
        isSameVersion(known.file, file);
      const hasWrongSize = known?.manifest.fileId === fileId && known.file.size !== file.size;
      if (isUnchanged) manifest = known.manifest;
      else if (!hasWrongSize) manifest = await this.#hash(file);
    }
    if (manifest?.fileId === fileId) return { file: file!, manifest };
    if (known !== undefined) await this.#rescan(path);
    return undefined;
  }

  /** Returns `undefined` for a missing path or a special file. */
  async #describe(
    name: string,
    path: string,
    stat: FileStat | undefined,
  ): Promise<FileVersion | undefined> {
    if (stat === undefined) return undefined;
    if (stat.kind === "file") return toFileVersion(name, path, stat);
    return stat.kind === "other"
      ? undefined
      : (await describeNonFile(this.#ctx.disk, name, path, stat)).file;
  }

  /** Returns `undefined` if the file changes while it is read. */
  async #hash(file: FileVersion): Promise<Manifest | undefined> {
    try {
      return await buildManifest(this.#ctx, file, { signal: this.#ctx.signal });
    } catch (error) {
      if (!(error instanceof FileChangedError)) throw error;
      return undefined;
    }
  }

  async #rescan(path: string): Promise<void> {
    await this.#sharedFiles.startScan({ paths: new Set([path]) }).catch(ignoreRefusal);
  }
}
