// The places that queues have offered to one key, and that its attempts acquire and release.

import { leaveScope } from "../../cell/async_context.ts";
import {
  ABORT_GRACE_MS,
  type Offer,
  OFFER_MS,
  QUEUE_KEY,
  type QueueProtocol,
  type Release,
} from "../../key_protocol/queues.ts";
import type { Ask } from "../../protocol.ts";
import { makeNameRef } from "../../refs/name_refs.ts";
import { FIRST_RETRY_MS } from "../retries.ts";
import type { SavedData } from "../saved_data.ts";

interface QueueOffer extends Pick<Offer, "place" | "idempotencyKey"> {
  readonly queue: string;
}

/** What a queue learns about the end of `run`. */
export type RunEnd = Pick<Release, "hasTimedOut" | "retryAfter">;

/** The calls to one queue that share a request. */
interface Batch<T, R> {
  readonly items: T[];
  readonly reply: Promise<R | undefined>;
}

export class Places {
  readonly saved: SavedData;
  /** The offers that wait for their attempts, and the attempts, by idempotency key. */
  readonly #offers = new Map<string, QueueOffer>();
  /** The jobs that an offer has put into the schedule, and for which no place has been acquired. */
  readonly #unused = new Set<string>();
  readonly #claims = new Map<string, Claim>();
  readonly #acquisitions = new Map<string, Batch<QueueOffer, boolean[]>>();
  readonly #releases = new Map<string, Batch<Release, void>>();

  constructor(saved: SavedData) {
    this.saved = saved;
  }

  /** If the job's last attempt has not ended, returns when its queue should offer a place again. */
  findRefusal({ idempotencyKey }: Offer): Release["next"] | undefined {
    const claim = this.#claims.get(idempotencyKey);
    if (claim?.isOffered) return Math.ceil(this.saved.node.host.clock.wall() + FIRST_RETRY_MS);
    return claim && "unchanged";
  }

  /**
   * Keeps the offer for the job's next attempt.
   *
   * @param isNew whether the offer puts the job into the schedule
   */
  keep(queue: string, { place, idempotencyKey }: Offer, isNew: boolean): void {
    if (isNew) this.#unused.add(idempotencyKey);
    this.#offers.set(idempotencyKey, { queue, place, idempotencyKey });
  }

  /** Whether `run` has certainly not been called since the job entered the schedule. */
  isUnused(idempotencyKey: string): boolean {
    return this.#unused.has(idempotencyKey) && !this.#claims.get(idempotencyKey)?.isAcquired;
  }

  /** Call `release()` on the result when the attempt has ended. */
  claim(idempotencyKey: string): Claim {
    const offer = this.#offers.get(idempotencyKey);
    const claim = new Claim(this, offer, () => {
      if (claim.isAcquired) this.#unused.delete(idempotencyKey);
      if (this.#claims.get(idempotencyKey) === claim) this.#claims.delete(idempotencyKey);
    });
    this.#offers.delete(idempotencyKey);
    this.#claims.set(idempotencyKey, claim);
    return claim;
  }

  /** Called when a finished transaction has taken a job out of the schedule. */
  left(idempotencyKey: string, next: Release["next"]): void {
    this.#offers.delete(idempotencyKey);
    this.#unused.delete(idempotencyKey);
    this.#claims.get(idempotencyKey)?.setNext(next);
  }

  listHeld(queue: string): number[] {
    return [...this.#claims.values()].flatMap(({ offer }) =>
      offer?.queue === queue ? offer.place : []
    );
  }

  /** Returns the offers that no attempt has used, because the actor exits. */
  close(): void {
    for (const offer of this.#offers.values()) this.release(offer, { next: "unchanged" });
    this.#offers.clear();
  }

  async acquire(offer: QueueOffer): Promise<boolean> {
    const { items, reply } = this.#join(this.#acquisitions, offer.queue, "acquire");
    const index = items.push(offer) - 1;
    return (await reply)?.[index] === true;
  }

  /** If the release is lost, the queue's next check frees the place. */
  release({ queue, ...offer }: QueueOffer, end: Pick<Release, "next"> & RunEnd): void {
    this.#join(this.#releases, queue, "release").items.push({ ...offer, ...end });
  }

  /** The batch is sent after the attempts that began or ended together have joined it. */
  #join<T, R>(
    batches: Map<string, Batch<T, R>>,
    queue: string,
    method: "acquire" | "release",
  ): Batch<T, R> {
    const open = batches.get(queue);
    if (open !== undefined) return open;
    const items: T[] = [];
    const send = (): Promise<unknown> => {
      batches.delete(queue);
      return this.#ask(queue)[method](items as never);
    };
    const { scopes } = this.saved.node.base.contexts;
    const reply = leaveScope(scopes, () => Promise.resolve().then(send).catch(() => undefined));
    const batch = { items, reply: reply as Promise<R | undefined> };
    batches.set(queue, batch);
    return batch;
  }

  #ask(queue: string): Ask<QueueProtocol> {
    const { cell, node } = this.saved;
    // During a shutdown, keys accept asks only from actors.
    const sender = cell.lifetime.aborted ? node.base.outside : cell.sender;
    const options = { timeout: OFFER_MS, background: true };
    return makeNameRef<QueueProtocol>(sender, `${queue}/${QUEUE_KEY}`, options).ask;
  }
}

/** One attempt's use of a place. */
export class Claim {
  /** Undefined if the job has no offer, as after a restart of its key. */
  readonly offer: QueueOffer | undefined;
  isAcquired = false;
  readonly #places: Places;
  readonly #forget: () => void;
  #next: Release["next"] = "unchanged";
  #deny: (() => void) | undefined;
  /** Set while `run` is pending. */
  #running: Promise<void> | undefined;

  constructor(places: Places, offer: QueueOffer | undefined, forget: () => void) {
    this.offer = offer;
    this.#places = places;
    this.#forget = forget;
  }

  get isOffered(): boolean {
    return this.offer !== undefined;
  }

  /** Resolves with whether `run` may be called now. */
  async acquire(): Promise<boolean> {
    this.isAcquired = await new Promise((resolve) => {
      const deny = (): void => resolve(false);
      this.#deny = deny;
      if (this.offer === undefined) deny();
      else void this.#places.acquire(this.offer).then(resolve);
    });
    return this.isAcquired;
  }

  /** Ends the wait of {@linkcode acquire}. */
  abandon(): void {
    this.#deny?.();
  }

  /** Keeps the place until `run` settles, even if its attempt is aborted. */
  holdFor(run: Promise<unknown>): void {
    const settle = (): void => {
      this.#running = undefined;
    };
    this.#running = run.then(settle, settle);
  }

  setNext(next: Release["next"]): void {
    this.#next = next;
  }

  /** Never rejects. */
  async release(end: RunEnd | undefined): Promise<void> {
    const { offer } = this;
    if (offer === undefined) return this.#forget();
    if (this.#running !== undefined) await this.#waitForRun();
    // The queue must keep the ticket unless the job's end is saved.
    this.#places.saved.whenSaved((error) => {
      this.#forget();
      this.#places.release(offer, { next: error === undefined ? this.#next : "unchanged", ...end });
    });
  }

  async #waitForRun(): Promise<void> {
    const { cell } = this.#places.saved;
    const running = this.#running;
    // After the actor's exit, the queue's check limits the wait.
    if (cell.lifetime.aborted) return await running;
    using _active = cell.activity?.hold();
    await Promise.race([running, cell.timers.sleep(ABORT_GRACE_MS).catch(() => running)]);
  }
}
