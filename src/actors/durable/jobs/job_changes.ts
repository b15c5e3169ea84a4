// The changes that one transaction makes to the jobs of its key.

import { TransactionError } from "../../errors.ts";
import { applyOverlay, type Changes, type Overlay } from "../changes.ts";
import { encodeId } from "../entry_ids.ts";
import { readUnchanged } from "../entry_pages.ts";
import { JOB_ENTRIES_METHOD } from "../../key_protocol/storage.ts";
import type { EntryRange, StoredEntry } from "../records.ts";
import type { SavedData } from "../saved_data.ts";
import type { Participant } from "../transaction.ts";
import { type JobIndex, QueueDraft } from "./job_index.ts";
import type { KeyJobs } from "./key_jobs.ts";
import { type BegunJob, type JobId, LAST_POSITION, type Position, toPosition } from "./schedule.ts";
import { idsIn, type JobRecord, jobsIn, selectEntry } from "./stored_jobs.ts";
import {
  addWaiting,
  countPageJobs,
  type LoadedJob,
  MIN_PAGE_JOBS,
  mustAdvance,
  needsPage,
  removeWaiting,
  setPage,
  takeDueJobs,
} from "./waiting_jobs.ts";

/**
 * Operations take effect in the order of their calls. Most need stored data, so they are queued, and
 * the transaction waits for {@linkcode prepare}.
 */
export class JobChanges implements Participant {
  readonly #jobs: KeyJobs;
  readonly #saved: SavedData;
  readonly #changes: Changes;
  #index!: JobIndex;
  readonly #begun: LoadedJob[] = [];
  #started = 0;
  readonly #drafts = new Map<string, QueueDraft>();
  readonly #loaded: Promise<void>;
  #last: Promise<unknown>;
  #isPreparing = false;

