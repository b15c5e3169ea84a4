// The index of a peer's shared and downloaded files. The index has one entry per path, and derives
// the records that the peer announces.

import type { ActorContext, FileStat } from "../../../actors/mod.ts";
import {
  absentEntry,
  type ChunkServer,
  chunkSizeFor,
  type EntryEvent,
  type EntryStep,
  type FileRecord,
  type FileVersion,
  type HashedContent,
  type HeldFile,
  hexHashOf,
  type IndexEntry,
  isUnmodified,
  knownEntry,
  type KnownPath,
  LargeMap,
  type Manifest,
  type Provenance,
  stepEntry,
  type StoreEntry,
  type TimeSlicer,
  type Tombstone,
  whyUnsafe,
} from "../../sharing/mod.ts";
import { toAnnouncedRecord, toHashedRecord } from "./announced_record.ts";
import { DownloadNames } from "./download_names.ts";
import type { StoreName } from "./index_notes.ts";
import { type IndexedPath, isSameStoredRecord, toStoredRecord } from "./indexed_path.ts";
import { Origins } from "./origins.ts";
import { RenameCache } from "./rename_cache.ts";
import { DOWNLOAD_FOLDER_NUMBER, nameBelow, type SharedFolders } from "./shared_folders.ts";
import { SharedNames } from "./shared_names.ts";

/** A hashed regular file that is about to be indexed. */
export interface NewFile extends HeldFile {
  /** The remote version from which the file was downloaded, if it is a download. */
  readonly source?: Provenance | undefined;
}

interface IndexListener {
  /** Called with the name of each shared file that may need to be announced again. */
  nameChanged(name: string): void;
  /** Called with the records of newly shared files whose names were not in use before. */
  recordsAdded(records: readonly FileRecord[]): void;
  /** Called with the original name of each download whose entry changed. */
  downloadChanged(name: string): void;
  /** Called with each index record that must be saved to survive a restart. */
  note(store: StoreName, note: StoreEntry): void;
  /** Called for each file that was deleted from a shared folder or is newly ignored. */
  deleted(tombstone: Tombstone): void;
}

/**
 * Indexes every file, folder and symlink that a peer shares or has downloaded, by absolute path.
 */
export class FileIndex {
  readonly names: SharedNames;
  readonly origins: Origins;
  /** The directory whose files are indexed, by the configured path of each shared folder. */
  readonly directories: Map<string, KnownPath> = new Map();
  /** The stored records of paths outside all folders. The user may share their folder again. */
  readonly orphans: KnownPath[] = [];
  readonly #ctx: Pick<ActorContext, "clock" | "hashing">;
  readonly #folders: SharedFolders;
  readonly #listener: IndexListener;
  readonly #paths = new LargeMap<IndexedPath>();
  readonly #renames: RenameCache;
  readonly #downloads = new DownloadNames();
  /** The shared and download folders from which any path has ever been indexed. */
  readonly #usedFolders = new Set<number>();
  #time = 0;

  constructor(
    ctx: Pick<ActorContext, "clock" | "hashing">,
    peer: string,
    holder: ChunkServer,
    folders: SharedFolders,
    listener: IndexListener,
  ) {
    this.#listener = listener;
    this.#ctx = ctx;
    this.#folders = folders;
    this.#renames = new RenameCache(ctx.clock);
    this.origins = new Origins(ctx, peer, folders);
    this.names = new SharedNames(
      ctx.hashing,
      holder,
      folders,
      (path, acceptsName) => this.#offered(path, acceptsName),
      listener.nameChanged,
    );
  }

  // ------------------------------------------------------------ Queries

  get(path: string): IndexedPath | undefined {
    return this.#paths.get(path);
  }

  values(): IterableIterator<IndexedPath> {
    return this.#paths.values();
  }

  /**
   * Returns the downloads whose original name is `name`, including numbered copies and copies that
   * were deleted from disk.
   */
  findDownloads(name: string): IndexedPath[] {
    const paths = [
      this.#folders.pathIn(DOWNLOAD_FOLDER_NUMBER, name),
      ...this.#downloads.numberedPaths(name),
    ];
    return paths.flatMap((path) => {
      const indexed = this.#paths.get(path);
      return indexed?.entry.source?.name === name ? [indexed] : [];
    });
  }

