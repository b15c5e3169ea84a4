// Creates the parts that download files and folders, and lists, limits and cancels their work.

import type { ActorContext } from "../../actors/mod.ts";
import type { DownloadPolicy } from "../sharing/download/download_policy.ts";
import { DiskReservation, RateLimit, Semaphore } from "../sharing/mod.ts";
import { DEFAULT_DOWNLOADS, type PeerArgs, type TransferLimits } from "./args.ts";
import type { PeerDirectory } from "./directory.ts";
import type { DownloadContext, Emit } from "./download/download_context.ts";
import type { TrackerFinder } from "./tracker/tracker_finder.ts";
import type { MessageTrace } from "./message_trace.ts";
import { HolderClient } from "./download/holder_client.ts";
import { FileTransfers } from "./download/file_transfers.ts";
import type { TransferStatus } from "./reports.ts";
import type { SharedFiles } from "./index/shared_files.ts";
import { FolderTransfers } from "./sync/folder_transfers.ts";
import { ReplicaStore } from "./download/replica_store.ts";
import { MountCheck } from "./sync/disk_notes.ts";
import { SyncJobs } from "./sync/sync_jobs.ts";
import { traceDownloads } from "./sync/untraced_downloads.ts";
import { ignoreRefusal } from "./ignore_refusal.ts";

/** Manages a peer's downloads. */
export class Transfers {
  readonly #context: DownloadContext;
  /** Whether the user has set the number of download slots. */
  #hasSlotLimit = false;
  /** Keeps followed folders in sync, and resumes downloads after a restart. */
  readonly jobs: SyncJobs;
  readonly files: FileTransfers;
  readonly folders: FolderTransfers;
  readonly mountCheck: MountCheck;

  constructor(
    ctx: ActorContext,
    args: PeerArgs,
    directory: PeerDirectory,
    finder: TrackerFinder,
    sharedFiles: SharedFiles,
    emit: Emit,
    trace: MessageTrace,
    policy?: DownloadPolicy,
  ) {
    const limit = new RateLimit(ctx.clock);
    // Each running file gets an equal share of the limit, so a folder would starve other downloads.
    const maySplitSlots = (): boolean => !this.#hasSlotLimit && limit.bytesPerSecond === Infinity;
    const context = {
      ctx,
      args,
      emit,
      finder,
      sharedFiles,
      holders: new HolderClient(ctx, args, directory, finder, trace, policy),
      replicas: new ReplicaStore(ctx, sharedFiles, emit),
      slots: new Semaphore(DEFAULT_DOWNLOADS, maySplitSlots),
      largeSlots: new Semaphore(largeSlotsFor(DEFAULT_DOWNLOADS)),
      limit,
      reservation: new DiskReservation(args.room),
    };
    this.#context = context;
    this.setLimits(args.limits ?? {});
    this.files = new FileTransfers(context);
    this.folders = new FolderTransfers(context, this.files);
    this.mountCheck = new MountCheck(context);
    this.jobs = new SyncJobs(context, this.files, this.folders);
  }

  /** Resumes the stored jobs and tidies the download folder after a start. Never rejects. */
  async begin(): Promise<void> {
    const { sharedFiles, replicas } = this.#context;
    await this.jobs.load();
    void this.mountCheck.run();
    await sharedFiles.listed;
    await sharedFiles.downloads().then((root) => replicas.trash.trim(root)).catch(ignoreRefusal);
    await traceDownloads(this.#context);
  }

  /** Returns the status of every followed folder and of every running or waiting download. */
  list(): TransferStatus[] {
    const all = [...this.jobs.list(), ...this.folders.list(), ...this.files.list()];
    // Remove duplicates. A download can be listed twice under the same ID: as a job stored for
    // resuming, and as a running transfer. Keep the status of the running transfer.
    return [...new Map(all.map((each) => [each.id, each])).values()];
  }

  /** Whether any download is unfinished. A followed folder counts only while it has bytes left. */
  get isDownloading(): boolean {
    return this.list().some(({ following, done, size }) => !following || done < size);
  }

  /** Also applies to running downloads. Omitted limits keep their values. */
  setLimits({ downloads, downBytesPerSecond }: TransferLimits): void {
    if (downloads !== undefined) {
      this.#hasSlotLimit = true;
      this.#context.slots.limit = downloads;
      this.#context.largeSlots.limit = largeSlotsFor(downloads);
    }
    if (downBytesPerSecond !== undefined) this.#context.limit.bytesPerSecond = downBytesPerSecond;
  }

  /** Cancels a download and keeps its verified chunks. Returns whether a download had this ID. */
  cancel(id: string): boolean {
    const wasJob = this.jobs.cancel(id);
    return this.files.cancel(id) || this.folders.cancel(id) || wasJob;
  }

  /**
   * Resolves when all downloads and repairs have stopped writing. Call this method after the peer's
   * signal is aborted.
   */
  async ended(): Promise<void> {
    await this.files.ended();
    await this.folders.ended();
    await this.jobs.saved();
  }
}

/** Folder downloads leave one slot free of large files, so that other files can proceed. */
function largeSlotsFor(downloads: number): number {
  return Math.max(1, downloads - 1);
}
