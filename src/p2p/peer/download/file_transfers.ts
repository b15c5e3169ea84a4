// Runs the downloads of single files, and lets concurrent requests for one file share a transfer.

import { unlessAborted } from "../../../actors/clock.ts";
import { IncompleteError, NoHolderError } from "../../sharing/mod.ts";
import { DOWNLOAD_FOLDER_NUMBER } from "../index/shared_folders.ts";
import type { DownloadRequest, Found } from "../protocol.ts";
import type { Downloaded, TransferStatus } from "../reports.ts";
import {
  CANCELLED_MESSAGE,
  createAbortedError,
  createStopSignal,
  type DownloadContext,
} from "./download_context.ts";
import {
  FileTransfer,
  type FolderFileOptions,
  onlyHolderOf,
  type Requester,
} from "./file_transfer.ts";
import { GrowthMonitor } from "./growth_monitor.ts";
import { Repairs } from "./repairs.ts";
import type { ChosenVersion, ResolvedVersion } from "./resolve_version.ts";
import { VersionLookup } from "./version_lookup.ts";

/** Finds a file's holders through the tracker, fetches from them directly, and shares the file. */
export class FileTransfers {
  readonly repairs: Repairs;
  /** Completes downloads whose source file kept growing. */
  readonly growthMonitor: GrowthMonitor;
  readonly #context: DownloadContext;
  readonly #lookup: VersionLookup;
  /** The running transfers, by transfer ID. */
  readonly #transfers = new Map<string, FileTransfer>();

