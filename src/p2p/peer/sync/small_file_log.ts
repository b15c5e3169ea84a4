// Shares one write-ahead log for small files among a peer's folder downloads.

import { WriteAheadLog } from "../../sharing/mod.ts";
import type { DownloadContext } from "../download/download_context.ts";
import { ignoreRefusal } from "../ignore_refusal.ts";

/**
 * The delay before the small files in the write-ahead log are synced to disk individually. By then,
 * most systems have flushed the files anyway, so syncing is cheap.
 */
const LOG_SETTLE_DELAY_MS = 30_000;

/** Keeps the write-ahead log open while downloads use it. */
export class SmallFileLog {
  readonly #context: DownloadContext;
  readonly #log: WriteAheadLog;
  #leases = 0;
  #settleTimer: Disposable | undefined;

  constructor(context: DownloadContext) {
    this.#context = context;
    this.#log = new WriteAheadLog(context.ctx);
  }

  /**
   * Lends the write-ahead log for small files to the caller, until the result is disposed. Some
   * time after the last caller has finished, the logged files are synced to disk and the log is
   * removed. The result's `log` is `undefined` if the peer does not reuse its download folder after
   * a restart, because no later run would read the log.
   */
  lease(): Disposable & { readonly log: WriteAheadLog | undefined } {
    const { ctx: { clock, signal }, args } = this.#context;
    this.#settleTimer?.[Symbol.dispose]();
    this.#leases++;
    return {
      log: args.sameDownloads === true ? this.#log : undefined,
      [Symbol.dispose]: () => {
        if (--this.#leases > 0 || signal.aborted || !this.#log.isOpen) return;
        this.#settleTimer = clock.setTimeout(() => void this.settle(1), LOG_SETTLE_DELAY_MS);
      },
    };
  }

  /** Stops using the write-ahead log of a download folder that was replaced. */
  abandon(): void {
    void this.#log.abandon().catch(ignoreRefusal);
  }

  /** Never rejects: a file that cannot be synced stays in the log, which the next start reads. */
  async settle(concurrency?: number): Promise<void> {
    await this.#log.checkpoint(concurrency).catch(ignoreRefusal);
  }
}
