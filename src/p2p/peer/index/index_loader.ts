// Loads a peer's stored index at startup, and again whenever the download folder is replaced.

import { ignoreDiskError } from "../../../actors/disk.ts";
import { type ActorContext, DiskError } from "../../../actors/mod.ts";
import { type KnownPath, restoreFromLogs, type StoreContents } from "../../sharing/mod.ts";
import type { FileIndex } from "./file_index.ts";
import type { IndexNotes, StateWriter, StoreName } from "./index_notes.ts";
import { isSameDirectory } from "./disk_identity.ts";
import type { DownloadRoot } from "./download_directory.ts";
import { DOWNLOAD_FOLDER_NUMBER, type SharedFolders } from "./shared_folders.ts";
import { forgetHiddenDownloads, resolveConflicts } from "./stored_index.ts";

interface IndexLoaderOptions {
  readonly ctx: ActorContext;
  readonly folders: SharedFolders;
  readonly index: FileIndex;
  readonly notes: IndexNotes;
  /** Adds the records and tombstones of one store to the index in memory. */
  readonly restore: (store: StoreName, stored: StoreContents) => Promise<void>;
  /** Scans the folder at `path`, and resolves when the folder has been read. */
  readonly scan: (path: string) => Promise<unknown>;
  /** Called after the index of a folder that has replaced the download folder was loaded. */
  readonly onReplaced: () => void;
}

/** Ensures that the stored index of the current download folder is loaded before it is used. */
export class IndexLoader {
  readonly #options: IndexLoaderOptions;
  #loading: Promise<void> | undefined;
  /** The download folder whose stored index is loaded. */
  #loadedRoot: DownloadRoot | undefined;
  /** The running attempt to load an index of downloads after startup. */
  #lateLoading: Promise<void> | undefined;

  constructor(options: IndexLoaderOptions) {
    this.#options = options;
  }

  /** Loads the index that was stored before the restart. Later calls return the same promise. */
  loaded(): Promise<void> {
    const { ctx, folders, notes, restore } = this.#options;
    return this.#loading ??= (async () => {
      const hasDownloadFolder = await folders.find(ctx.disk);
      await restore("own", await notes.loadOwn());
      if (hasDownloadFolder) await this.#loadDownloads().catch(ignoreDiskError);
    })();
  }

  /**
   * Waits until the stored index is loaded, and returns the real path of the download folder.
   *
   * @throws DiskError if the download folder or its index is unavailable
   */
  async downloads(): Promise<string> {
    const { ctx, folders } = this.#options;
    await this.loaded();
    const root = await folders.downloads.ensureRoot(ctx.disk);
    if (this.#loadedRoot !== folders.downloads.root) {
      this.#lateLoading ??= this.#loadDownloadsLate(root).finally(() => {
        this.#lateLoading = undefined;
      });
    }
    await this.#lateLoading;
    return root;
  }

  /**
   * Saves state in the download folder. If a disk is mounted during the save, loads that disk's
   * state and calls `write` once more.
   *
   * @throws DiskError
   */
  async saveInDownloads(write: StateWriter): Promise<void> {
    for (let isRetry = false;; isRetry = true) {
      const root = await this.downloads();
      const loaded = this.#loadedRoot!;
      const isReplaced = async (): Promise<boolean> => {
        const stat = await this.#options.ctx.disk.stat(root);
        return stat === undefined || !isSameDirectory(loaded.stat, stat);
      };
      try {
        return await write(root, async () => {
          if (await isReplaced()) throw new DiskError("ENODEV", "save to", root);
        });
      } catch (error) {
        if (isRetry || !(error instanceof DiskError) || !await isReplaced()) throw error;
      }
    }
  }

  /**
   * Loads the stored index of the download folder if the folder was replaced. Call this method
   * periodically, because no watcher reports a mount. Does not create a missing folder, and ignores
   * disk errors.
   */
  async checkDownloadFolder(): Promise<void> {
    const { ctx: { disk }, folders } = this.#options;
    const path = await disk.realPath(folders.path(DOWNLOAD_FOLDER_NUMBER)).catch(ignoreDiskError);
    if (path === undefined) return;
    const stat = await disk.stat(path).catch(ignoreDiskError);
    if (stat === undefined) return;
    if (folders.downloads.confirmRoot(path, stat) && this.#loadedRoot === folders.downloads.root) {
      return;
    }
    await this.downloads().catch(ignoreDiskError);
  }

  /**
   * Loads the index of a download folder that was missing or unreadable at startup or was replaced
   * since, and scans the downloads.
   *
   * @throws DiskError
   */
  async #loadDownloadsLate(root: string): Promise<void> {
    if (await this.#loadDownloads()) await this.#options.scan(root);
  }

  /**
   * Loads the stored index of the download folder. Returns whether it lists any download.
   *
   * @throws DiskError
   */
  async #loadDownloads(): Promise<boolean> {
    const { ctx, folders, notes, restore, onReplaced } = this.#options;
    const [former, current] = [this.#loadedRoot, folders.downloads.root!];
    const stored = await notes.loadDownloads(current.path);
    this.#loadedRoot = current;
    const known = former === undefined ? stored.known : await this.#merge(former, current, stored);
    await restore("downloads", { ...stored, known });
    // Restore small files from the write-ahead log before a scan can hash their incomplete
    // contents.
    await restoreFromLogs(ctx, current.path).catch(ignoreDiskError);
    if (former !== undefined) onReplaced();
    return stored.known.length > 0;
  }

  /**
   * Adapts the index in memory to the folder that has replaced the download folder. Returns the
   * stored records that must be added to the index.
   */
  async #merge(
    former: DownloadRoot,
    current: DownloadRoot,
    { known }: StoreContents,
  ): Promise<readonly KnownPath[]> {
    const { ctx, index, notes } = this.#options;
    // If the user has only deleted and recreated the folder, its files count as deleted locally.
    if (former.path !== current.path || former.stat.device !== current.stat.device) {
      await forgetHiddenDownloads(ctx, index, known);
    }
    const added = await resolveConflicts(ctx, index, known);
    // Rewrite the store, because it lacks the records that exist only in memory.
    notes.invalidate();
    return added;
  }
}
