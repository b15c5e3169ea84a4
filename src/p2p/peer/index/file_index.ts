// The index of a peer's shared and downloaded files. The index has one entry per path, and derives
// the records that the peer announces.

import type { ActorContext } from "../../../actors/mod.ts";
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
  MAX_FILES_PER_PEER,
  type Provenance,
  stepEntry,
  type StoreEntry,
  type TimeSlicer,
  type Tombstone,
  whyUnsafe,
} from "../../sharing/mod.ts";
import { isOfferedAs, toAnnouncedRecord, toHashedRecord } from "./announced_record.ts";
import { Directories } from "./directories.ts";
import { DownloadNames } from "./download_names.ts";
import type { StoreName } from "./index_notes.ts";
import {
  fromStoredRecord,
  type IndexedPath,
  isSameStoredRecord,
  toStoredRecord,
  toUnnamedPath,
} from "./indexed_path.ts";
import { Origins } from "./origins.ts";
import { copyPublished, findNameIn, wasPublishedAs } from "./published_names.ts";
import { RenameCache } from "./rename_cache.ts";
import { nameBelow } from "./share_paths.ts";
import { DOWNLOAD_FOLDER_NUMBER, type SharedFolders } from "./shared_folders.ts";
import { SharedNames, withIdSuffix } from "./shared_names.ts";

