// Persists a peer's file index as an append-only log of records, removals and tombstones.

import type { Clock, Disk, DiskFile, Hashing } from "../../../actors/mod.ts";
import { DiskError } from "../../../actors/mod.ts";
import type { HashingPorts } from "./build_manifest.ts";
import {
  decodeFormat1,
  decodeStoreEntry,
  type EncodedStoreEntry,
  encodeStoreEntry,
  type KnownPath,
  type StoreEntry,
} from "./store_entries.ts";
import type { Tombstone } from "../catalogue/record.ts";
import { LargeMap } from "../../../actors/util/large_collections.ts";
import { decodeChecksummedLine, encodeChecksummedLine } from "../encodings.ts";
import { TimeSlicer } from "../time_slicer.ts";
import { replaceFile } from "../../../actors/replace_file.ts";

/** The maximum size of a store. A larger store is discarded. */
const MAX_STORE_BYTES = 256 * 2 ** 20;

/**
 * A margin that avoids frequent compaction of a small store file. Compaction is considered when the
 * file has more than `2 * live entries + SLACK_ENTRIES` entries.
 */
const SLACK_ENTRIES = 100;

/** The maximum number of entries in one line of the store file. Each line has one checksum. */
const LINE_ENTRIES = 256;

/** The number of bytes that are read from the store in one disk call. */
const READ_BYTES = 2 ** 20;

/** The format that is written. Format 1 had one file per line, and no removals or tombstones. */
const FORMAT = 2;

/** The error codes for a store that is missing, or that is too large and is discarded. */
const NO_STORE_CODES: readonly string[] = ["ENOENT", "ENOTDIR", "EFBIG"];

const LINE_END = "\n".charCodeAt(0);

const encoder = new TextEncoder();

/**
 * Rejects with a `DiskError` if the folder that is being written is no longer the folder that was
 * read, such as after a mount. Call it after opening the file. A later mount is harmless: the open
 * file stays on its disk, and the rename of a temporary file fails.
 */
export type DiskCheck = () => Promise<void>;

/** The current entries of a store. */
export interface StoreContents {
  readonly known: readonly KnownPath[];
  readonly tombstones: readonly Tombstone[];
  /** The path of the store, if entries were lost because it is damaged or unreadable. */
  readonly damaged?: string;
}

/**
 * Stores manifests and deletions, so that a restart neither hashes a file again nor changes a
 * decision. Each line holds a batch of entries and a checksum. A damaged line loses only its own
 * entries. Calls must not overlap.
 *
 * @example
 * ```ts
 * const store = new ManifestStore(ctx, "/home/ada/.troupe/state/peer-1/manifests", "peer-1");
 * const { known, tombstones } = await store.load();
 * await store.save([changed, removedPath], () => Promise.resolve(allNotes));
 * ```
 */
export class ManifestStore {
  readonly #disk: Disk;
  readonly #hashing: Hashing;
  readonly #clock: Clock;
  readonly #path: string;
  readonly #owner: string;
  #entries = 0;
  /** The number of entries above which the store is compacted. */
  #maxEntries = SLACK_ENTRIES;
  /** The bytes up to the end of the last complete line, or 0 if the file must be rewritten. */
  #length = 0;
  /** A change means that the store file was replaced, such as by mounting another disk. */
  #inode: string | undefined;

  /**
   * @param owner the ID of the peer that writes the store file. An existing file with a different
   * owner is renamed to `*.foreign`.
   */
  constructor({ disk, hashing, clock }: HashingPorts, path: string, owner: string) {
    this.#disk = disk;
    this.#hashing = hashing;
    this.#clock = clock;
    this.#path = path;
    this.#owner = owner;
  }

