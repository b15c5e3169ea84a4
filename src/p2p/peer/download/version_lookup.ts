// Resolves download requests to versions, and waits for files that their owners are still hashing.

import { sleep, unlessAborted } from "../../../actors/clock.ts";
import { PartFile } from "../../sharing/download/part_file.ts";
import { NO_CONTENT, Semaphore } from "../../sharing/mod.ts";
import { UnavailableError } from "../errors.ts";
import type { DownloadRequest, Found } from "../protocol.ts";
import type { TransferStatus } from "../reports.ts";
import { OWNER_HASHING_TIMEOUT_MS } from "./catch_up.ts";
import { createAbortedError, type DownloadContext } from "./download_context.ts";
import { type Requester, toTransferStatus } from "./file_transfer.ts";
import {
  chooseVersion,
  type ChosenVersion,
  describeUnavailable,
  describeWait,
} from "./resolve_version.ts";

/** Thousands of lookups at once would delay election messages on both peers. */
const MAX_CONCURRENT_LOOKUPS = 16;

const HASHING_POLL_INTERVAL_MS = 250;

/** Looks up the versions that a peer's download requests refer to, a limited number at a time. */
export class VersionLookup {
  readonly #context: DownloadContext;
  readonly #slots = new Semaphore(MAX_CONCURRENT_LOOKUPS);
  /** The requests that are waiting for an owner to finish hashing the file, by transfer ID. */
  readonly #waiting = new Map<
    string,
    { readonly controller: AbortController; readonly status: TransferStatus }
  >();

  constructor(context: DownloadContext) {
    this.#context = context;
  }

  /** Returns the status of each request that is waiting for an owner to finish hashing. */
  list(): TransferStatus[] {
    return [...this.#waiting.values()].map(({ status }) => status);
  }

  controllerOf(id: string): AbortController | undefined {
    return this.#waiting.get(id)?.controller;
  }

  /** Resolves a request to one version. Waits while the owner is still hashing the file. */
  async resolve(
    request: DownloadRequest,
    { transfer: id, controller, signal }: Requester,
  ): Promise<ChosenVersion> {
    const { clock } = this.#context.ctx;
    const deadline = clock.now() + OWNER_HASHING_TIMEOUT_MS;
    const onWait = (note: string): void => {
      const unknown = { name: request.file, fileId: NO_CONTENT, size: 0, holders: [] };
      const status = { ...toTransferStatus(id, unknown, undefined), note };
      this.#waiting.set(id, { controller, status });
      this.#context.emit("download.progress", status);
    };
    try {
      for (;;) {
        const chosen = await this.#lookUpVersion(request, signal, onWait);
        const { found } = chosen;
        if (found.kind !== "looking") return chosen;
        if (clock.now() >= deadline) {
          throw new UnavailableError(request.file, describeUnavailable({ is: "looking", found }));
        }
        const status = { ...toTransferStatus(id, found, undefined), note: describeWait([found]) };
        const isFirstWait = !this.#waiting.has(id);
        this.#waiting.set(id, { controller, status });
        // Skip the progress event if the download may resume, because its `done: 0` would wrongly
        // suggest that the download starts from scratch.
        if (isFirstWait && !await this.#mayResume(found)) {
          this.#context.emit("download.progress", status);
        }
        await sleep(clock, HASHING_POLL_INTERVAL_MS, signal);
      }
    } finally {
      this.#waiting.delete(id);
    }
  }

  /** If the owner has not computed the file ID yet, any partial download counts. */
  async #mayResume({ fileId }: Found): Promise<boolean> {
    const { ctx, args } = this.#context;
    const partial = await PartFile.list(ctx, args.downloads);
    return fileId === NO_CONTENT ? partial.length > 0 : partial.includes(fileId);
  }

  async #lookUpVersion(
    request: DownloadRequest,
    stop: AbortSignal,
    onWait: (note: string) => void,
  ): Promise<ChosenVersion> {
    try {
      for (;;) {
        // Wait for a tracker before taking one of the limited lookup slots. Otherwise, without a
        // tracker, each request would hold a slot until it timed out, and thousands of requests
        // would fail only a few at a time.
        await unlessAborted(this.#context.finder.ask(`get ${request.file}`, () => {}), stop);
        using slot = await this.#slots.acquire(request.priority ?? 0, stop);
        if (this.#context.finder.now === undefined) continue;
        return await chooseVersion(this.#context, request, stop, (note) => {
          // A busy owner must not delay the lookups of other owners' files.
          slot[Symbol.dispose]();
          onWait(note);
        });
      }
    } catch (error) {
      throw stop.aborted ? createAbortedError(this.#context, request.file, stop) : error;
    }
  }
}
