// The offers that one key has accepted, and the claims with which its attempts acquire slots.
//
// Each claim ends with a release. If a crash loses the release, the queue's checks find no claim.

import { ABORT_GRACE_MS, type OfferId, type Release } from "../../../actors/key_protocol/queues.ts";
import { FIRST_RETRY_MS } from "../../retries.ts";
import type { SavedData } from "../../state/saved_data.ts";
import { sendAcquisition, sendRelease, waitForReservation } from "./queue_calls.ts";

interface QueueOffer extends OfferId {
  readonly queue: string;
}

/** What a queue learns about the end of `run`. */
export type RunEnd = Pick<Release, "hasTimedOut" | "hasFailedSlowly" | "retryAfter" | "error">;

export class Claims {
  readonly saved: SavedData;
  /** The offers that wait for their attempts, and the attempts, by the idempotency key of the job. */
  readonly #offers = new Map<string, QueueOffer>();
  /** The jobs that an offer has put into the schedule, and for which no slot has been acquired. */
  readonly #unused = new Set<string>();
  readonly #claims = new Map<string, Claim>();

  constructor(saved: SavedData) {
    this.saved = saved;
  }

  /** If the job's last attempt has not ended, returns when its queue should repeat the offer. */
  findRefusal(idempotencyKey: string): Release["next"] | undefined {
    const claim = this.#claims.get(idempotencyKey);
    if (claim?.isOffered) return Math.ceil(this.saved.node.host.clock.wall() + FIRST_RETRY_MS);
    return claim && "unchanged";
  }

  /**
   * Keeps the offer for the job's next attempt.
   *
   * @param isNew whether the offer puts the job into the schedule
   */
  keep(idempotencyKey: string, offer: QueueOffer, isNew: boolean): void {
    if (isNew) this.#unused.add(idempotencyKey);
    this.#offers.set(idempotencyKey, offer);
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

  release({ queue, ...offer }: QueueOffer, end: Pick<Release, "next"> & RunEnd): void {
    sendRelease(this.saved.node, queue, { ...offer, ...end });
  }
}

/** One attempt's use of an offer. */
export class Claim {
  /** Undefined if the job has no offer, as after a restart of its key. */
  readonly offer: QueueOffer | undefined;
  isAcquired = false;
  readonly #owner: Claims;
  readonly #forget: () => void;
  #next: Release["next"] = "unchanged";
  #deny: (() => void) | undefined;
  /** Set while the attempt waits for the limits of its queue. */
  #isWaiting = false;
  #mayWait = true;
  /** Set while `run` is pending. */
  #running: Promise<void> | undefined;

  constructor(owner: Claims, offer: QueueOffer | undefined, forget: () => void) {
    this.offer = offer;
    this.#owner = owner;
    this.#forget = forget;
  }

  get isOffered(): boolean {
    return this.offer !== undefined;
  }

  /** Resolves with whether `run` may be called now. */
  async acquire(): Promise<boolean> {
    const { offer } = this;
    this.isAcquired = offer !== undefined && await new Promise<boolean>((resolve) => {
      const deny = (): void => resolve(false);
      this.#deny = deny;
      void this.#askUntilDecided(offer).then(resolve);
    });
    return this.isAcquired;
  }

  async #askUntilDecided({ queue, ...offer }: QueueOffer): Promise<boolean> {
    const { node } = this.#owner.saved;
    do {
      const isGranted = await sendAcquisition(node, queue, offer);
      if (isGranted !== null || !this.#mayWait) return isGranted === true;
      this.#isWaiting = true;
      await waitForReservation(node, queue, offer);
      this.#isWaiting = false;
    } while (this.#mayWait);
    return false;
  }

  /** Ends the wait of {@linkcode acquire}, unless the queue may already have granted the slot. */
  stopWaiting(): void {
    this.#mayWait = false;
    if (this.#isWaiting) this.#deny?.();
  }

  /** Ends the wait of {@linkcode acquire}. */
  abandon(): void {
    this.#mayWait = false;
    this.#deny?.();
  }

  /** Keeps the slot until `run` settles, even if its attempt is aborted. */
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
    this.#owner.saved.whenSaved((error) => {
      this.#forget();
      this.#owner.release(offer, { next: error === undefined ? this.#next : "unchanged", ...end });
    });
  }

  async #waitForRun(): Promise<void> {
    const { cell } = this.#owner.saved;
    const running = this.#running;
    // After the actor's exit, the queue's check limits the wait.
    if (cell.lifetime.aborted) return await running;
    using _active = cell.key?.activity?.hold();
    await Promise.race([running, cell.timers.sleep(ABORT_GRACE_MS).catch(() => running)]);
  }
}
