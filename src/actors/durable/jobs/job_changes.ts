// The changes that one transaction makes to the jobs of its key.

import { TransactionError } from "../../errors.ts";
import { applyOverlay, type Changes, type Overlay } from "../changes.ts";
import { encodeId } from "../entry_ids.ts";
import { readUnchanged } from "../entry_pages.ts";
import { JOB_ENTRIES_METHOD } from "../../key_protocol/storage.ts";
import type { EntryRange, StoredEntry } from "../records.ts";
import type { SavedData } from "../saved_data.ts";
import type { Participant } from "../transaction.ts";
import type { KeyJobs } from "./key_jobs.ts";
import {
  addWaiting,
  beginDueJobs,
  type BegunJob,
  countCandidates,
  createQueue,
  findBeginTime,
  findWakeTime,
  type JobId,
  LAST_POSITION,
  NO_JOBS,
  type Position,
  type Queue,
  removeWaiting,
  type Schedule,
  toPosition,
  type WaitingJob,
} from "./schedule.ts";
import {
  createWakeMessage,
  idsIn,
  type JobRecord,
  jobsIn,
  SCHEDULE_ENTRY,
  selectEntry,
} from "./stored_jobs.ts";

/** A job whose record has been read or written. */
export interface LoadedJob extends WaitingJob {
  /** The {@linkcode JobRecord} as JSON. */
  readonly record: string;
}

/**
 * Operations take effect in the order of their calls. Most need stored data, so they are queued, and
 * the transaction waits for {@linkcode prepare}.
 */
export class JobChanges implements Participant {
  readonly #jobs: KeyJobs;
  readonly #saved: SavedData;
  readonly #changes: Changes;
  /** The schedule after the previous transaction. */
  #before = NO_JOBS;
  #after = NO_JOBS;
  readonly #begun: LoadedJob[] = [];
  #started = 0;
  readonly #queues = new Map<string, Queue>();
  /** The names whose first waiting job has been removed. */
  readonly #withoutFirst = new Set<string>();
  readonly #loaded: Promise<void>;
  #last: Promise<unknown>;
  #isPreparing = false;

