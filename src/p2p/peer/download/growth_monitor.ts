// Downloads the rest of a file if the remote original was still growing during the download.

import { sleep } from "../../../actors/clock.ts";
import { ActorError, Refusal } from "../../../actors/mod.ts";
import {
  buildManifest,
  chunkLength,
  HASH_BYTES,
  type HeldFile,
  type Manifest,
  matchesChunkHash,
  readManifest,
} from "../../sharing/mod.ts";
import { sameBytes } from "../../sharing/encodings.ts";
import type { Found } from "../protocol.ts";
import { provenanceOf } from "./local_copy.ts";
import type { DownloadContext } from "./download_context.ts";
import type { Repairs } from "./repairs.ts";

/**
 * A file that was modified within this time before its download may be incomplete, because the
 * program that writes it may have paused.
 */
const GROWTH_WINDOW_MS = 60_000;

/** The interval between checks whether a downloaded file has grown at its source. */
const GROWTH_POLL_INTERVAL_MS = 5_000;

/** Limited, because each check queries the tracker. */
const MAX_MONITORED_FILES = 20;

/**
 * A downloaded file's name and file ID, and the peers that it came from. Only those peers are
 * checked for a newer version, because other peers may share an unrelated file with the same name.
 */
export interface FetchedFile extends Pick<Found, "name" | "fileId"> {
  readonly from: readonly string[];
}

/** A downloaded file that is monitored for growth at its source. */
interface MonitoredFile {
  readonly file: FetchedFile;
  /** The file's name in the download folder. */
  readonly name: string;
  /** When monitoring stops if the source is unchanged, in milliseconds since the Unix epoch. */
  readonly end: number;
}

/**
 * Monitors downloads whose source was modified shortly before the download. If the source grows
 * soon afterwards, the rest is fetched, so that the user is not left with a truncated file. A
 * locally edited file is never replaced.
 */
export class GrowthMonitor {
  readonly #context: DownloadContext;
  readonly #repairs: Repairs;
  readonly #files = new Set<MonitoredFile>();
  /**
   * No monitored file stops being monitored before this time. When `MAX_MONITORED_FILES` is
   * reached, a new file whose monitoring would stop even earlier can be skipped without searching
   * the set.
   */
  #earliestEnd = -Infinity;
  #isPolling = false;

  constructor(context: DownloadContext, repairs: Repairs) {
    this.#context = context;
    this.#repairs = repairs;
  }

