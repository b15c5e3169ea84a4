// Records which chunks of a partial file are verified, so that a download can resume after a crash.

import {
  type Disk,
  DiskError,
  type DiskFile,
  type FileStat,
  type Hashing,
} from "../../../actors/mod.ts";
import {
  decodeChecksummedLine,
  encodeChecksummedLine,
  formatRanges,
  parseRanges,
} from "../encodings.ts";
import { chunkCount, type Manifest } from "../manifest/manifest.ts";

const encoder = new TextEncoder();

type JournalPorts = { readonly disk: Disk; readonly hashing: Hashing };

/** The partial file's metadata at the time its journal was closed cleanly. */
type PartStamp = Pick<FileStat, "size" | "mtime" | "inode">;

/** Enough for a file of 1 TiB. */
const MAX_JOURNAL_BYTES = 64 * 2 ** 20;

export interface JournalContent {
  /** The chunks that were verified and written. A machine crash may have lost their data. */
  readonly verified: readonly number[];
  /** The partial file's metadata at closing, or undefined if the journal was not closed cleanly. */
  readonly closed: PartStamp | undefined;
  /** The length of the journal in bytes, up to the end of its last valid line. */
  readonly length: number;
}

/**
 * An append-only log of the verified chunks of a partial file. Each line has a checksum. The listed
 * chunks are trusted only if the journal ends with a `closed` line. Otherwise they are hashed
 * again, so appends need no sync.
 *
 * ```text
 * 5d41402a troupe-journal 1 <file id> <size> <chunk size>
 * 7d793037 verified 0-5,9
 * 2b1f0c11 closed <size> <mtime> <inode>
 * ```
 */
export class Journal {
  readonly #disk: Disk;
  readonly #hashing: Hashing;
  readonly #path: string;
  readonly #header: string;
  #file: DiskFile | undefined;
  #length: number;

  /** @param length the number of bytes to keep of the existing journal, or 0 to start a new one */
  constructor({ disk, hashing }: JournalPorts, path: string, manifest: Manifest, length: number) {
    this.#disk = disk;
    this.#hashing = hashing;
    this.#path = path;
    this.#header = headerOf(manifest);
    this.#length = length;
  }

  /** The entry survives a process crash, but may be lost in a machine crash. */
  async verified(sorted: readonly number[]): Promise<void> {
    await this.#append(`verified ${formatRanges(sorted)}`);
  }

  /** Syncs the journal, so that its entries survive a machine crash. */
  async sync(): Promise<void> {
    await this.#file?.sync();
  }

  /** Call this method only after the partial file has been synced and will not be written again. */
  async closed(stamp: PartStamp): Promise<void> {
    await this.#append(`closed ${stamp.size} ${stamp.mtime} ${stamp.inode}`);
    await this.sync();
  }

  /** Closes the file handle without writing a `closed` line. */
  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
  }

  async #append(payload: string): Promise<void> {
    this.#file ??= await this.#open();
    const bytes = encoder.encode(this.#line(payload));
    await this.#file.write(bytes, this.#length);
    this.#length += bytes.length;
  }

  /** Deferred until the first entry, because a small download finishes without one. */
  async #open(): Promise<DiskFile> {
    const fresh = this.#length === 0;
    if (fresh) await this.#disk.remove(this.#path);
    const file = await this.#disk.open(this.#path, fresh ? "create" : "write");
    try {
      if (fresh) {
        const header = encoder.encode(this.#line(this.#header));
        await file.write(header, 0);
        this.#length = header.length;
      } else await file.truncate(this.#length);
      return file;
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  #line(payload: string): string {
    return encodeChecksummedLine(this.#hashing, payload);
  }
}

/**
 * Reads the journal of the partial file for `manifest`, ignoring a truncated last line. Returns
 * "none" if there is no journal, and "foreign" if the file belongs to another download or cannot be
 * parsed.
 */
export async function readJournal(
  { disk, hashing }: JournalPorts,
  path: string,
  manifest: Manifest,
): Promise<JournalContent | "none" | "foreign"> {
  let bytes: Uint8Array;
  try {
    bytes = await disk.readFile(path, MAX_JOURNAL_BYTES);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (error.code === "ENOENT") return "none";
    if (["EFBIG", "ELOOP", "EISDIR", "EINVAL"].includes(error.code)) return "foreign";
    throw error;
  }
  const content = parseJournal(hashing, bytes, manifest);
  if (content !== undefined) return content;
  // A truncated header means that the journal was never completely created.
  const isPartialHeader = encodeChecksummedLine(hashing, headerOf(manifest)).startsWith(
    new TextDecoder().decode(bytes),
  );
  return isPartialHeader ? "none" : "foreign";
}

/** @internal Parses a journal. Returns undefined if its header does not match `manifest`. */
export function parseJournal(
  hashing: Hashing,
  bytes: Uint8Array,
  manifest: Manifest,
): JournalContent | undefined {
  // Decode as Latin-1, so that string indexes equal byte offsets in the file.
  const text = new TextDecoder("latin1").decode(bytes);
  const count = chunkCount(manifest.size, manifest.chunkSize);
  const verified = new Set<number>();
  let closed: PartStamp | undefined;
  let length = 0;
  for (;;) {
    const end = text.indexOf("\n", length);
    if (end < 0) break;
    const payload = decodeChecksummedLine(hashing, text.slice(length, end));
    if (payload === undefined) break;
    if (length === 0) {
      if (payload !== headerOf(manifest)) return undefined;
    } else {
      const entry = parseEntry(payload, count);
      if (entry === undefined) break;
      if ("chunks" in entry) { for (const index of entry.chunks) verified.add(index); }
      closed = "chunks" in entry ? undefined : entry;
    }
    length = end + 1;
  }
  if (length === 0) return undefined;
  // Invalid data at the end means that a later download attempt crashed while appending. The
  // journal then no longer counts as cleanly closed.
  if (length < text.length) closed = undefined;
  return { verified: [...verified].sort((a, b) => a - b), closed, length };
}

/** Returns `undefined` for an invalid line. Chunk indexes must be below `count`. */
function parseEntry(
  payload: string,
  count: number,
): PartStamp | { readonly chunks: readonly number[] } | undefined {
  const [kind, first, second, third] = payload.split(" ");
  if (kind === "verified" && first !== undefined) {
    const chunks = parseRanges(first, count);
    return chunks && { chunks };
  }
  if (kind !== "closed" || third === undefined) return undefined;
  return { size: Number(first), mtime: Number(second), inode: third };
}

function headerOf({ fileId, size, chunkSize }: Manifest): string {
  return `troupe-journal 1 ${fileId} ${size} ${chunkSize}`;
}