/** The number of records of unshared paths that are kept: the most files and folders of a peer. */
const MAX_ORPHANS = 2 * MAX_FILES_PER_PEER;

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
  readonly directories: Directories;
  /**
   * The records of paths whose folder is not shared now, by path and oldest first. If it is shared
   * again, they show which files were deleted in the meantime.
   */
  readonly orphans: Map<string, KnownPath> = new Map();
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
      {
        changed: listener.nameChanged,
        assigned: (path, name, suffixed) => this.#setSuffixedName(this.get(path)!, name, suffixed),
      },
    );
    this.directories = new Directories(
      (file) => this.createSyntheticManifest(file),
      (record) => listener.note("own", record),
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
      const orphan = this.orphans.get(file.path);
      this.orphans.delete(file.path);
      indexed = orphan === undefined ? toUnnamedPath(absentEntry(file)) : fromStoredRecord(orphan);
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
      if (!isPathVacant || this.orphans.has(path) || !this.names.isVacant(name)) {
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
   * is `undefined`. A path has one name for each top-level folder that contains it.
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
    if (name === undefined) this.#releaseIfUnused(indexed);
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
    if (!isSameStoredRecord(before, result.entry)) this.#store(indexed);
    if (
      state !== before.state || content !== before.content || source !== before.source ||
      why !== before.why
    ) {
      for (const name of indexed.names) if (name !== undefined) this.names.updateName(name, logged);
      if (source !== undefined) this.#listener.downloadChanged(source.name);
    }
    return result;
  }

  /** Changes the record of where a download came from. The file itself is not examined. */
  setSource(indexed: IndexedPath, source: Provenance): void {
    this.#set(indexed, { ...indexed.entry, source });
    this.#store(indexed);
    for (const name of indexed.names) if (name !== undefined) this.names.updateName(name, false);
    this.#listener.downloadChanged(source.name);
  }

  /** Like {@linkcode setName}, for a name that a scan has found and that no rule ignores. */
  publish(indexed: IndexedPath, folder: number, name: string): void {
    if (folder !== DOWNLOAD_FOLDER_NUMBER && !wasPublishedAs(indexed, name)) {
      indexed.published = copyPublished(indexed).set(name, null);
      this.#store(indexed);
    }
    this.setName(indexed, folder, name);
  }

  /** Removes the path's name in a shared folder for good, without declaring a deletion. */
  unpublish(indexed: IndexedPath, folder: number): void {
    const name = findNameIn(this.#folders, folder, indexed);
    if (name === undefined) return;
    const published = copyPublished(indexed);
    // A single shared file has the same name in its parent, which may also be shared.
    if (!indexed.names.some((other, at) => other === name && at !== folder)) published.delete(name);
    indexed.published = published;
    this.setName(indexed, folder, undefined);
    this.#releaseIfUnused(indexed);
    if (published.size > 0 || this.#paths.has(indexed.entry.file.path)) this.#store(indexed);
  }

  /**
   * Handles a path that was deleted from a shared folder, or is now ignored there.
   *
   * @param isUnportableMove see {@linkcode Tombstone.isUnportableMove}
   */
  delete(indexed: IndexedPath, folder: number, isUnportableMove: boolean = false): void {
    const spelling = findNameIn(this.#folders, folder, indexed);
    if (spelling === undefined) return;
    const name = spelling.normalize("NFC");
    const suffixed = indexed.published?.get(spelling);
    if (suffixed) this.#declareDeleted(indexed, folder, suffixed, isUnportableMove);
    // Another path can have the name, such as one that differs only in Unicode normalization.
    const isNameInUse = this.#findNamesakes(name).some((other) =>
      other !== indexed && isOfferedAs(other, folder, name)
    );
    if (indexed.entry.content !== undefined && whyUnsafe(spelling) === undefined && !isNameInUse) {
      this.#declareDeleted(indexed, folder, name, isUnportableMove);
    }
    this.unpublish(indexed, folder);
  }

  /** Records a tombstone. The path gets a later sequence number, in case `name` returns. */
  #declareDeleted(
    indexed: IndexedPath,
    folder: number,
    name: string,
    isUnportableMove: boolean = false,
  ): void {
    const origin = this.origins.originOf(folder, this.origins.nextSequence());
    const deletedAt = Math.floor(this.#ctx.clock.wall());
    this.#listener.deleted({
      name,
      origin,
      deletedAt,
      ...(isUnportableMove && { isUnportableMove }),
    });
    if (indexed.published === undefined) return;
    const content = { ...indexed.entry.content!, n: this.origins.nextSequence() };
    this.#set(indexed, { ...indexed.entry, content });
  }

  /** A suffixed name counts as deleted if its file changes, but not if the namesake disappears. */
  #setSuffixedName(indexed: IndexedPath, name: string, suffixed: string | null): void {
    if (suffixed === null && indexed.published === undefined) return;
    const folder = this.#folders.numbers.find((each) => isOfferedAs(indexed, each, name));
    if (folder === undefined || folder === DOWNLOAD_FOLDER_NUMBER) return;
    const spelling = indexed.names[folder]!;
    const before = indexed.published?.get(spelling) ?? null;
    const { fileId } = indexed.entry.content!.manifest;
    if (before === suffixed || before === withIdSuffix(name, fileId)) return;
    indexed.published = copyPublished(indexed).set(spelling, suffixed);
    if (before !== null) this.#declareDeleted(indexed, folder, before);
    this.#store(indexed);
  }

  /** Removes a folder's names, and keeps its records as {@linkcode orphans}. */
  async unshare(folder: number, slicer: TimeSlicer): Promise<void> {
    for (const indexed of this.values()) {
      this.setName(indexed, folder, undefined);
      this.#releaseIfUnused(indexed);
      if (slicer.isDue()) await slicer.next();
    }
    for (const path of this.orphans.keys()) {
      if (this.orphans.size <= MAX_ORPHANS) break;
      this.orphans.delete(path);
      this.#listener.note("own", path);
    }
  }

  /** Restores the records that a folder had when it was last shared. */
  async reclaimOrphans(folder: number, slicer: TimeSlicer): Promise<void> {
    for (const [path, known] of this.orphans) {
      if (this.#folders.nameIn(folder, path) !== undefined) this.restore(known);
      if (slicer.isDue()) await slicer.next();
    }
  }

  /** Copies the records of a moved folder from its former real path, `from`. */
  async copyRecords(from: string, folder: number, slicer: TimeSlicer): Promise<void> {
    const own = [...this.values()].filter(({ entry }) => entry.content && !entry.source);
    for (const known of [...this.orphans.values(), ...own.map(toStoredRecord)]) {
      if (slicer.isDue()) await slicer.next();
      const name = nameBelow(from, known.file.path);
      if (name === undefined) continue;
      const moved = { ...known, file: { ...known.file, path: this.#folders.pathIn(folder, name) } };
      if (this.orphans.delete(known.file.path)) this.#listener.note("own", known.file.path);
      if (this.#paths.has(moved.file.path)) continue;
      this.restore(moved);
      this.#listener.note("own", moved);
    }
  }

  /** Removes a download from the index, including the record that it was ever downloaded. */
  remove(indexed: IndexedPath): void {
    this.apply(indexed, { kind: "missing" }, false);
    indexed.published = new Map();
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

  #store(indexed: IndexedPath): void {
    const { content, source } = indexed.entry;
    if (content === undefined) return;
    this.#listener.note(source === undefined ? "own" : "downloads", toStoredRecord(indexed));
  }

  /** Removes a path that no folder needs. It becomes an orphan if a published name remains. */
  #releaseIfUnused(indexed: IndexedPath): void {
    const { names, published, entry: { content, source, file: { path } } } = indexed;
    if (names.some((name) => name !== undefined) || this.get(path) !== indexed) return;
    const folders = this.#folders;
    const isInDownloads = source !== undefined ||
      folders.nameIn(DOWNLOAD_FOLDER_NUMBER, path) !== undefined;
    if (content === undefined || published?.size === 0 || isInDownloads) {
      return this.#forget(indexed);
    }
    if (folders.numbers.some((folder) => findNameIn(folders, folder, indexed) !== undefined)) {
      return;
    }
    this.#paths.delete(path);
    this.#renames.retire(content);
    this.orphans.set(path, toStoredRecord(indexed));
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

  /** Returns whether a shared folder has the entry `name`, even if a namesake hides it. */
  offers(folder: number, name: string): boolean {
    return this.#findNamesakes(name).some((indexed) => isOfferedAs(indexed, folder, name));
  }

  #findNamesakes(name: string): IndexedPath[] {
    return [this.names.pathOf(name) ?? "", ...this.names.pathsOf(name)].flatMap((path) =>
      this.get(path) ?? []
    );
  }

  /** Returns `undefined` if `name` is not shared. */
  announced(name: string): FileRecord | undefined {
    const indexed = this.#paths.get(this.names.pathOf(name) ?? "");
    return indexed && toAnnouncedRecord(name, indexed, this.#folders, this.origins);
  }

  // ------------------------------------------------------------ Loading

  /** A stored entry is shared only after a scan finds the file unchanged. */
  restore(known: KnownPath): void {
    const { file, source } = known;
    if (file.name === ".") return void this.directories.records.set(file.path.slice(0, -2), known);
    const stored = fromStoredRecord(known);
    const content = stored.entry.content!;
    // A folder that has never published the path may ignore it, so only a scan can add that name.
    const names = this.#folders.namesOf(file.path).map((name, folder) =>
      folder === DOWNLOAD_FOLDER_NUMBER || name && wasPublishedAs(stored, name) ? name : undefined
    );
    this.origins.continueAfter(content.n);
    if (file.kind === undefined && file.inode !== "") this.#renames.add(content);
    if (names.every((name) => name === undefined)) {
      if (source === undefined) this.orphans.set(file.path, known);
      return this.#renames.retire(content);
    }
    const indexed = this.getOrCreate(file);
    if (stored.published !== undefined) indexed.published = stored.published;
    for (const [folder, name] of names.entries()) {
      if (name !== undefined) this.setName(indexed, folder, name);
    }
    this.#set(indexed, stored.entry);
  }
}
