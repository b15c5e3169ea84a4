// Coordinates a peer's shared folders, file index, scans and chunk server.

import type { ActorContext } from "../../../actors/mod.ts";
import { ignoreDiskError } from "../../../actors/disk.ts";
import {
  checkFolder,
  ChunkServer,
  type FileRecord,
  type FileVersion,
  hasGrown,
  hasReliableTimestamps,
  type HeldFile,
  IgnoreRules,
  isSameVersion,
  type Manifest,
  MAX_RESULTS,
  NO_CONTENT,
  OFFLINE_REASON,
  OFFLINE_SHARE,
  type Provenance,
  type StoreEntry,
  toFileVersion,
  type Tombstone,
} from "../../sharing/mod.ts";
import { ownsAny } from "../download/holder_client.ts";
import type { SharedPage } from "../protocol.ts";
import type * as reports from "../reports.ts";
import { SharedParts } from "../shared_parts.ts";
import { addDownloads } from "./add_downloads.ts";
import { FileIndex, type NewFile } from "./file_index.ts";
import { FreshStart } from "./fresh_start.ts";
import { IndexLoader } from "./index_loader.ts";
import { IndexNotes, type StateWriter, type StoreName } from "./index_notes.ts";
import { matchesIndexEntry } from "./indexed_path.ts";
import type { OwnStores } from "./own_stores.ts";
import type { HashingProgress } from "./scan/hash_queue.ts";
import { MissedChangeDetector } from "./scan/missed_changes.ts";
import { type ScanFindings, ScanQueue, type StartScanOptions } from "./scan/scan_queue.ts";
import type { FolderPart } from "./folder_states.ts";
import { type ShareBounds, SharedFolders } from "./shared_folders.ts";
import { listStoreEntries, restoreIndex } from "./stored_index.ts";
import { Tombstones } from "./tombstones.ts";

/**
 * The intervals at which new files are announced, during a scan and during a download. Scans
 * announce more often, because other peers may be waiting for those files. A download only adds
 * another copy.
 */
const ANNOUNCE_INTERVAL_MS = { scan: 100, download: 2_000 };

interface SharedFilesOptions extends ShareBounds, OwnStores {
  readonly peer: string;
  /** Absolute paths. Their files take precedence over downloads with the same name. */
  readonly shared: readonly string[];
  /** The absolute path of the download folder, which is created if it is missing. */
  readonly downloads: string;
  /** The patterns of files to exclude from all shared folders. */
  readonly ignore?: readonly string[] | undefined;
  /** The maximum number of files in one shared folder. Default: 100,000. */
  readonly maxFiles?: number;
  /**
   * Called with a file's name when that file must be announced to the tracker again. Called without
   * an argument when the accumulated changes should be sent.
   */
  readonly changed?: (name?: string) => void;
  /** Called instead of `changed` for newly shared files whose names were not in use before. */
  readonly added?: (records: readonly FileRecord[]) => void;
  /** Called with each new tombstone, which must be announced. */
  readonly deleted?: (tombstone: Tombstone) => void;
  /** Called when a file is no longer served because its content has changed. */
  readonly withdrawn?: (name: string, why: string) => void;
  /** Called with the path of a stored index that has lost entries. */
  readonly damaged?: (path: string) => void;
  /** Called with a path that must be scanned again. */
  readonly stale?: (path: string) => void;
  /** Called periodically with the progress of hashing. */
  readonly hashing?: (progress: HashingProgress) => void;
  /** Called when the download folder was replaced, such as by mounting a disk on it. */
  readonly downloadFolderReplaced?: () => void;
  /** Returns a predicate for whether a name is inside a folder that this peer keeps in sync. */
  readonly followed?: () => Promise<(name: string) => boolean>;
}

/**
 * The files that a peer offers to other peers: the contents of its shared folders, and its
 * downloads.
 */
