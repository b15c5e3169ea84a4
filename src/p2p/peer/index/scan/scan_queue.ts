// Runs a peer's scans one at a time, and records the results of hashing in the file index.

import { DiskError, toError } from "../../../../actors/mod.ts";
import { withTimeout } from "../../../../actors/clock.ts";
import {
  type ChunkServer,
  FileChangedError,
  type FileVersion,
  hasGrown,
  type Manifest,
  type RefusedEntry,
  RuleHistory,
  TimeSlicer,
  wasModified,
  whyUnreadable,
} from "../../../sharing/mod.ts";
import type { NameChangeLog } from "../shared_names.ts";
import { HashBatch, type HashingProgress, HashQueue } from "./hash_queue.ts";
import { type ScanContext, ScanRecorder, type UnsettledFile } from "./scan_recorder.ts";
import { Scanner } from "./scanner.ts";
import { isFolderUnchanged } from "./unchanged_folder.ts";

/** How long a file listing waits for large files that are still being hashed. */
const LARGE_FILE_WAIT_MS = 2_000;

/** The changes that a scan found. The names are unsorted. */
export interface SharedFilesChange {
  readonly added: readonly string[];
  readonly removed: readonly string[];
  readonly refused: readonly RefusedEntry[];
}

/** The results of a scan, which are available before hashing has finished. */
export interface ScanFindings {
  /** The files that were postponed because they may still be being written, by path. */
  readonly unsettled: ReadonlyMap<string, UnsettledFile>;
  /**
   * Resolves with the changes when all scanned files are hashed and shared. Rejects if the first
   * shared folder is unreadable, unless the scan tolerates that.
   */
  readonly change: Promise<SharedFilesChange>;
}

export interface StartScanOptions {
  readonly signal?: AbortSignal | undefined;
  /** The absolute paths to scan. Default: all folders. */
  readonly paths?: ReadonlySet<string>;
  /**
   * Whether to postpone recently modified files to a later scan, because a program may still be
   * writing to them. Default: `false`.
   */
  readonly postponeRecent?: boolean;
  /** Whether an unreadable first shared folder is only listed as refused. Default: `false`. */
  readonly toleratesOffline?: boolean;
}

/** The state that a {@linkcode ScanQueue} updates, and its callbacks. */
interface ScanQueueOptions extends Omit<ScanContext, "queue" | "ruleHistory"> {
  readonly holder: ChunkServer;
  /** Resolves when the stored index is loaded. */
  loaded(): Promise<void>;
  /** Saves the index and announces the changes, without waiting for either. */
  flush(): void;
  /** Announces the changes, without waiting. */
  requestAnnouncement(): void;
  /** Called once, when the first scan has finished and its small files are hashed. */
  onListed(): void;
  /** Called with a path that must be scanned again. */
  onStale(path: string): void;
  /** Called periodically with the progress of hashing. */
  onProgress(progress: HashingProgress): void;
}

/** Runs scans one at a time, because concurrent scans would misinterpret each other's results. */
export class ScanQueue {
  readonly #options: ScanQueueOptions;
  readonly #context: ScanContext;
  /** The absolute paths of the `.troupe` folders that the last full scan found. */
  #privateFolders: readonly string[] = [];
  /** Resolves when the most recently queued scan has read its folders. */
  #lastScan: Promise<unknown> = Promise.resolve();
  /** The recorder of the scan that is reading its folders. */
  #recorder: ScanRecorder | undefined;

  constructor(options: ScanQueueOptions) {
    this.#options = options;
    const queue = new HashQueue(options.ctx, {
      hashed: (file, manifest, at) => this.#onHashed(file, manifest, at),
      failed: (file, error) => this.#onHashFailed(file, error),
      progress: options.onProgress,
      idle: options.flush,
    });
    this.#context = { ...options, queue, ruleHistory: new RuleHistory(options.ctx) };
  }

  /** Whether the running scan has found renamed files. It records their deletions at its end. */
  get isRecordingRenames(): boolean {
    return this.#recorder !== undefined && this.#recorder.formerPaths.length > 0;
  }

  /** Resolves when the folders have been read, which may be before hashing has finished. */
  start(options: StartScanOptions): Promise<ScanFindings> {
    const scan = this.#lastScan.then(() => this.#run(options));
    this.#lastScan = scan.catch(() => {});
    return scan;
  }

