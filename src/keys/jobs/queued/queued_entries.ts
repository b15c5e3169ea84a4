// The entries of a key's queued jobs, as one transaction sees and changes them.

import { JOB_ENTRIES_METHOD } from "../../../actors/key_protocol/storage.ts";
import { applyOverlay, type Changes, type Overlay } from "../../state/changes.ts";
import { encodeId, idAfter } from "../../storage/entry_ids.ts";
import { readUnchanged } from "../../storage/entry_pages.ts";
import type { JobId, Position } from "../schedule.ts";
import { jobsIn, selectEntry } from "../stored_jobs.ts";
import type { EntryRange, StoredEntry } from "../../storage/records.ts";
import type { SavedData } from "../../state/saved_data.ts";
import type { EntryCache } from "./entry_cache.ts";
import {
  AFTER_QUEUED,
  type IdEntry,
  isQueued,
  type Lane,
  movingIdsIn,
  queuedIdsIn,
} from "./stored_lanes.ts";

/** The number of records that are read at a time. Each can have 4 MiB. */
export const RECORDS_PER_READ = 100;

export class QueuedEntries {
  readonly #saved: SavedData;
  readonly #changes: Changes;
  readonly #lanes: ReadonlyMap<string, Lane>;
  readonly #cache: EntryCache;
  /** The entries as earlier transactions have left them, by {@linkcode toAddress}. */
  readonly #earlier = new Map<string, Promise<string | undefined>>();
  /** The entries that the cache receives if the transaction finishes. */
  readonly #known = new Map<string, string | null>();

  /** @param lanes the lanes before the transaction */
  constructor(
    saved: SavedData,
    cache: EntryCache,
    changes: Changes,
    lanes: ReadonlyMap<string, Lane>,
  ) {
    this.#saved = saved;
    this.#cache = cache;
    this.#changes = changes;
    this.#lanes = lanes;
  }

  commit(): void {
    for (const [address, json] of this.#known) this.#cache.set(address, json);
  }

  /** Returns a job's record as JSON. A repeated call does not read again. */
  readRecord(name: string, position: Position): Promise<string | undefined> {
    return this.#read(jobsIn(name), position);
  }

  /** Reads the jobs with one request if no other jobs lie between them, as is usual. */
  async prefetchRecords(name: string, positions: readonly Position[]): Promise<void> {
    const collection = jobsIn(name);
    const missing = positions.filter((each) => this.#find(collection, each) === undefined).sort();
    const [from] = missing;
    if (from === undefined) return;
    const limit = missing.length + this.#cache.planReadAhead(from, missing.length);
    const unsaved = [this.#changes, ...this.#listUnsaved()];
    const page = await this.#readStored({
      collection,
      from,
      to: AFTER_QUEUED,
      reverse: false,
      limit,
    });
    this.#cache.noteRead(page);
    for (const [position, json] of page) {
      const isChanged = unsaved.some((each) => each.findEntry(collection, position) !== undefined);
      if (!isChanged) this.#known.set(toAddress(collection, position), json as string);
    }
  }

  setRecord(name: string, position: Position, json: string | null): void {
    this.#changes.setEntry(jobsIn(name), position, json);
    // A record that moves out of a lane is changed without this class from then on.
    if (isQueued({ position })) this.#known.set(toAddress(jobsIn(name), position), json);
  }

  /** Returns the first `limit` jobs after the position `after`. */
  async listRecords(name: string, after: Position, limit: number): Promise<[Position, string][]> {
    const from = idAfter(after);
    const range = { collection: jobsIn(name), from, to: AFTER_QUEUED, reverse: false, limit };
    const overlay: Overlay = { isCleared: !this.#lanes.has(name), entries: new Map() };
    for (const changes of [this.#changes, ...this.#listUnsaved()].reverse()) {
      changes.addTo(overlay, range);
    }
    const read = (rest: EntryRange): Promise<StoredEntry[]> => this.#readStored(rest);
    const stored = overlay.isCleared ? [] : await readUnchanged(read, range, overlay);
    return applyOverlay(stored, overlay, range) as [Position, string][];
  }

  async readId(name: string, id: JobId): Promise<IdEntry> {
    const json = await this.#read(queuedIdsIn(name), encodeId(id), this.#lanes.has(name));
    return json === undefined ? { begun: [] } : JSON.parse(json);
  }

  setId(name: string, id: JobId, entry: IdEntry): void {
    const isEmpty = entry.waiting === undefined && entry.begun.length === 0;
    const json = isEmpty ? null : JSON.stringify(entry);
    const storedId = encodeId(id);
    this.#changes.setEntry(queuedIdsIn(name), storedId, json);
    this.#known.set(toAddress(queuedIdsIn(name), storedId), json);
  }

  async readMoving(name: string, id: JobId): Promise<Position[]> {
    return JSON.parse(await this.#read(movingIdsIn(name), encodeId(id)) ?? "[]");
  }

  setMoving(name: string, id: JobId, positions: readonly Position[]): void {
    const json = positions.length === 0 ? null : JSON.stringify(positions);
    this.#changes.setEntry(movingIdsIn(name), encodeId(id), json);
  }

  /** Reads an ID ahead of its use, so that the reads of several operations overlap. */
  prefetchId(name: string, id: JobId): void {
    this.readId(name, id).catch(() => {});
  }

  /** Returns an entry that needs no read, or null if it is known to be removed. */
  #find(collection: string, id: string): string | null | undefined {
    const own = this.#changes.findEntry(collection, id) as string | null | undefined;
    if (own !== undefined) return own;
    const address = toAddress(collection, id);
    return this.#known.get(address) ?? this.#cache.get(address);
  }

  async #read(collection: string, id: string, mayExist = true): Promise<string | undefined> {
    const found = this.#find(collection, id);
    if (found !== undefined || !mayExist) return found ?? undefined;
    const address = toAddress(collection, id);
    if (!this.#earlier.has(address)) this.#earlier.set(address, this.#readEarlier(collection, id));
    return await this.#earlier.get(address);
  }

  async #readEarlier(collection: string, id: string): Promise<string | undefined> {
    for (const changes of this.#listUnsaved()) {
      const value = changes.findEntry(collection, id) as string | null | undefined;
      if (value !== undefined) return value ?? undefined;
    }
    return (await this.#readStored(selectEntry(collection, id)))[0]?.[1] as string | undefined;
  }

  #readStored(range: EntryRange): Promise<StoredEntry[]> {
    return this.#saved.read(JOB_ENTRIES_METHOD, range);
  }

  /** Returns the changes of finished transactions to the jobs, latest first. */
  #listUnsaved(): Changes[] {
    return this.#saved.addUnsaved([]).flatMap(({ jobs }) => jobs ?? []);
  }
}

function toAddress(collection: string, id: string): string {
  return `${id} ${collection}`;
}
