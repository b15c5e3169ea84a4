// The jobs that have left a queue's line because of an offer. They are all in memory.
//
// Every change of a job's state passes through `move()`, which keeps all counts in step with it.

import type { Offer } from "../../actors/key_protocol/queues.ts";
import type { Group } from "./groups.ts";
import { hasReservation, hasSlot, type JobState, TRANSITIONS } from "./job_states.ts";
import type { QueueCollections, StoredOffer, StoredTicket } from "./stored_queue.ts";

export interface ActiveJob extends StoredOffer {
  /** The number of the offer, and the idempotency key with which the job's key refers to it. */
  readonly number: number;
  readonly offeredKey: string;
  readonly offeredAt: number;
  readonly group: Group;
  state: JobState;
  /** The time at which the job needs attention if its state does not change. */
  deadline: number;
  /** Whether the key has replied to the offer. */
  isAccepted?: boolean;
  /** How often the job has had a reservation after it was ready. */
  renewals: number;
  /** Set if the key did not know the job when it was last asked: when the queue may believe that. */
  lostUntil?: number | undefined;
  /** Called at the next change of the state. */
  onMove?: (() => void) | undefined;
}

/** A key with late offers. */
export interface LateKey {
  readonly since: number;
  offers: number;
  /** The names of the groups that have lost their turn because their next job belongs to the key. */
  readonly parked: Set<string>;
}

export class ActiveJobs {
  /** The numbers of jobs with a slot and with a reservation, and the cost of the latter. */
  slots = 0;
  reservations = 0;
  reservedCost = 0;
  readonly ready: Set<ActiveJob> = new Set();
  readonly lateKeys: Map<string, LateKey> = new Map();
  /** The names of the parked groups whose key has caught up. */
  readonly unparked: string[] = [];
  readonly #stored: QueueCollections["offers"];
  readonly #byNumber = new Map<number, ActiveJob>();
  readonly #byKey = new Map<string, Set<ActiveJob>>();

  constructor(stored: QueueCollections["offers"]) {
    this.#stored = stored;
  }

  get size(): number {
    return this.#byNumber.size;
  }

  values(): Iterable<ActiveJob> {
    return this.#byNumber.values();
  }

  /** Numbers repeat if the queue's key is deleted, or its database is restored. */
  find({ place, idempotencyKey }: Pick<Offer, "place" | "idempotencyKey">): ActiveJob | undefined {
    const job = this.#byNumber.get(place);
    return job?.offeredKey === idempotencyKey && job.state !== "aborted" ? job : undefined;
  }

  findByTicket({ key, idempotencyKey, due }: StoredTicket): ActiveJob | undefined {
    for (const job of this.#byKey.get(key) ?? []) {
      const isSame = job.ticket.idempotencyKey === idempotencyKey && job.ticket.due === due;
      if (isSame && job.state !== "aborted") return job;
    }
  }

  /** Does not store the job. */
  add(number: number, stored: StoredOffer, group: Group, state: JobState, now: number): ActiveJob {
    const { ticket, began, abortedAt, offeredKey = ticket.idempotencyKey } = stored;
    const { key } = ticket;
    // A spread would give each job its own hidden class, which slows down every later change.
    const job: ActiveJob = {
      ticket,
      began,
      abortedAt,
      number,
      offeredKey,
      offeredAt: now,
      group,
      state,
      deadline: now,
      renewals: 0,
    };
    this.#byNumber.set(number, job);
    this.#byKey.set(key, (this.#byKey.get(key) ?? new Set()).add(job));
    group.activeJobs++;
    this.#count(job, 1, now);
    return job;
  }

  store({ number, ticket, offeredKey, began, abortedAt }: ActiveJob): void {
    const isReplaced = offeredKey !== ticket.idempotencyKey;
    this.#stored.set(number, { ticket, began, abortedAt, ...isReplaced && { offeredKey } });
  }

  /** A move to `waiting` removes the job. The caller returns its ticket to the line, if needed. */
  move(job: ActiveJob, state: JobState, now: number): void {
    if (!TRANSITIONS[job.state].includes(state)) {
      throw new Error(`A queued job cannot change from "${job.state}" to "${state}"`);
    }
    this.#count(job, -1, now);
    job.state = state;
    job.lostUntil = undefined;
    this.#count(job, 1, now);
    job.onMove?.();
    job.onMove = undefined;
    if (state === "waiting") this.#remove(job);
  }

  #remove(job: ActiveJob): void {
    const { number, group, ticket: { key } } = job;
    const ofKey = this.#byKey.get(key);
    if (ofKey?.delete(job) && ofKey.size === 0) this.#byKey.delete(key);
    this.#byNumber.delete(number);
    this.#stored.delete(number);
    group.activeJobs--;
  }

  #count(job: ActiveJob, change: 1 | -1, now: number): void {
    const { state, group, ticket: { key, cost } } = job;
    if (hasSlot(state)) {
      this.slots += change;
      group.slots += change;
    } else if (hasReservation(state)) {
      this.reservations += change;
      group.reservations += change;
      // Rounding errors must not remain when no reservation does.
      this.reservedCost = this.reservations === 0 ? 0 : this.reservedCost + change * cost;
    } else if (state === "late") {
      this.#countLate(key, change, now);
    } else if (state === "ready") {
      if (change > 0) this.ready.add(job);
      else this.ready.delete(job);
    }
  }

  #countLate(key: string, change: 1 | -1, now: number): void {
    const late = this.lateKeys.get(key) ?? { since: now, offers: 0, parked: new Set() };
    this.lateKeys.set(key, late);
    late.offers += change;
    if (late.offers > 0) return;
    this.lateKeys.delete(key);
    for (const name of late.parked) this.unparked.push(name);
  }
}
