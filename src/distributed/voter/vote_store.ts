// Creates, reads and writes a peer's vote record on disk. Also damages records for fault injection.

import { type Disk, DiskError, type DiskFile, toError } from "../../actors/mod.ts";
import {
  compareConfig,
  type Config,
  createTornWrite,
  decodeRecord,
  type DurableRecord,
  encodeRecord,
  encodeSlot,
  firstRecord,
  readSlots,
  type RecordRead,
  SLOT_FILE_BYTES,
} from "../election/mod.ts";
import { peerOf } from "./voter_id.ts";
import { replaceFile } from "../../actors/replace_file.ts";

const RECORD_FILE_NAME = "election";

export function voteRecordPath(folder: string): string {
  return `${folder}/${RECORD_FILE_NAME}`;
}

/** Returns undefined if the file does not exist. */
async function readRecord(disk: Disk, folder: string): Promise<Uint8Array | undefined> {
  try {
    return await disk.readFile(voteRecordPath(folder));
  } catch (error) {
    if (error instanceof DiskError && error.code === "ENOENT") return undefined;
    throw error;
  }
}

/** The result of reading a vote record, with the voter ID that the peer must use. */
interface StoredVoteRecord {
  readonly voter: string;
  readonly disk: RecordRead;
}

/**
 * Stores a peer's vote record in a file with two slots that are written alternately. A vote then
 * needs one durable write, which takes a tenth of the time of writing and renaming a new file.
 */
export class VoteStore {
  readonly #disk: Disk;
  readonly #folder: string;
  #file: DiskFile | undefined;
  /** The slot of the latest vote record. Undefined until a record has been read or created. */
  #latest: { readonly slot: number } | undefined;
  /** The sequence number of the last attempted write. */
  #writes = 0;

  constructor(disk: Disk, folder: string) {
    this.#disk = disk;
    this.#folder = folder;
  }

  get #path(): string {
    return voteRecordPath(this.#folder);
  }

