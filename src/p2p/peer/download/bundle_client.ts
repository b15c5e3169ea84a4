// Requests bundles of small files, and turns to other peers if a holder is silent or in demand.

import { sleep } from "../../../actors/clock.ts";
import { codeOf } from "../../sharing/errors.ts";
import { packBundle } from "../../sharing/mod.ts";
import { REQUEST_LABELS } from "../open_requests.ts";
import type { Bundle, Found } from "../protocol.ts";
import { askPatiently, renewIfTransferred, type Send } from "../slow_links.ts";
import type { DownloadContext } from "./download_context.ts";

/** How long another machine may take to read a bundle from its disk. */
const REMOTE_READ_TIMEOUT_MS = 30_000;

/** The interval between searches for peers that have received a bundle. */
const SEARCH_INTERVAL = { minMs: 50, maxMs: 1_000, growth: 1.5 };

/** A request for one bundle (many small files in one reply) from one peer. */
export interface BundleRequest {
  /** `undefined` if the contents exist locally under other names. */
  readonly holder: string | undefined;
  readonly files: Found[];
  readonly isRetry?: true;
}

export interface BundleReply extends Bundle {
  /** The peer that sent the bundle, or `undefined` if the bundle was read from local files. */
  readonly holder: string | undefined;
}

/** Returns the peers other than `holder` that have all of `files`. */
export function otherHoldersOf(files: readonly Found[], holder: string | undefined): string[] {
  const hasAll = (id: string): boolean => files.every((file) => file.holders.includes(id));
  return files[0]!.holders.filter((id) => id !== holder && hasAll(id));
}

/** Requests the bundles of one download. */
export class BundleClient {
  readonly #context: DownloadContext;
  readonly #only: string | undefined;
  readonly #signal: AbortSignal;
  #isCrowded = false;

  /** @param only the only peer to download from, if any */
  constructor(context: DownloadContext, only: string | undefined, signal: AbortSignal) {
    this.#context = context;
    this.#only = only;
    this.#signal = signal;
  }

  /** Whether other peers want the same files, and should learn of each saved bundle at once. */
  get isCrowded(): boolean {
    return this.#isCrowded;
  }

  /**
   * Requests a bundle of `bytes` bytes. Without a holder, reads it from local files with the same
   * content.
   *
   * A limited holder returns the request once if it has sent the files to another peer. The request
   * then goes to such peers, and also to the holder again, because they may be slow or unreachable.
   */
  async request(batch: BundleRequest, bytes: number, buffer: ArrayBuffer): Promise<BundleReply> {
    const { sharedFiles, limit } = this.#context;
    const { holder, files } = batch;
    if (holder === undefined) {
      const lengths = await packBundle(sharedFiles.holder, idsOf(files), buffer);
      return { holder, buffer, lengths, mtimes: [], executables: [] };
    }
    await limit.take(bytes, this.#signal);
    const { byteLength } = buffer;
    const lend = (): ArrayBuffer => renewIfTransferred(buffer, byteLength);
    try {
      return await this.#askHolder(holder, batch, lend, this.#signal);
    } catch (error) {
      if (codeOf(error) !== "no_chunk") throw error;
    }
    if (!this.#isCrowded) sharedFiles.requestAnnouncement();
    this.#isCrowded = true;
    const ended = new AbortController();
    const signal = AbortSignal.any([this.#signal, ended.signal]);
    const replies = [this.#askHolder(holder, batch, lend, signal)];
    if (this.#only === undefined) {
      replies.push(this.#askOthers(holder, files, () => new ArrayBuffer(byteLength), signal));
    }
    try {
      return await Promise.race(replies);
    } finally {
      ended.abort();
    }
  }

  /** Asks `holder`, or a substitute if `holder` is silent or slow. */
  async #askHolder(
    holder: string,
    { files, isRetry }: BundleRequest,
    lend: () => ArrayBuffer,
    signal: AbortSignal,
  ): Promise<BundleReply> {
    const { holders } = this.#context;
    const { probes } = holders.links;
    const isHealthy = (id: string): boolean => holders.isUp(id) && !probes.isOverdue(id);
    let from = isHealthy(holder) ? holder : otherHoldersOf(files, holder).find(isHealthy) ?? holder;
    const last = files.at(-1)!;
    const known = new Set(last.holders);
    for (;;) {
      const asked = from;
      const replaced = new AbortController();
      const replace = (substitute: string): void => {
        known.add(substitute);
        from = substitute;
        replaced.abort();
      };
      using _watch = probes.onSubstitute(asked, () => otherHoldersOf(files, asked), replace);
      // Giving up on a slow holder helps only if another holder can be tried.
      const isLastResort = isRetry === true || otherHoldersOf(files, asked).length === 0;
      const isWorthWaiting = async (): Promise<boolean> => {
        if (!isLastResort || !await holders.isServing(asked)) return false;
        // In a crowd, the holder is merely in demand, and a newcomer may be much slower.
        if (this.#isCrowded) return true;
        const current = await holders.findOtherHolders(last.fileId, this.#only);
        const newcomer = current.find((id) => !known.has(id));
        if (newcomer !== undefined) replace(newcomer);
        return true;
      };
      try {
        const stop = AbortSignal.any([signal, replaced.signal]);
        return await this.#ask(asked, files, lend, stop, isWorthWaiting);
      } catch (error) {
        if (!replaced.signal.aborted) throw error;
      }
    }
  }

  /** Asks each other holder once, one at a time. Rejects only if `signal` is aborted. */
  async #askOthers(
    holder: string,
    files: readonly Found[],
    lend: () => ArrayBuffer,
    signal: AbortSignal,
  ): Promise<BundleReply> {
    const { ctx: { clock, random }, holders } = this.#context;
    const { minMs, maxMs, growth } = SEARCH_INTERVAL;
    const asked = new Set([holder]);
    for (let ms = minMs;; ms = Math.min(growth * ms, maxMs)) {
      const current = await holders.findOtherHolders(files.at(-1)!.fileId, undefined);
      const candidates = current.filter((id) => !asked.has(id));
      if (candidates.length > 0) {
        const other = candidates[random.below(candidates.length)]!;
        asked.add(other);
        const reply = await this.#ask(other, files, lend, signal).catch(() => undefined);
        if (reply !== undefined) return reply;
        // A peer that returns the request has just passed the bundle on.
        ms = minMs;
      }
      await sleep(clock, ms, signal);
      signal.throwIfAborted();
    }
  }

  async #ask(
    holder: string,
    files: readonly Found[],
    lend: () => ArrayBuffer,
    signal: AbortSignal,
    isWorthWaiting?: () => Promise<boolean>,
  ): Promise<BundleReply> {
    const { ctx: { clock }, holders } = this.#context;
    const ids = idsOf(files);
    const send: Send<Bundle> = (ref) => {
      const lent = lend();
      return ref.with({ transfer: [lent] }).ask.bundle(ids, lent);
    };
    const bundle = await askPatiently(
      { clock, signal },
      holder,
      holders.ref(holder),
      (ref, stop) => holders.links.request(holder, ref, send, stop, REQUEST_LABELS.bundle(ids)),
      holders.links.isRemote(holder) ? REMOTE_READ_TIMEOUT_MS : 0,
      isWorthWaiting,
    );
    return { ...bundle, holder };
  }
}

function idsOf(files: readonly Found[]): string[] {
  return files.map(({ fileId }) => fileId);
}