  constructor(context: DownloadContext) {
    this.#context = context;
    this.#lookup = new VersionLookup(context);
    this.repairs = new Repairs(context, (fileId) => this.#waitForDownload(fileId));
    this.growthMonitor = new GrowthMonitor(context, this.repairs);
  }

  list(): TransferStatus[] {
    return [...this.#lookup.list(), ...[...this.#transfers.values()].map(({ status }) => status)];
  }

  /** Returns whether there was a download with this transfer ID. */
  cancel(id: string): boolean {
    const controller = this.#transfers.get(id)?.requester.controller ??
      this.#lookup.controllerOf(id);
    controller?.abort(new Error(CANCELLED_MESSAGE));
    return controller !== undefined;
  }

  /**
   * Downloads a file and shares it.
   *
   * @throws NotFoundError, AmbiguousError, NotAHolderError, NoTrackerError, or any other download
   * error
   */
  async download(request: DownloadRequest, signal?: AbortSignal): Promise<Downloaded> {
    const requester = this.#createRequester(request, signal);
    const get = async ({ found, by, unconfirmedBy = [] }: ChosenVersion): Promise<Downloaded> => {
      // If the user asked for a file by name, save it under that name, even if the same content
      // already exists locally under another name.
      const done = await this.#downloadOrJoin(
        by === "name" ? { name: found.name, ...request } : request,
        found,
        requester,
      );
      return unconfirmedBy.length === 0 ? done : { ...done, unconfirmedBy };
    };
    const first = await this.#lookup.resolve(request, requester);
    try {
      return await get(first);
    } catch (error) {
      const current =
        first.by === "name" && (error instanceof IncompleteError || error instanceof NoHolderError)
          ? await this.#lookup.resolve(request, requester).catch(() => undefined)
          : undefined;
      if (current === undefined || current.found.fileId === first.found.fileId) throw error;
      // The source file changed during the download. A request by name means the current version,
      // so download that.
      return await get(current);
    }
  }

  /** Downloads exactly this version of a file in a folder, and shares it. */
  downloadVersion(
    version: ResolvedVersion,
    request: DownloadRequest,
    signal: AbortSignal,
    options: FolderFileOptions,
  ): Promise<Downloaded> {
    const requester = this.#createRequester(request, signal, options);
    return this.#downloadOrJoin({ ...request, name: version.name }, version, requester);
  }

  #createRequester(
    { transfer }: DownloadRequest,
    signal: AbortSignal | undefined,
    folder?: FolderFileOptions,
  ): Requester {
    const controller = new AbortController();
    const stop = createStopSignal(this.#context.ctx, controller, signal);
    return { transfer, controller, signal: stop, folder };
  }

  /**
   * Does not download a file that exists locally, and joins a download of the same content. For a
   * folder, an equal file outside the download folder is copied there.
   */
  async #downloadOrJoin(
    request: DownloadRequest,
    found: ResolvedVersion,
    requester: Requester,
  ): Promise<Downloaded> {
    const { name } = request;
    const { sharedFiles } = this.#context;
    await sharedFiles.loaded();
    const path = await sharedFiles.find(found.fileId, name);
    if (
      path !== undefined &&
      (requester.folder === undefined || sharedFiles.folders.nameIn(DOWNLOAD_FOLDER_NUMBER, path))
    ) {
      return createExistingResult({ ...found, name: name ?? found.name }, path);
    }
    for (;;) {
      const running = this.#findRunning(found.fileId);
      if (running === undefined) break;
      const done = await this.#joinTransfer(running, requester, onlyHolderOf(request));
      if (done !== undefined && (name ?? done.name) === done.name) return done;
    }
    const repair = this.repairs.getRunning(found.fileId);
    if (repair !== undefined) {
      return await repair.then(() => this.#downloadOrJoin(request, found, requester));
    }
    const onEnd = (): void => void this.#transfers.delete(request.transfer);
    const transfer = new FileTransfer(
      this.#context,
      this.growthMonitor,
      request,
      found,
      requester,
      onEnd,
    );
    this.#transfers.set(request.transfer, transfer);
    return await transfer.result;
  }

  isDownloading(fileId: string): boolean {
    return this.#findRunning(fileId) !== undefined;
  }

  /** Returns whether the file is being downloaded or may still be available from a peer. */
  async isWanted(fileId: string): Promise<boolean> {
    if (this.isDownloading(fileId)) return true;
    const { found, complete } = await this.#context.finder.find(fileId, () => false);
    return found.length > 0 || !complete;
  }

  /** Resolves when the running downloads and repairs have ended. */
  ended(): Promise<unknown> {
    const downloads = [...this.#transfers.values()].map(({ result }) => result);
    return Promise.allSettled([...downloads, this.repairs.ended()]);
  }

  /** Resolves when no download of `fileId` is running, whether it succeeded or failed. */
  async #waitForDownload(fileId: string): Promise<void> {
    for (;;) {
      const running = this.#findRunning(fileId);
      if (running === undefined) return;
      await running.result.catch(() => {});
    }
  }

  /**
   * Waits for a download that another request started, and forwards its progress to `joiner`.
   *
   * Returns `undefined` if the caller should start its own download. That is the case if the other
   * download was cancelled. It is also the case if that download failed and the two requests differ
   * in their choice of source peer.
   */
  async #joinTransfer(
    { result, requester, request, listeners, found }: FileTransfer,
    joiner: Requester,
    wanted: string | undefined,
  ): Promise<Downloaded | undefined> {
    const { signal } = joiner;
    listeners.add(joiner);
    try {
      return await unlessAborted(result, signal);
    } catch (error) {
      if (signal.aborted) throw createAbortedError(this.#context, found.name, signal);
      if (!requester.signal.aborted && onlyHolderOf(request) === wanted) throw error;
      return undefined;
    } finally {
      listeners.delete(joiner);
    }
  }

  /** There is at most one, because two would write to the same partial file. */
  #findRunning(fileId: string): FileTransfer | undefined {
    return [...this.#transfers.values()].find((other) => other.found.fileId === fileId);
  }
}

function createExistingResult({ name, size, fileId }: Found, path: string): Downloaded {
  return { name, path, size, fileId, from: {}, ms: 0, already: true, resumed: 0 };
}