  /** @param changes receives the changes to the entries under the second name */
  constructor(jobs: KeyJobs, changes: Changes) {
    this.#jobs = jobs;
    this.#saved = jobs.transactions.saved;
    this.#changes = changes;
    this.#loaded = jobs.load().then((schedule) => {
      this.#before = schedule;
      this.#started = schedule.started;
      for (const queue of schedule.queues) this.#queues.set(queue.name, queue);
    });
    this.#last = this.#loaded;
  }

  /** Adds a waiting job, in place of the waiting job with the same ID. */
  add(name: string, id: JobId | undefined, record: string, due: number): void {
    const earlier = id === undefined ? undefined : this.#lookUp(name, id);
    void this.#enqueue(async () => {
      if (id !== undefined) this.#removeWaiting(name, id, await earlier);
      const position = toPosition(due, ++this.#started);
      this.#changes.setEntry(jobsIn(name), position, record);
      if (id !== undefined) this.#changes.setEntry(idsIn(name), encodeId(id), `"${position}"`);
      this.#queues.set(name, addWaiting(this.#queueOf(name), position));
    });
  }

  cancel(name: string, id: JobId, aborts: boolean): Promise<boolean> {
    const earlier = this.#lookUp(name, id);
    return this.#enqueue(async () => {
      const wasWaiting = this.#removeWaiting(name, id, await earlier);
      const begun = this.#queueOf(name).begun.filter((job) => job.id === id);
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
      const queue = this.#queueOf(name);
      const begun = queue.begun.map((each) => each.position === job.position ? job : each);
      this.#queues.set(name, { ...queue, begun });
    });
  }

  /** Begins the jobs that are due and have a place, and stores the schedule. */
  async prepare(): Promise<void> {
    this.#isPreparing = true;
    await this.#last;
    const now = this.#saved.cell.sender.clock.wall();
    for (const [name, queue] of this.#queues) {
      const { concurrency } = this.#jobs.definitionOf(name);
      if (findBeginTime(queue, concurrency) > now && !this.#withoutFirst.has(name)) continue;
      const candidates = await this.#listWaiting(queue, countCandidates(queue, concurrency));
      const advanced = beginDueJobs(queue, candidates, concurrency, now);
      this.#queues.set(name, advanced);
      for (const job of candidates.slice(0, advanced.begun.length - queue.begun.length)) {
        if (job.id !== undefined) this.#changes.setEntry(idsIn(name), encodeId(job.id), null);
        this.#begun.push(job);
      }
    }
    this.#after = this.#storeSchedule(now);
  }

  commit(): void {
    this.#jobs.adopt(this.#after, this.#begun);
  }

  #storeSchedule(now: number): Schedule {
    const { cell, home } = this.#saved;
    const queues = [...this.#queues.values()].filter((each) =>
      each.waiting + each.begun.length > 0
    );
    const earliest = this.#jobs.findEarliest(queues, findWakeTime);
    const old = this.#before.wake;
    // A key that stays busy keeps its message, which saves two writes for each job.
    const wake = old !== null && Math.max(old, earliest) <= now ? old : earliest;
    const schedule = queues.length === 0 ? NO_JOBS : { started: this.#started, wake, queues };
    const json = schedule === NO_JOBS ? null : JSON.stringify(schedule);
    this.#changes.setEntry(SCHEDULE_ENTRY.collection, SCHEDULE_ENTRY.from, json);
    if (schedule.wake === old) return schedule;
    if (old !== null) this.#changes.eraseMessages();
    if (json !== null) this.#changes.send(createWakeMessage(cell.keyed as string, home.key, wake));
    return schedule;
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

  #queueOf(name: string): Queue {
    return this.#queues.get(name) ?? createQueue(name);
  }

  #removeBegun(name: string, { position }: BegunJob): void {
    const queue = this.#queueOf(name);
    this.#changes.setEntry(jobsIn(name), position, null);
    const begun = queue.begun.filter((job) => job.position !== position);
    this.#queues.set(name, { ...queue, begun });
  }

  /** @param earlier the result of `#lookUp()` */
  #removeWaiting(name: string, id: JobId, earlier: string | null | undefined): boolean {
    const own = this.#changes.findEntry(idsIn(name), encodeId(id)) as string | null | undefined;
    const json = own === undefined ? earlier : own;
    if (typeof json !== "string") return false;
    const position: Position = JSON.parse(json);
    const queue = this.#queueOf(name);
    this.#changes.setEntry(jobsIn(name), position, null);
    this.#changes.setEntry(idsIn(name), encodeId(id), null);
    if (position === queue.next) this.#withoutFirst.add(name);
    this.#queues.set(name, removeWaiting(queue));
    return true;
  }

  /** Reads the entry of `id` as earlier transactions have left it. Lookups overlap. */
  #lookUp(name: string, id: JobId): Promise<string | null | undefined> {
    const range = selectEntry(idsIn(name), encodeId(id));
    const lookup = this.#loaded.then(async () => {
      if (!this.#before.queues.some((queue) => queue.name === name && queue.waiting > 0)) {
        return null;
      }
      for (const changes of this.#listUnsaved()) {
        const value = changes.findEntry(range.collection, range.from);
        if (value !== undefined) return value as string | null;
      }
      return (await readJobEntries(this.#saved, range))[0]?.[1] as string | undefined;
    });
    lookup.catch(() => {});
    return lookup;
  }

  /** Returns the first `count` waiting jobs. */
  async #listWaiting(queue: Queue, count: number): Promise<LoadedJob[]> {
    const { name, next, begun, waiting } = queue;
    if (next === null) return [];
    // A job that has begun keeps its entry, which follows `next` if the clock was set back.
    const skipped = new Set(begun.map((job) => job.position).filter((each) => each >= next));
    const limit = count + skipped.size;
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
    const stored = unsaved.length === waiting + skipped.size
      ? []
      : await readUnchanged((rest) => readJobEntries(this.#saved, rest), range, overlay);
    const entries = applyOverlay(stored, overlay, range).filter(([id]) => !skipped.has(id));
    if (entries.length < count) {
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