export class SharedFiles implements AsyncDisposable {
  readonly holder: ChunkServer;
  /** The partial files of running downloads, which other peers can already fetch from. */
  readonly parts: SharedParts;
  readonly index: FileIndex;
  readonly tombstones: Tombstones;
  readonly missed: MissedChangeDetector;
  /** Resolves when the first scan has finished and its small files are hashed. */
  readonly listed: Promise<void>;
  #settleListed!: () => void;
  readonly #ctx: ActorContext;
  readonly #options: SharedFilesOptions;
  readonly folders: SharedFolders;
  readonly notes: IndexNotes;
  readonly #downloadListeners = new Set<(name: string) => void>();
  readonly #scans: ScanQueue;
  readonly #loader: IndexLoader;
  /**
   * Whether the first scan has found all file names. Until then, a file is announced only after it
   * is hashed. Otherwise, every file would be announced twice: before and after hashing.
   */
  #isListed = false;
  #announcedAt = -Infinity;
  readonly #changed: (name?: string) => void;
  readonly #onStale: (path: string) => void;

  constructor(ctx: ActorContext, options: SharedFilesOptions) {
    const { peer, shared, downloads, store, changed = () => {}, hashing = () => {} } = options;
    this.#ctx = ctx;
    this.#options = options;
    this.listed = new Promise((resolve) => void (this.#settleListed = resolve));
    this.notes = new IndexNotes(
      ctx,
      store,
      (name) => this.#listStoreEntries(name),
      (write) => this.saveInDownloads(write),
    );
    this.tombstones = new Tombstones(ctx.clock, {
      added: (tombstone, isOwn) => {
        this.notes.add(isOwn ? "own" : "downloads", tombstone);
        options.deleted?.(tombstone);
      },
      revoked: () => this.notes.invalidate(),
    });
    this.folders = new SharedFolders(downloads, shared, options);
    this.#onStale = options.stale ?? (() => {});
    this.#changed = changed;
    this.holder = new ChunkServer(ctx.disk, {
      clock: ctx.clock,
      hashing: ctx.hashing,
      onWithdrawn: ({ file }, why) => {
        options.withdrawn?.(file.name, why.message);
        this.#invalidatePath(file.path);
      },
    });
    this.parts = new SharedParts(this.holder, changed);
    this.index = new FileIndex(ctx, peer, this.holder, this.folders, {
      nameChanged: changed,
      recordsAdded: options.added ?? (() => {}),
      downloadChanged: (name) => this.#downloadListeners.forEach((listener) => listener(name)),
      note: (name, note) => this.notes.add(name, note),
      deleted: (tombstone) => void this.tombstones.add(tombstone, true),
    });
    this.#loader = new IndexLoader({
      ctx,
      folders: this.folders,
      index: this.index,
      notes: this.notes,
      restore: (name, stored) => {
        if (stored.damaged !== undefined) options.damaged?.(stored.damaged);
        return restoreIndex(ctx.clock, this, name, stored, options.deleted ?? (() => {}));
      },
      scan: (path) => this.startScan({ paths: new Set([path]) }),
      onReplaced: options.downloadFolderReplaced ?? (() => {}),
    });
    this.missed = new MissedChangeDetector(ctx, this.folders, this.index);
    this.#scans = new ScanQueue({
      ctx,
      folders: this.folders,
      index: this.index,
      holder: this.holder,
      ignore: options.ignore ?? [],
      maxFiles: options.maxFiles,
      freshStart: options.runStore && new FreshStart(this, options.runStore),
      loaded: () => this.loaded(),
      flush: () => void this.flush(),
      requestAnnouncement: () => this.requestAnnouncement(),
      onHashed: () => {
        this.#announceEvery(ANNOUNCE_INTERVAL_MS.scan);
        this.notes.saveIfDue();
      },
      onListed: () => this.#markListed(),
      onStale: this.#onStale,
      onProgress: hashing,
    });
  }

  // ------------------------------------------------------------ Queries

  /** Returns the page after the name `after`, including files that are being hashed again. */
  page(after: string): SharedPage {
    const all = this.holder.page(after, MAX_RESULTS + 1).map(toListed);
    const files = all.slice(0, MAX_RESULTS);
    const end = all.length > MAX_RESULTS ? files.at(-1)!.name : undefined;
    for (const name of this.index.names.scanningNames()) {
      if (name <= after || end !== undefined && name > end) continue;
      const { size, fileId, mtime } = this.index.announced(name)!;
      if (fileId !== NO_CONTENT) files.push({ name, size, fileId, mtime: mtime!, changing: true });
    }
    return { files: files.sort((a, b) => a.name < b.name ? -1 : 1), more: end !== undefined };
  }

  /** Returns the record of the indexed entry or of a running download's partial file, if any. */
  announced(name: string): FileRecord | undefined {
    const record = this.index.announced(name);
    return record === undefined || record.kind === "looking" && !this.#isListed
      ? this.parts.announced(name)
      : record;
  }

  /** Whether the index may have the new name of a renamed file, but not yet its deletion. */
  get isRecordingRenames(): boolean {
    return this.#scans.isRecordingRenames;
  }

  /** Yields all names that may have a record to announce. */
  *names(): Generator<string, void, undefined> {
    yield* this.holder.names();
    yield* this.index.names.nonFileNames();
    yield* this.parts.names;
  }

  /**
   * Returns the IDs of the shared folders that are completely indexed, and marked IDs of those that
   * are offline. Returns `undefined` until the first scan has listed every name, and while a scan
   * is recording renames.
   */
  listedShares(): string[] | undefined {
    if (!this.#isListed || this.isRecordingRenames) return undefined;
    return this.folders.numbers.flatMap((number) => {
      const { by, dir } = this.index.origins.shareOf(number);
      if (this.folders.states.offline(number).has("")) return [OFFLINE_SHARE + by];
      if (!this.folders.states.isCompletelyIndexed(number)) return [];
      return dir === undefined ? [by] : [by, dir];
    });
  }

  /**
   * Calls `listener` with the original name of each download that is saved, edited or removed, until
   * the result is disposed.
   */
  onDownloadChange(listener: (name: string) => void): Disposable {
    this.#downloadListeners.add(listener);
    return { [Symbol.dispose]: () => void this.#downloadListeners.delete(listener) };
  }

  /**
   * Returns the indexed paths for `name` whose state on disk may differ from the index. `isCertain`
   * is false for a path that only needs another look, such as a file hashed just after a write, or
   * a log whose snapshot is still valid.
   */
  async stale(name: string): Promise<{ readonly path: string; readonly isCertain: boolean }[]> {
    const stale = [];
    for (const path of this.folders.pathsOf(name)) {
      const entry = this.index.get(path)?.entry;
      if (entry === undefined) continue;
      const stat = await this.#ctx.disk.stat(path).catch(ignoreDiskError);
      if (matchesIndexEntry(entry, stat)) continue;
      const mayBeCurrent = stat !== undefined &&
        (isSameVersion(entry.file, stat) || hasGrown(entry.content?.file ?? entry.file, stat));
      stale.push({ path, isCertain: !mayBeCurrent });
    }
    return stale;
  }

  /** Returns whether a scan of the subfolder `name` would certainly find no change. */
  isFolderUnchanged(name: string, signal: AbortSignal): Promise<boolean> {
    return this.#scans.isFolderUnchanged(name, signal);
  }

  /**
   * Returns whether `name` is in an offline folder that has another version of the file, which the
   * peer does not share. If the file is merely missing, its last shared version is still the newest.
   */
  async differsOffline(name: string): Promise<boolean> {
    for (const path of this.folders.pathsOf(name)) {
      const entry = this.index.get(path)?.entry;
      if (entry?.why !== OFFLINE_REASON) continue;
      const stat = await this.#ctx.disk.stat(path).catch(ignoreDiskError);
      if (stat === undefined) continue;
      if (stat.size !== entry.file.size || stat.mtime !== entry.file.mtime) return true;
    }
    return false;
  }

  /** Returns `undefined` if there is no such file or it was removed since the last scan. */
  async find(fileId: string, name?: string): Promise<string | undefined> {
    return (await this.holder.findUnchanged(fileId, name))?.file.path;
  }

  /** Checks the explicitly shared folders, including names that no scan has reached yet. */
  owns(names: readonly string[]): Promise<boolean> {
    return ownsAny(this.#ctx, this.folders, names);
  }

  /** Waits until the running scan has finished and its files are hashed, or briefly for large files. */
  settled(): Promise<void> {
    return this.#scans.settled();
  }

  /** Waits for the running scan, and counts the hidden entries of the share at `path`. */
  async countHidden(path: string): Promise<number> {
    await this.#scans.scanned();
    return this.folders.states.countHidden(path);
  }

  /** Returns the ignore rules of a shared folder. They read each rules file only once. */
  createIgnoreRules(folder: number): IgnoreRules {
    const divided = this.folders.dividedParentOf(folder);
    return new IgnoreRules(this.#ctx.disk, this.#options.ignore, undefined, divided);
  }

  /** Waits for the running scan, and returns the `.troupe` folders in the shared folders. */
  listPrivateFolders(): Promise<readonly string[]> {
    return this.#scans.listPrivateFolders();
  }

  // ------------------------------------------------------------ Folders

  /**
   * Adds a folder or single file, which is shared from the next scan on. Does nothing if the
   * path is already shared. With `confirmDeletions`, a path inside a shared folder counts as shared.
   * Returns the parts of shared folders whose deletions were confirmed.
   *
   * @throws MissingFolderError if the path is missing or unreadable
   */
  async addFolder(path: string, confirmDeletions?: boolean): Promise<FolderPart[]> {
    const { disk } = this.#ctx;
    // Following a symlink is safe here, because the user named the path explicitly.
    const real = await disk.realPath(path).catch(() => path);
    const stat = await disk.stat(real);
    const confirm = (): FolderPart[] =>
      confirmDeletions
        ? [...new Set([path, real])].flatMap((each) =>
          this.folders.states.confirm(each, stat !== undefined)
        )
        : [];
    const parts = confirm();
    if (parts.length > 0) return parts;
    if (stat?.kind !== "file") await checkFolder(disk, path);
    // A folder that is added in the middle of the load would get only some of its stored records.
    await this.loaded();
    // Without a creation time, an unrelated directory could have reused the inode.
    const earlier = stat?.born === undefined ? [] : this.index.directories.findAll(stat);
    await this.folders.add(disk, path, earlier.map(([formerPath]) => formerPath));
    return confirm();
  }

  // ------------------------------------------------------------ Scans

  /** Resolves when the folders have been read, which may be before hashing has finished. */
  startScan(options: StartScanOptions = {}): Promise<ScanFindings> {
    return this.#scans.start(options);
  }

  /**
   * Records that the first scan has listed every name, and announces the files that are still being
   * hashed.
   */
  #markListed(): void {
    this.#isListed = true;
    this.#settleListed();
    for (const name of this.index.names.scanningNames()) this.#changed(name);
    this.requestAnnouncement();
  }

  /** Stops trusting the recorded hashes of `path`, and requests a rescan. */
  #invalidatePath(path: string): void {
    const indexed = this.index.get(path);
    if (indexed === undefined) return;
    this.index.apply(indexed, { kind: "doubted" }, false);
    this.#onStale(path);
    this.#changed();
  }

  // ------------------------------------------------------------ Downloads and repairs

  /**
   * Waits until the persisted index is loaded, and returns the real path of the download folder.
   *
   * @throws DiskError if the download folder or its index is unavailable
   */
  downloads(): Promise<string> {
    return this.#loader.downloads();
  }

  /** See {@linkcode IndexLoader.saveInDownloads}. */
  saveInDownloads(write: StateWriter): Promise<void> {
    return this.#loader.saveInDownloads(write);
  }

  /** See {@linkcode IndexLoader.checkDownloadFolder}. */
  checkDownloadFolder(): Promise<void> {
    return this.#loader.checkDownloadFolder();
  }

  /**
   * Indexes, shares and persists a file that was downloaded or repaired.
   *
   * @param source the remote version that was downloaded. Omit it for a repaired file, whose
   * recorded source stays the same.
   */
  async add(path: string, name: string, manifest: Manifest, source?: Provenance): Promise<void> {
    await this.loaded();
    const stat = await this.#ctx.disk.stat(path);
    if (stat === undefined) return;
    this.addDownload(toFileVersion(name, path, stat), manifest, source);
    this.#changed();
    await this.notes.save();
  }

  /** Like {@linkcode addDownloads}, for one file. */
  addDownload(file: FileVersion, manifest: Manifest, source?: Provenance): void {
    this.addDownloads([{ file, manifest, source }]);
  }

  /** Announcements are throttled, so call {@linkcode flush} after the last batch. */
  addDownloads(files: readonly NewFile[]): void {
    const { index, folders } = this;
    addDownloads({ index, folders, scans: this.#scans, onStale: this.#onStale }, files);
    this.#announceEvery(ANNOUNCE_INTERVAL_MS.download);
  }

  /** Triggers an announcement, and resolves when the index is saved. Never rejects. */
  flush(): Promise<void> {
    this.requestAnnouncement();
    return this.notes.save();
  }

  /**
   * Resolves when the index's records of downloads are on disk.
   *
   * @throws DiskError
   */
  commitDownloads(): Promise<void> {
    return this.notes.commitDownloads();
  }

  /**
   * Restarts the timer that throttles announcements to the tracker. A download that finishes within
   * the interval then announces its files only once, at the end.
   */
  postponeAnnouncement(): void {
    this.#announcedAt = this.#ctx.clock.now();
  }

  /** Saves the index like {@linkcode flush}, but does not trigger an announcement. */
  saveNotes(): Promise<void> {
    return this.notes.save();
  }

  /** Returns the files that are not shared because they are damaged and have not been repaired. */
  damaged(): HeldFile[] {
    return [...this.index.values()].flatMap(({ entry: { state, content } }) =>
      state === "refused" && content?.damaged !== undefined ? [content] : []
    );
  }

  /** Unshares a damaged file until it is repaired, verified as intact or rewritten. */
  async withdraw({ file, manifest }: HeldFile, chunks: string): Promise<void> {
    const indexed = this.index.get(file.path);
    const content = indexed?.entry.content;
    if (indexed === undefined || content?.manifest.fileId !== manifest.fileId) return;
    // If the file's timestamps are too recent to be reliable, the hash mismatch may be an edit and
    // not damage. Rescan the file instead.
    if (!hasReliableTimestamps(content)) return this.#invalidatePath(file.path);
    this.index.apply(indexed, { kind: "damaged", chunks }, false);
    this.#changed();
    await this.notes.save();
  }

  /** Discards the recorded hashes of a file that may have been edited, and rescans the file. */
  async acceptEdit({ file: { path } }: HeldFile): Promise<void> {
    this.#invalidatePath(path);
    await this.startScan({ paths: new Set([path]) });
  }

  /** Shares a file again that was marked as damaged but now matches its hashes. */
  async restore({ file, manifest }: HeldFile): Promise<void> {
    if (this.index.get(file.path)?.entry.content?.damaged === undefined) return;
    await this.add(file.path, file.name, manifest);
  }

  /** Triggers an announcement of the accumulated changes, and restarts the throttling interval. */
  requestAnnouncement(): void {
    this.#announcedAt = this.#ctx.clock.now();
    this.#changed();
  }

  #announceEvery(ms: number): void {
    if (this.#ctx.clock.now() - this.#announcedAt >= ms) this.requestAnnouncement();
  }

  // ------------------------------------------------------------ Loading

  /** Loads the index that was persisted before the restart. Later calls return the same promise. */
  loaded(): Promise<void> {
    return this.#loader.loaded();
  }

  async #listStoreEntries(store: StoreName): Promise<StoreEntry[]> {
    const isFollowed = store === "own" ? undefined : await this.#options.followed?.();
    // Keep the record of a missing download only if its folder is kept in sync. Before the first
    // scan has finished, every download appears to be missing, so keep all records until then.
    const keepsMissing = this.#isListed ? isFollowed ?? (() => false) : () => true;
    return await listStoreEntries(this.#ctx.clock, this, store, keepsMissing);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.notes[Symbol.asyncDispose]();
    await this.holder[Symbol.asyncDispose]();
  }
}

function toListed(
  { file: { name, size, mtime }, manifest: { fileId } }: HeldFile,
): reports.SharedFile {
  return { name, size, fileId, mtime };
}