  /** Includes subfolders. A result of `false` is certain, but `true` may be outdated. */
  mayContainDownloads(name: string): boolean {
    return this.#downloads.mayContainDownloads(name);
  }

  /** A result of `false` is certain, but `true` may be outdated. */
  mayHaveNamesIn(folder: number): boolean {
    return this.#usedFolders.has(folder);
  }

  /** Returns the inode's latest hashed content, so that a renamed file can reuse its hashes. */
  findByInode(file: FileVersion): HashedContent | undefined {
    return this.#renames.find(file);
  }

  /** Advances the logical clock that orders scans and downloads. */
  nextTime(): number {
    return ++this.#time;
  }

  /** For a folder or symlink. The file ID is a hash of the kind and the symlink target. */
  createSyntheticManifest({ kind, target = "" }: FileVersion): Manifest {
    const fileId = hexHashOf(this.#ctx.hashing, `${kind}\0${target}`);
    return {
      fileId,
      size: 0,
      chunkSize: chunkSizeFor(0),
      algorithm: "sha256",
      chunks: new Uint8Array(),
    };
  }

  // ------------------------------------------------------------ Updates

  /** A new record marks the file as absent, and belongs to no folder yet. */
  getOrCreate(file: FileVersion): IndexedPath {
    let indexed = this.#paths.get(file.path);
    if (indexed === undefined) {
      indexed = { entry: absentEntry(file), names: [], seenAt: [], savedAt: 0, wasFolder: false };
      this.#paths.set(file.path, indexed);
    }
    return indexed;
  }

  /**
   * Indexes and shares hashed files in one step, which is the common case for a first scan and for a
   * download. Returns the files that were skipped because their path or name is in use.
   *
   * In the download folder, each file must have the name and content of its `source`, and must be
   * outside of all shared folders.
   *
   * @param readAt when hashing started, in milliseconds since the Unix epoch
   * @param time the logical time of the scan or download. See {@linkcode nextTime}.
   */
  addFiles(folder: number, files: readonly NewFile[], readAt: number, time: number): NewFile[] {
    const isDownload = folder === DOWNLOAD_FOLDER_NUMBER;
    // Give all of these files the same version sequence number. Sequence numbers are based on the
    // time in milliseconds, so one number per file would push them into the future.
    const n = this.origins.nextSequence();
    const origin = isDownload ? undefined : this.origins.originOf(folder, n);
    // Preallocate these template arrays, so that each file's copy has exactly the needed length. An
    // empty array that grows by assignment would reserve room for 17 elements.
    const noNames = new Array<string | undefined>(folder + 1).fill(undefined);
    const seenAt = new Array<number>(folder + 1);
    if (!isDownload) seenAt[folder] = time;
    const skipped: NewFile[] = [];
    const records: FileRecord[] = [];
    this.#usedFolders.add(folder);
    for (const each of files) {
      const { file, manifest, source } = each;
      const { name, path } = file;
      const previous = this.#paths.get(path)?.entry;
      // A download may reuse the path of an earlier download that was removed from disk.
      const isPathVacant = previous === undefined ||
        isDownload && previous.state === "gone" && previous.source?.name === name;
      if (!isPathVacant || !this.names.isVacant(name)) {
        skipped.push(each);
        continue;
      }
      if (previous !== undefined) this.#renames.retire(previous.content);
      const content = { file, manifest, n, readAt };
      const indexed: IndexedPath = {
        entry: knownEntry(content, source),
        names: noNames.slice(),
        seenAt: seenAt.slice(),
        savedAt: isDownload ? time : 0,
        wasFolder: false,
      };
      indexed.names[folder] = name;
      this.#paths.set(path, indexed);
      this.#renames.add(content);
      this.names.add(content, !isDownload);
      this.#listener.note(isDownload ? "downloads" : "own", toStoredRecord(indexed));
      records.push(toHashedRecord(name, content, origin ?? source!.origin, isDownload));
      if (isDownload) this.#downloads.addParents(name);
    }
    this.#listener.recordsAdded(records);
    if (isDownload) { for (const { name } of records) this.#listener.downloadChanged(name); }
    return skipped;
  }

  /**
   * Sets the name of an indexed path relative to one top-level folder, or removes that name if it
   * is `undefined`. A path has one name for each top-level folder that contains it, and leaves the
   * index when its last name is removed.
   */
  setName(
    indexed: IndexedPath,
    folder: number,
    name: string | undefined,
    logged: boolean = true,
  ): void {
    const { names, entry: { file: { path }, state } } = indexed;
    const before = names[folder];
    if (before === name) return;
    names[folder] = name;
    this.#usedFolders.add(folder);
    if (folder === DOWNLOAD_FOLDER_NUMBER && name !== undefined) this.#downloads.addParents(name);
    if (names.every((each) => each === undefined)) this.#forget(indexed);
    if (before !== undefined && !names.includes(before)) this.names.forgetSpelling(before, path);
    if (name !== undefined) this.names.noteSpelling(name, path);
    if (state === "gone") return;
    for (const each of [before, name]) if (each !== undefined) this.names.updateName(each, logged);
  }

  /**
   * Applies an event to the entry of an indexed path, persists the result and updates which files
   * are shared.
   *
   * @param logged whether running scans report the change in their results
   */
  apply(indexed: IndexedPath, event: EntryEvent, logged: boolean = true): EntryStep {
    const now = this.#ctx.clock.wall();
    const before = indexed.entry;
    const result = stepEntry(before, event, now, this.origins.nextSequence);
    const { state, content, source, why } = result.entry;
    this.#set(indexed, result.entry);
    if (content !== undefined && !isSameStoredRecord(before, result.entry)) {
      this.#listener.note(source === undefined ? "own" : "downloads", toStoredRecord(indexed));
    }
    if (
      state !== before.state || content !== before.content || source !== before.source ||
      why !== before.why
    ) {
      for (const name of indexed.names) if (name !== undefined) this.names.updateName(name, logged);
      if (source !== undefined) this.#listener.downloadChanged(source.name);
    }
    return result;
  }

  /** Handles a path that a scan no longer finds. Records a tombstone if the name was shared. */
  delete(indexed: IndexedPath, folder: number): void {
    const { entry: { content, source }, names, seenAt } = indexed;
    const spelling = names[folder]!;
    // Check whether other peers have ever seen this name. A path that was only loaded from the
    // stored index may never have been shared, and announcing its deletion would reveal a private
    // file name.
    const wasShared = seenAt[folder] !== undefined ||
      source === undefined && content?.file.name === spelling;
    this.setName(indexed, folder, undefined);
    if (!wasShared || content === undefined || whyUnsafe(spelling) !== undefined) return;
    const name = spelling.normalize("NFC");
    // Do not announce a deletion if this folder still has a file whose name differs only in Unicode
    // normalization. Other peers see both files under the same name.
    if (this.#paths.get(this.names.pathOf(name) ?? "")?.names[folder] !== undefined) return;
    const origin = this.origins.originOf(folder, this.origins.nextSequence());
    this.#listener.deleted({ name, origin, deletedAt: Math.floor(this.#ctx.clock.wall()) });
  }

  /**
   * Removes a folder's names. Keeps the records of the disks inside it, so that an absent disk is
   * still recognized in an overlapping folder, or if the folder is shared again.
   */
  async unshare(folder: number, slicer: TimeSlicer): Promise<void> {
    const disks: FileVersion[] = [];
    const removed: KnownPath[] = [];
    for (const indexed of this.values()) {
      const { content, source, file } = indexed.entry;
      if (content?.file.mounted) disks.push(file);
      this.setName(indexed, folder, undefined);
      if (content && !source && !this.get(file.path)) removed.push(toStoredRecord(indexed));
      if (slicer.isDue()) await slicer.next();
    }
    for (const known of removed) {
      if (slicer.isDue()) await slicer.next();
      if (!disks.some(({ path }) => known.file.path.startsWith(path))) continue;
      this.restore(known);
      this.#listener.note("own", known);
    }
  }

  hasNestedDisks(): boolean {
    for (const { entry } of this.values()) if (entry.content?.file.mounted) return true;
    return this.orphans.some(({ file }) => file.mounted);
  }

  /** Copies the records of nested disks from the folder's former real path, `from`. */
  async copyDisks(from: string, folder: number, slicer: TimeSlicer): Promise<void> {
    const own = [...this.values()].filter(({ entry }) => entry.content && !entry.source);
    const records = this.orphans.concat(own.map(toStoredRecord));
    const disks = records.filter(({ file }) => file.mounted && nameBelow(from, file.path));
    for (const known of records) {
      if (slicer.isDue()) await slicer.next();
      if (!disks.some(({ file }) => known.file.path.startsWith(file.path))) continue;
      const name = nameBelow(from, known.file.path)!;
      const file = { ...known.file, name, path: this.#folders.pathIn(folder, name) };
      this.restore({ ...known, file });
      this.#listener.note("own", { ...known, file });
    }
  }

  /** Records the directory of the shared folder `path` as the entry `.`. `target` is its real path. */
  setDirectory(path: string, stat: FileStat, target: string): void {
    const file: FileVersion = {
      ...stat,
      name: ".",
      path: `${path}/.`,
      size: 0,
      kind: "folder",
      target,
    };
    this.directories.set(path, { file, manifest: this.createSyntheticManifest(file) });
    this.#listener.note("own", this.directories.get(path)!);
  }

  /** Removes a download from the index, including the record that it was ever downloaded. */
  remove(indexed: IndexedPath): void {
    this.apply(indexed, { kind: "missing" }, false);
    for (const folder of indexed.names.keys()) this.setName(indexed, folder, undefined, false);
    this.#forget(indexed);
  }

  #set(indexed: IndexedPath, entry: IndexEntry): void {
    const { content: before } = indexed.entry;
    const { content, source, state, file } = entry;
    indexed.entry = entry;
    // An unreadable entry has an empty inode and an unknown kind. Treat it as a possible folder.
    indexed.wasFolder ||= file.kind === "folder" || file.inode === "";
    if (content !== before) this.#renames.retire(before);
    if (state === "known" && file.kind === undefined) {
      this.#renames.add(content!);
    }
    if (source === undefined || source.name === indexed.names[DOWNLOAD_FOLDER_NUMBER]) return;
    this.#downloads.addNumbered(source.name, file.path);
  }

  /** Also queues the path's removal from the stores on disk. */
  #forget({ entry: { file: { path }, content, source } }: IndexedPath): void {
    if (!this.#paths.delete(path)) return;
    this.#renames.retire(content);
    // There are two index files on disk: `own` for local files, and `downloads`. Remove even a
    // downloaded file from `own`, because it may have replaced a local file that is recorded there.
    if (content !== undefined) this.#listener.note("own", path);
    if (source === undefined) return;
    this.#downloads.deleteNumbered(source.name, path);
    this.#listener.note("downloads", path);
    this.#listener.downloadChanged(source.name);
  }

  // ------------------------------------------------------------ Announcements

  /**
   * Returns the index entry at `path` if other peers may see the file and `acceptsName` accepts one
   * of its names. A downloaded file is hidden from other peers once it is edited, unless it is also
   * inside a folder that the user shares.
   */
  #offered(path: string, acceptsName: (name: string) => boolean): IndexEntry | undefined {
    const { entry, names = [] } = this.#paths.get(path) ?? {};
    if (entry === undefined || entry.state === "gone") return undefined;
    const mayBeOwn = entry.source === undefined || entry.state === "known";
    const isOffered = names.some((name, folder) =>
      name !== undefined && (folder === DOWNLOAD_FOLDER_NUMBER ? isUnmodified(entry) : mayBeOwn) &&
      acceptsName(name)
    );
    return isOffered ? entry : undefined;
  }

  /** Returns `undefined` if `name` is not shared. */
  announced(name: string): FileRecord | undefined {
    const indexed = this.#paths.get(this.names.pathOf(name) ?? "");
    return indexed && toAnnouncedRecord(name, indexed, this.#folders, this.origins);
  }

  // ------------------------------------------------------------ Loading

  /** A stored entry is shared only after a scan finds the file unchanged. */
  restore(known: KnownPath): void {
    const { file, manifest, damaged, n = 0, source } = known;
    if (file.name === ".") return void this.directories.set(file.path.slice(0, -2), known);
    const names = this.#folders.namesOf(file.path);
    const content = { file, manifest, n, readAt: Infinity, damaged };
    this.origins.continueAfter(n);
    if (file.kind === undefined && file.inode !== "") this.#renames.add(content);
    if (names.every((name) => name === undefined)) {
      if (source === undefined) this.orphans.push(known);
      return this.#renames.retire(content);
    }
    const indexed = this.getOrCreate(file);
    for (const [folder, name] of names.entries()) {
      if (name !== undefined) this.setName(indexed, folder, name);
    }
    this.#set(indexed, absentEntry(file, content, source));
  }
}