  /** @param changes receives the changes to the entries under the second name */
  constructor(jobs: KeyJobs, changes: Changes) {
    this.#jobs = jobs;
    this.#saved = jobs.transactions.saved;
    this.#changes = changes;
    this.#loaded = jobs.load().then((index) => {
      this.#index = index;
      this.#started = index.started;
    });
    this.#last = this.#loaded;
  }

  /** Adds a waiting job, in place of the waiting job with the same ID. */
  add(name: string, job: Omit<LoadedJob, "position">, due: number): void {
    const { idempotencyKey, id, record } = job;
    const earlier = id === undefined ? undefined : this.#lookUp(name, id);
    void this.#enqueue(async () => {
      if (id !== undefined) this.#removeWaiting(name, id, await earlier);
      const position = toPosition(due, ++this.#started);
      this.#changes.setEntry(jobsIn(name), position, record);
      if (id !== undefined) this.#changes.setEntry(idsIn(name), encodeId(id), `"${position}"`);
      const draft = this.#draftOf(name);
      const { concurrency } = this.#jobs.definitionOf(name);
      const added = { position, idempotencyKey, id, record };
      draft.waiting = addWaiting(draft.waiting, added, concurrency);
    });
  }

  cancel(name: string, id: JobId, aborts: boolean): Promise<boolean> {
    const earlier = this.#lookUp(name, id);
    return this.#enqueue(async () => {
      const wasWaiting = this.#removeWaiting(name, id, await earlier);
      const begun = this.#draftOf(name).filterBegun((job) => job.id === id);
      if (!aborts) return wasWaiting && begun.length === 0;
      for (const job of begun) this.#removeBegun(name, job);
      return wasWaiting || begun.length > 0;
    });
  }

  end(name: string, job: BegunJob): void {
    void this.#enqueue(() => this.#removeBegun(name, job));
  }

  /** Replaces the progress of a job that has begun. */
  update(name: string, job: BegunJob): void {
    void this.#enqueue(() => {
      const draft = this.#draftOf(name);
      if (draft.hasBegun(job.idempotencyKey)) draft.setBegun(job.idempotencyKey, job);
    });
  }

  /** Begins the jobs that are due and have a place. */
  async prepare(): Promise<void> {
    this.#isPreparing = true;
    await this.#last;
    const now = this.#saved.cell.sender.clock.wall();
    for (const name of this.#index.queues.keys()) this.#draftOf(name);
    for (const [name, draft] of this.#drafts) {
      const { concurrency } = this.#jobs.definitionOf(name);
      while (mustAdvance(draft.waiting, concurrency - draft.begunCount, now)) {
        if (needsPage(draft.waiting)) {
          const first = await this.#listWaiting(name, draft, concurrency);
          draft.waiting = setPage(draft.waiting, first, concurrency);
        }
        const { taken, rest } = takeDueJobs(draft.waiting, concurrency - draft.begunCount, now);
        draft.waiting = rest;
        for (const job of taken) this.#begin(name, job, now);
      }
    }
  }

  commit(): void {
    this.#index.apply(this.#started, this.#drafts);
    this.#jobs.adopt(this.#begun);
  }

  #begin(name: string, job: LoadedJob, now: number): void {
    const { position, idempotencyKey, id } = job;
    const begun = { position, idempotencyKey, id, at: Math.floor(now), attempts: 0, error: null };
    this.#draftOf(name).setBegun(idempotencyKey, begun);
    if (id !== undefined) this.#changes.setEntry(idsIn(name), encodeId(id), null);
    this.#begun.push(job);
  }

  #enqueue<T>(operation: () => T): Promise<Awaited<T>> {
    if (this.#isPreparing) {
      throw new TransactionError(
        "A job was started or cancelled after its method had returned. Await that code in the " +
          "method, or use await ctx.transaction(() => { ... }).",
      );
    }
    const result = this.#last.then(operation) as Promise<Awaited<T>>;
    // A failure also rejects `prepare()`, unless the transaction has failed for another reason.
    result.catch(() => {});
    this.#last = result;
    return result;
  }

  #draftOf(name: string): QueueDraft {
    let draft = this.#drafts.get(name);
    if (draft === undefined) {
      draft = new QueueDraft(this.#index.queues.get(name));
      this.#drafts.set(name, draft);
    }
    return draft;
  }

  #removeBegun(name: string, { position, idempotencyKey }: BegunJob): void {
    this.#changes.setEntry(jobsIn(name), position, null);
    this.#draftOf(name).setBegun(idempotencyKey, null);
  }

  /** @param earlier the result of `#lookUp()` */
  #removeWaiting(name: string, id: JobId, earlier: string | null | undefined): boolean {
    const own = this.#changes.findEntry(idsIn(name), encodeId(id)) as string | null | undefined;
    const json = own === undefined ? earlier : own;
    if (typeof json !== "string") return false;
    const position: Position = JSON.parse(json);
    const draft = this.#draftOf(name);
    this.#changes.setEntry(jobsIn(name), position, null);
    this.#changes.setEntry(idsIn(name), encodeId(id), null);
    draft.waiting = removeWaiting(draft.waiting, position);
    return true;
  }

  /** Reads the entry of `id` as earlier transactions have left it. Lookups overlap. */
  #lookUp(name: string, id: JobId): Promise<string | null | undefined> {
    const range = selectEntry(idsIn(name), encodeId(id));
    const lookup = this.#loaded.then(async () => {
      if (!this.#index.queues.get(name)?.waiting.count) return null;
      for (const changes of this.#listUnsaved()) {
        const value = changes.findEntry(range.collection, range.from);
        if (value !== undefined) return value as string | null;
      }
      return (await readJobEntries(this.#saved, range))[0]?.[1] as string | undefined;
    });
    lookup.catch(() => {});
    return lookup;
  }

  /** Returns the first waiting jobs: about a page, and at least the minimum if that many wait. */
  async #listWaiting(name: string, draft: QueueDraft, concurrency: number): Promise<LoadedJob[]> {
    const { count, recordSize } = draft.waiting;
    const next = draft.waiting.next as Position;
    // A job that has begun keeps its entry, which follows `next` if the clock was set back.
    const begun = draft.filterBegun(({ position }) => position >= next);
    const skipped = new Set(begun.map(({ position }) => position));
    const limit = Math.min(count, countPageJobs(recordSize, concurrency)) + skipped.size;
    const range = {
      collection: jobsIn(name),
      from: next,
      to: LAST_POSITION,
      reverse: false,
      limit,
    };
    const overlay: Overlay = { isCleared: false, entries: new Map() };
    for (const changes of [this.#changes, ...this.#listUnsaved()].reverse()) {
      changes.addTo(overlay, range);
    }
    const unsaved = [...overlay.entries.values()].filter((value) => value !== null);
    const needed = Math.min(count, MIN_PAGE_JOBS);
    let stored: StoredEntry[] = [];
    if (unsaved.length !== count + skipped.size) {
      const read = (rest: EntryRange) => readJobEntries(this.#saved, rest);
      const minimum = needed + skipped.size;
      // Large records end the read early, and nothing is known about the jobs after them.
      stored = await readUnchanged(read, range, overlay, ({ length }) => length >= minimum);
      range.limit = Math.max(minimum, Math.min(limit, stored.length));
    }
    const entries = applyOverlay(stored, overlay, range).filter(([id]) => !skipped.has(id));
    if (entries.length < needed) {
      throw new Error(`Jobs named "${name}" are missing from the storage`);
    }
    return entries.slice(0, count).map(([position, json]) => {
      const { idempotencyKey, id }: JobRecord = JSON.parse(json as string);
      return { position, idempotencyKey, id, record: json as string };
    });
  }

  /** Returns the changes of finished transactions to the jobs, latest first. */
  #listUnsaved(): Changes[] {
    return this.#saved.addUnsaved([]).flatMap(({ jobs }) => jobs ?? []);
  }
}

export function readJobEntries(saved: SavedData, range: EntryRange): Promise<StoredEntry[]> {
  return saved.read(JOB_ENTRIES_METHOD, range);
}