  /** A missing or damaged record is reported in the result. */
  async read(peer: string): Promise<StoredVoteRecord> {
    const file = await readRecord(this.#disk, this.#folder);
    if (file === undefined) return { voter: peer, disk: { kind: "missing" } };
    const slots = readSlots(file);
    if (slots.kind === "damaged") return { voter: peer, disk: { kind: "torn", why: slots.why } };
    this.#latest = { slot: slots.slot };
    this.#writes = slots.write;
    const disk = decodeRecord(slots.record, peer);
    // The record may be stored under a voter ID with a suffix, such as `peer-3#mh2k1x4a`. If that
    // ID belongs to this peer, decode the record again under that ID.
    if (disk.kind !== "foreign" || peerOf(disk.owner) !== peer) return { voter: peer, disk };
    return { voter: disk.owner, disk: decodeRecord(slots.record, disk.owner) };
  }

  /** Resolves when `record` would survive a machine crash. A failure keeps the previous record. */
  async write(record: DurableRecord, voter: string): Promise<void> {
    const bytes = encodeRecord(record, voter);
    if (this.#latest === undefined) return await this.create(record, voter);
    this.#file ??= await this.#pendingWrites();
    const slot = 1 - this.#latest.slot;
    const write = encodeSlot(bytes, ++this.#writes, slot);
    await this.#file.write(write.bytes, write.position);
    this.#latest = { slot };
  }

  /**
   * Opens the file in advance, so that the first vote is written faster. Errors are ignored,
   * because `write()` tries to open the file again.
   */
  async preopen(): Promise<void> {
    this.#file ??= await this.#pendingWrites().catch(() => undefined);
  }

  #pendingWrites(): Promise<DiskFile> {
    return this.#disk.open(this.#path, "durable");
  }

  /** Atomically replaces the file with a new file that contains only `record`. */
  async create(record: DurableRecord, voter: string): Promise<void> {
    const temporary = `${this.#path}.new`;
    await this[Symbol.asyncDispose]();
    const paths = { folder: this.#folder, path: this.#path, temporary };
    await replaceFile(this.#disk, paths, async (file) => {
      await file.truncate(SLOT_FILE_BYTES);
      const { bytes, position } = encodeSlot(encodeRecord(record, voter), 1, 0);
      await file.write(bytes, position);
    });
    this.#writes = 1;
    this.#latest = { slot: 0 };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }
}

/** Queues the writes of a vote record, so that they reach the disk one at a time and in order. */
export class VoteWriteQueue {
  readonly #file: VoteStore;
  #last: Promise<void> = Promise.resolve();
  #pendingWrites = 0;

  constructor(file: VoteStore) {
    this.#file = file;
  }

  /** Calls `done` when the record is durable, or with the error if the write fails. */
  add(record: DurableRecord, voter: string, done: (error: Error | undefined) => void): void {
    const write = (): Promise<void> => this.#file.write(record, voter);
    // Start at once if the queue is empty, so that the disk works while the election sends its
    // messages.
    const written = this.#pendingWrites++ === 0 ? write() : this.#last.then(write);
    const over = (error: Error | undefined): void => {
      this.#pendingWrites--;
      done(error);
    };
    // Report a failure through `done` and keep the queue usable, because the next write may
    // succeed.
    this.#last = written.then(() => over(undefined), (error) => over(toError(error)));
  }

  /** Waits for all queued writes, and then closes the file. */
  async close(): Promise<void> {
    await this.#last;
    await this.#file[Symbol.asyncDispose]();
  }
}

interface ProvisionedPeer {
  readonly id: string;
  /** The initial voter set. */
  readonly electorate: readonly string[];
  /** The folder for the vote record. */
  readonly state: string;
  readonly disk: Disk;
}

/**
 * Writes the initial vote record (the file that stores a peer's votes) of each new peer. Call this
 * function before the peers start, because a peer that finds no record assumes that it lost its
 * votes, and does not vote.
 *
 * If some peers already have records, a new peer receives the newest voter set from those records.
 * If it received its own initial set instead, two different sets could have the same version and
 * elect two trackers (leaders) in one term.
 *
 * A peer that is in the stored voter set but has no record has really lost its votes, and gets no
 * new record. Returns the IDs of those peers.
 */
export async function provisionVoteRecords(
  peers: readonly ProvisionedPeer[],
): Promise<readonly string[]> {
  let known: Config | undefined;
  let ran = false;
  const newPeers: { readonly file: VoteStore; readonly peer: ProvisionedPeer }[] = [];
  for (const peer of peers) {
    const file = new VoteStore(peer.disk, peer.state);
    const { disk: found } = await file.read(peer.id);
    if (found.kind === "missing") newPeers.push({ file, peer });
    if (found.kind !== "ok") continue;
    const { config, incarnation } = found.record;
    ran ||= incarnation > 0;
    if (!known || compareConfig(config.epoch, config.version, known) > 0) known = config;
  }
  const isListed = (id: string): boolean => known?.voters.map(peerOf).includes(id) === true;
  const lost = newPeers.map(({ peer }) => peer.id).filter((id) => ran && isListed(id));
  // Write concurrently, because a disk can sync many files in about the time of one.
  const written = await Promise.allSettled(newPeers.map(async ({ file, peer }) => {
    if (lost.includes(peer.id)) return;
    const first = firstRecord(peer.electorate);
    await file.create({ ...first, config: known ?? first.config }, peer.id);
  }));
  for (const result of written) if (result.status === "rejected") throw result.reason;
  return lost;
}

/**
 * Injects a torn write into the vote record in `folder`. The peer must be stopped. Returns false if
 * there is no intact record to damage.
 */
export async function tearVoteRecord(disk: Disk, folder: string): Promise<boolean> {
  const record = await readRecord(disk, folder);
  const torn = record && createTornWrite(record);
  if (torn === undefined) return false;
  await using file = await disk.open(voteRecordPath(folder), "write");
  await file.write(torn.bytes, torn.position);
  await file.sync();
  return true;
}

/** Deletes all files under `folder` to simulate a lost disk. The peer must be stopped. */
export async function wipeStateFolder(disk: Disk, folder: string): Promise<void> {
  for (const { name, kind } of await disk.list(folder)) {
    const path = `${folder}/${name}`;
    if (kind === "directory") await wipeStateFolder(disk, path);
    else await disk.remove(path);
  }
  await disk.syncDirectory(folder);
}