  /**
   * Reads the current entries. A store in format 1 is converted by the next {@linkcode save}. Call
   * this method once, before the first `save`.
   *
   * @param ifUnreadable whether a store that exists but cannot be read counts as empty, or causes
   * a `DiskError`
   */
  async load(ifUnreadable: "empty" | "throw" = "empty"): Promise<StoreContents> {
    const empty = { known: [], tombstones: [] };
    const lost = { ...empty, damaged: this.#path };
    let bytes: Uint8Array;
    try {
      bytes = await this.#read();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (ifUnreadable === "throw" && !NO_STORE_CODES.includes(error.code)) throw error;
      return ["ENOENT", "ENOTDIR"].includes(error.code) ? empty : lost;
    }
    const decoder = new TextDecoder();
    let end = bytes.indexOf(LINE_END);
    const header = decodeChecksummedLine(
      this.#hashing,
      decoder.decode(bytes.subarray(0, Math.max(0, end))),
    );
    const format = [1, FORMAT].find((format) => header === this.#header(format));
    if (format === undefined) {
      if (bytes.length > 0) await this.#disk.rename(this.#path, `${this.#path}.foreign`);
      return header === undefined ? lost : empty;
    }
    const known = new LargeMap<KnownPath>();
    const tombstones: Tombstone[] = [];
    const slicer = new TimeSlicer(this.#clock);
    let [start, isDamaged] = [end + 1, false];
    for (;; start = end + 1) {
      end = bytes.indexOf(LINE_END, start);
      if (end < 0) break;
      const notes = this.#parse(decoder.decode(bytes.subarray(start, end)), format);
      isDamaged ||= notes.length === 0;
      for (const note of notes) {
        if (typeof note === "string") known.delete(note);
        else if ("deletedAt" in note) tombstones.push(note);
        else known.set(note.file.path, note);
        this.#entries++;
      }
      await slicer.yieldIfDue();
    }
    // The next append overwrites an incomplete last line.
    this.#length = format === FORMAT && !isDamaged ? start : 0;
    this.#maxEntries = 2 * (known.size + tombstones.length) + SLACK_ENTRIES;
    return { known: [...known.values()], tombstones, ...(isDamaged && { damaged: this.#path }) };
  }

  /**
   * Appends `changes`, and resolves when they are on disk. The store is rewritten instead if it is
   * missing, was replaced, has an old format or is mostly outdated.
   *
   * @param all returns all current entries, including `changes`
   * @throws DiskError
   */
  async save(
    changes: readonly StoreEntry[],
    all: () => Promise<readonly StoreEntry[]>,
    checkDisk?: DiskCheck,
  ): Promise<void> {
    if (!await this.#isAppendable()) return await this.rewrite(await all(), checkDisk);
    await this.#append(changes, checkDisk);
    if (this.#entries <= this.#maxEntries) return;
    const current = await all();
    this.#maxEntries = 2 * current.length + SLACK_ENTRIES;
    // Rewrite the store only if many entries are outdated. A store that has only grown cannot be
    // compacted.
    if (this.#entries > 1.5 * current.length + SLACK_ENTRIES / 2) {
      await this.rewrite(current, checkDisk);
    }
  }

  /** Atomically replaces the store's whole content with the given entries. @throws DiskError */
  async rewrite(entries: readonly StoreEntry[], checkDisk?: DiskCheck): Promise<void> {
    const header = encoder.encode(encodeChecksummedLine(this.#hashing, this.#header(FORMAT)));
    const temporary = `${this.#path}.new`;
    const folder = this.#path.replace(/[/\\][^/\\]*$/, "") || "/";
    let end = 0;
    try {
      await replaceFile(this.#disk, { folder, path: this.#path, temporary }, async (file) => {
        await checkDisk?.();
        await file.write(header, 0);
        end = await this.#write(file, entries, header.length);
      });
    } catch (error) {
      // Remove the incomplete temporary file, because the disk may be full.
      await this.#disk.remove(temporary).catch(() => {});
      throw error;
    }
    this.#inode = (await this.#disk.stat(this.#path))?.inode;
    this.#entries = entries.length;
    this.#maxEntries = 2 * entries.length + SLACK_ENTRIES;
    this.#length = end;
  }

  /** Returns the text of the store's first line, which names the format version and the owner. */
  #header(format: number): string {
    return `troupe-manifests ${format} ${JSON.stringify(this.#owner)}`;
  }

  /** Returns an empty array if the line's checksum is wrong. */
  #parse(line: string, format: number): StoreEntry[] {
    const payload = decodeChecksummedLine(this.#hashing, line);
    if (payload === undefined) return [];
    if (format === 1) return [decodeFormat1(payload)];
    return (JSON.parse(payload) as EncodedStoreEntry[]).map(decodeStoreEntry);
  }

  async #read(): Promise<Uint8Array> {
    await using file = await this.#disk.open(this.#path, "read");
    const { size, inode } = await file.stat();
    this.#inode = inode;
    if (size > MAX_STORE_BYTES) throw new DiskError("EFBIG", "read", this.#path);
    const bytes = new Uint8Array(size);
    const slicer = new TimeSlicer(this.#clock);
    let length = 0;
    while (length < size) {
      const read = await file.read(bytes.subarray(length, length + READ_BYTES), length);
      if (read === 0) break;
      length += read;
      await slicer.yieldIfDue();
    }
    return bytes.subarray(0, length);
  }

  /** Returns `false` if the file has an old format, or was removed, replaced or truncated. */
  async #isAppendable(): Promise<boolean> {
    const stat = this.#length === 0 ? undefined : await this.#disk.stat(this.#path);
    return stat !== undefined && stat.inode === this.#inode && stat.size >= this.#length;
  }

  async #append(notes: readonly StoreEntry[], checkDisk?: DiskCheck): Promise<void> {
    if (notes.length === 0) return;
    await using file = await this.#disk.open(this.#path, "write");
    await checkDisk?.();
    // Cut off any data that a failed append left behind. If the new lines were shorter than that
    // data, its end would otherwise remain in the file.
    if ((await file.stat()).size > this.#length) await file.truncate(this.#length);
    const end = await this.#write(file, notes, this.#length);
    await file.sync();
    this.#length = end;
    this.#entries += notes.length;
  }

  /** Returns the position after the last line. */
  async #write(file: DiskFile, entries: readonly StoreEntry[], position: number): Promise<number> {
    const slicer = new TimeSlicer(this.#clock);
    for (let i = 0; i < entries.length; i += LINE_ENTRIES) {
      const payload = JSON.stringify(entries.slice(i, i + LINE_ENTRIES).map(encodeStoreEntry));
      const bytes = encoder.encode(encodeChecksummedLine(this.#hashing, payload));
      await file.write(bytes, position);
      position += bytes.length;
      await slicer.yieldIfDue();
    }
    return position;
  }
}
