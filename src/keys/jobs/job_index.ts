// A key's `Schedule` in memory. It uses maps, so that a change to one job costs the same however
// many jobs have begun.
//
// The index contains the changes of all finished transactions, even if they are not saved yet, and
// never those of an open transaction.

import type { Lane, LaneSchedule } from "./queued/stored_lanes.ts";
import type { BegunJob, JobList } from "./schedule.ts";
import { createWaiting, type WaitingJobs } from "./waiting_jobs.ts";

interface IndexedJobList {
  waiting: WaitingJobs;
  /** See {@linkcode JobList.latest}. */
  readonly latest: number | undefined;
  /** The jobs by idempotency key, in the order in which they began. */
  readonly begun: Map<string, BegunJob>;
}

const NO_LANES: ReadonlyMap<string, Lane> = new Map();

/** The jobs of a key after all finished transactions. */
export class JobIndex {
  /** See {@linkcode LaneSchedule.started}. */
  started: number;
  /** Contains only the names that have jobs. */
  readonly lists: Map<string, IndexedJobList> = new Map();
  lanes: ReadonlyMap<string, Lane>;

  constructor({ started, queues, lanes }: LaneSchedule) {
    this.started = started;
    this.lanes = lanes ? new Map(lanes.map((lane) => [lane.name, lane])) : NO_LANES;
    for (const { name, waiting, next, latest, begun } of queues) {
      this.lists.set(name, {
        waiting: createWaiting(waiting, next),
        latest,
        begun: new Map(begun.map((job) => [job.idempotencyKey, job])),
      });
    }
  }

  /** Applies the changes of a finished transaction. */
  apply(started: number, drafts: ReadonlyMap<string, JobListDraft>): void {
    for (const [name, draft] of drafts) {
      if (draft.waiting.count + draft.begunCount === 0) this.lists.delete(name);
      else this.lists.set(name, draft.apply());
    }
    this.started = this.lists.size + this.lanes.size === 0 ? 0 : started;
  }

  /** Frees the records of waiting jobs. */
  dropPages(): void {
    for (const list of this.lists.values()) {
      list.waiting = createWaiting(list.waiting.count, list.waiting.next);
    }
  }

  summarize(): JobList[] {
    return Array.from(this.lists, ([name, { waiting, latest, begun }]) => (
      { name, waiting: waiting.count, next: waiting.next, latest, begun: [...begun.values()] }
    ));
  }
}

/** The jobs of one name as an open transaction sees them. Only `apply()` changes the index. */
export class JobListDraft {
  waiting: WaitingJobs;
  latest: number | undefined;
  begunCount: number;
  readonly #begun: Map<string, BegunJob>;
  /** Null stands for a job that has ended. */
  readonly #changed = new Map<string, BegunJob | null>();

  constructor(list: IndexedJobList | undefined) {
    this.waiting = list?.waiting ?? createWaiting(0, null);
    this.latest = list?.latest;
    this.#begun = list?.begun ?? new Map();
    this.begunCount = this.#begun.size;
  }

  hasBegun(idempotencyKey: string): boolean {
    const changed = this.#changed.get(idempotencyKey);
    return changed === undefined ? this.#begun.has(idempotencyKey) : changed !== null;
  }

  /** Adds or replaces a job that has begun, or removes it if `job` is null. */
  setBegun(idempotencyKey: string, job: BegunJob | null): void {
    if (this.hasBegun(idempotencyKey)) this.begunCount--;
    if (job !== null) this.begunCount++;
    this.#changed.set(idempotencyKey, job);
  }

  filterBegun(predicate: (job: BegunJob) => boolean): BegunJob[] {
    const found: BegunJob[] = [];
    for (const job of this.#begun.values()) {
      if (predicate(job) && !this.#changed.has(job.idempotencyKey)) found.push(job);
    }
    for (const job of this.#changed.values()) if (job !== null && predicate(job)) found.push(job);
    return found;
  }

  apply(): IndexedJobList {
    for (const [idempotencyKey, job] of this.#changed) {
      if (job === null) this.#begun.delete(idempotencyKey);
      else this.#begun.set(idempotencyKey, job);
    }
    const latest = this.waiting.count > 0 ? this.latest : undefined;
    return { waiting: this.waiting, latest, begun: this.#begun };
  }
}