  /**
   * Starts to monitor a downloaded file if its source was modified recently. Does nothing if the
   * peer's `watch` option is off. If more than `MAX_MONITORED_FILES` files qualify, only the most
   * recently modified files are monitored.
   *
   * @param name the file's name in the download folder
   * @param writtenAt the source's modification time, in milliseconds since the Unix epoch
   */
  follow(file: FetchedFile, name: string, writtenAt: number | undefined): void {
    if (this.#context.args.watch !== true) return;
    const now = this.#context.ctx.clock.wall();
    // A modification time in the future is unreliable, so use the current time instead.
    const end = Math.min(writtenAt ?? -Infinity, now) + GROWTH_WINDOW_MS;
    if (end <= now || this.#files.size === MAX_MONITORED_FILES && end <= this.#earliestEnd) return;
    if (this.#files.size === MAX_MONITORED_FILES) {
      const oldest = [...this.#files].reduce((one, other) => other.end < one.end ? other : one);
      this.#earliestEnd = oldest.end;
      if (end <= oldest.end) return;
      this.#files.delete(oldest);
    }
    this.#files.add({ file, name, end });
    if (!this.#isPolling) void this.#pollUntilEmpty();
  }

  /** Also returns when the peer stops. */
  async #pollUntilEmpty(): Promise<void> {
    const { clock, signal } = this.#context.ctx;
    this.#isPolling = true;
    while (this.#files.size > 0) {
      await sleep(clock, GROWTH_POLL_INTERVAL_MS, signal);
      if (signal.aborted) return;
      for (const monitored of [...this.#files]) {
        const isFinished = await this.#checkAndComplete(monitored).catch((error: unknown) => {
          // Stop monitoring after an expected error. A new request still downloads the current
          // version.
          const isExpected = error instanceof Refusal || error instanceof ActorError;
          if (!signal.aborted && !isExpected) throw error;
          return true;
        });
        if (!isFinished) continue;
        this.#files.delete(monitored);
        this.#earliestEnd = -Infinity;
      }
    }
    this.#isPolling = false;
  }

  /** Downloads the rest if the source only appended data. Returns whether to stop monitoring. */
  async #checkAndComplete({ file, name, end }: MonitoredFile): Promise<boolean> {
    const { ctx, sharedFiles, emit } = this.#context;
    const local = sharedFiles.holder.find(file.fileId, name);
    if (local === undefined) return true;
    const newer = await findNewerVersion(this.#context, file);
    if (newer === undefined) return ctx.clock.wall() >= end;
    const holder = newer.holders[0]!;
    const complete = await fetchManifest(this.#context, newer.fileId, holder);
    const grew = await isPrefixOf(this.#context, local, complete, holder);
    if (grew) {
      await this.#repairs.run(
        { file: local.file, manifest: complete },
        "longer",
        ctx.signal,
        provenanceOf(newer),
      );
    }
    emit(grew ? "file.completed" : "file.outdated", { name, size: newer.size });
    // The source may keep growing.
    if (grew) this.follow({ ...file, fileId: newer.fileId }, name, complete.mtime);
    return true;
  }
}

/**
 * Returns the different version that the file's source peers now share, if there is one. The result
 * has at least one holder.
 */
async function findNewerVersion(
  { finder }: DownloadContext,
  file: FetchedFile,
): Promise<Found | undefined> {
  const { found } = await finder.find(file.name);
  const originals = found.filter(({ name, copy, kind }) =>
    name === file.name && copy !== true && kind === undefined
  );
  if (originals.some(({ fileId }) => fileId === file.fileId)) return undefined;
  return originals.map((other) => ({
    ...other,
    holders: other.holders.filter((holder) => file.from.includes(holder)),
  })).find(({ holders }) => holders.length > 0);
}

async function fetchManifest(
  { ctx, holders }: DownloadContext,
  fileId: string,
  holder: string,
): Promise<Manifest> {
  const reply = holders.links.query(holder, holders.ref(holder), (ref) => ref.ask.manifest(fileId));
  return readManifest(await reply, fileId, ctx.hashing);
}

/** Returns whether the file `local` is a strict prefix of the file that `complete` describes. */
async function isPrefixOf(
  context: DownloadContext,
  local: HeldFile,
  complete: Manifest,
  holder: string,
): Promise<boolean> {
  const { ctx } = context;
  const { file } = local;
  const { size, chunkSize, chunks } = complete;
  if (size <= file.size) return false;
  const wholeChunks = Math.floor(file.size / chunkSize);
  const prefix = await buildManifest(ctx, file, { chunkSize, signal: ctx.signal });
  const length = wholeChunks * HASH_BYTES;
  if (!sameBytes(prefix.chunks.subarray(0, length), chunks.subarray(0, length))) return false;
  if (file.size === wholeChunks * chunkSize) return true;
  return await isPrefixOfChunk(context, local, complete, holder, wholeChunks);
}

/**
 * Returns whether the local file's last, incomplete chunk equals the start of chunk `index` of the
 * longer file `complete`. That chunk must be downloaded for the comparison, because a hash cannot
 * verify part of a chunk.
 */
async function isPrefixOfChunk(
  { ctx, holders }: DownloadContext,
  { file }: HeldFile,
  complete: Manifest,
  holder: string,
  index: number,
): Promise<boolean> {
  const { fileId, size, chunkSize } = complete;
  const buffer = new ArrayBuffer(chunkSize);
  const reply = await holders.ports(fileId, undefined).fetch(holder, index, buffer, ctx.signal);
  const chunk = new Uint8Array(reply).subarray(0, chunkLength(size, chunkSize, index));
  if (!matchesChunkHash(ctx.hashing, complete, index, chunk)) return false;
  const prefix = new Uint8Array(file.size - index * chunkSize);
  await using open = await ctx.disk.open(file.path, "read");
  return await open.read(prefix, index * chunkSize) === prefix.length &&
    sameBytes(prefix, chunk.subarray(0, prefix.length));
}