  /** Compares a subfolder with the index, without waiting for the running scan. */
  isFolderUnchanged(name: string, signal: AbortSignal): Promise<boolean> {
    return isFolderUnchanged(this.#context, name, signal);
  }

  cancelHashing(path: string): void {
    this.#context.queue.drop(path);
  }

  /** Waits for the running scan and its hashing. The wait for large files is limited. */
  async settled(): Promise<void> {
    await this.#lastScan;
    await this.#context.queue.settled(LARGE_FILE_WAIT_MS);
  }

  /** Waits for the running scan, but not for its hashing. */
  async scanned(): Promise<void> {
    await this.#lastScan;
  }

  /** Waits for the running scan, and returns the `.troupe` folders in the shared folders. */
  async listPrivateFolders(): Promise<readonly string[]> {
    await this.#lastScan;
    return this.#privateFolders;
  }

  /** Starts to save and announce the results, and does not wait for hashing. */
  async #run(options: StartScanOptions): Promise<ScanFindings> {
    const { signal, paths, postponeRecent = false, toleratesOffline = false } = options;
    const { index, queue, ruleHistory } = this.#context;
    await this.#options.loaded();
    const batch = new HashBatch();
    const recorder = new ScanRecorder(this.#context, batch, postponeRecent);
    const scanner = new Scanner(this.#context, recorder, signal);
    const log = index.names.beginLog();
    this.#recorder = recorder;
    try {
      await scanner.run(paths);
      // A file that was moved after the scan had started has its former path outside of `paths`.
      const unchecked = recorder.listUncheckedFormerPaths();
      if (paths !== undefined && unchecked.size > 0) await scanner.run(unchecked);
    } catch (error) {
      index.names.endLog(log);
      // Otherwise, the tracker would keep waiting for the rest of a rename.
      this.#recorder = undefined;
      this.#options.requestAnnouncement();
      throw error;
    } finally {
      this.#recorder = undefined;
      batch.done();
    }
    if (paths === undefined) {
      this.#privateFolders = scanner.privateFolders;
      if (!ruleHistory.isPrimed) void queue.settled(0).then(this.#options.onListed);
      ruleHistory.isPrimed = true;
    }
    this.#options.flush();
    const { refused, unsettled } = recorder;
    const change = withTimeout(this.#context.ctx.clock, batch.finished, { signal })
      .finally(() => index.names.endLog(log))
      .then(async () => {
        const names = await this.#collectChanges(log);
        if (scanner.failure !== undefined && !toleratesOffline) throw scanner.failure;
        return { ...names, refused: [...refused, ...batch.refused] };
      });
    // Avoid an unhandled rejection, because the caller may await `change` later or never.
    change.catch(() => {});
    return { unsettled, change };
  }

  /** Returns the names that were added, changed or removed since a scan started. */
  async #collectChanges(log: NameChangeLog): Promise<Omit<SharedFilesChange, "refused">> {
    const { ctx, holder } = this.#options;
    const { previousIds } = log;
    const slicer = new TimeSlicer(ctx.clock);
    const added: string[] = [];
    const removed: string[] = [];
    for (const name of log.added) {
      // This file did not exist when the scan started. If it changed again after it was added, the
      // log holds the file ID from before that second change. Clear that ID, so that the loop below
      // treats the file as new.
      if (previousIds.has(name)) previousIds.set(name, undefined);
      else added.push(name);
    }
    for (const name of previousIds.keys()) {
      const now = holder.named(name)?.manifest.fileId;
      if (now !== previousIds.get(name)) (now === undefined ? removed : added).push(name);
      if (slicer.isDue()) await slicer.next();
    }
    if (added.length + previousIds.size > 0) this.#options.requestAnnouncement();
    return { added, removed };
  }

  /** Ignores a file that was removed or overwritten while it was being hashed. */
  #onHashed(file: FileVersion, manifest: Manifest, at: number): void {
    const indexed = this.#context.index.get(file.path);
    const now = indexed?.entry.file;
    if (indexed === undefined || wasModified(file, now!) && !hasGrown(file, now!)) return;
    this.#context.index.apply(indexed, { kind: "read", file, manifest, at });
    this.#context.onHashed();
  }

  /** Rescans a changed or missing file, and refuses any other. Returns the error message. */
  #onHashFailed(file: FileVersion, error: unknown): string {
    const indexed = this.#context.index.get(file.path);
    const isGone = error instanceof DiskError &&
      ["ENOENT", "ENOTDIR", "ELOOP", "EISDIR"].includes(error.code);
    if (isGone || error instanceof FileChangedError) this.#options.onStale(file.path);
    else if (indexed !== undefined) {
      const why = error instanceof DiskError ? whyUnreadable(error) : toError(error).message;
      this.#context.index.apply(indexed, { kind: "refused", file, why });
    }
    return toError(error).message;
  }
}
