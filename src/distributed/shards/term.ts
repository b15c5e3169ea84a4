// One lease of a replica, and the loads and saves that it makes under that lease.

import { sleep } from "../../actors/clock.ts";
import {
  createLease,
  type Lease,
  leaseHolds,
  revokeLease,
  setDeadline,
} from "../../actors/lease.ts";
import { NoProcError, SHUTDOWN } from "../../actors/mod.ts";
import type { StateRow } from "../../actors/durable/records.ts";
import { Batcher, type BatcherOptions, RETRY_DELAY_MS } from "./database/batcher.ts";
import {
  classifyFailure,
  type Database,
  type RowAddress,
  type Write,
} from "./database/database.ts";
import type { Announcement } from "./table.ts";

/** The fraction of `ttl` that a replica uses. The rest allows for clock drift. */
const USABLE_FRACTION = 0.96;

export interface TermOptions extends Pick<BatcherOptions, "host" | "warn"> {
  readonly database: Database;
  readonly ttl: number;
}

/** The error that quietly stops an actor whose replica no longer owns its key. */
export function notOwnerError(): Error {
  return new NoProcError("the owner of the key", "ctx.state", SHUTDOWN, "no");
}

export class Term {
  /** The ID of the member. */
  readonly id: string;
  readonly lease: Lease;
  readonly loads: Batcher<RowAddress, StateRow | undefined>;
  readonly saves: Batcher<Write, void>;
  readonly #options: TermOptions;
  readonly #ended = new AbortController();
  #expiry: Disposable | undefined;
  #renewals = 0;
  #generation = 0;

  /** The lease counts from now, so create the term before the member's row. */
  constructor(id: string, options: TermOptions) {
    const { host, warn, database, ttl } = options;
    this.id = id;
    this.#options = options;
    this.lease = createLease(0, ...this.#deadlines());
    const batching = { host, warn, signal: this.signal, patienceMs: ttl };
    this.loads = new Batcher(batching, (addresses) => database.load(addresses));
    this.saves = new Batcher(batching, (writes) => this.#save(writes));
  }

  /** Aborted when the term ends. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** Returns whether the lease holds, and otherwise ends the term. */
  check(): boolean {
    if (leaseHolds(this.lease, this.#options.host.clock)) return true;
    this.end();
    return false;
  }

  end(): void {
    revokeLease(this.lease);
    this.#expiry?.[Symbol.dispose]();
    if (!this.signal.aborted) this.#ended.abort(notOwnerError());
  }

  async renew(announcement: Announcement): Promise<void> {
    const { database, host: { clock } } = this.#options;
    // Count from before the request, because the database counts from some time after it.
    const [deadline, wallDeadline] = this.#deadlines();
    const isMember = await database.renew(this.id, ++this.#renewals, announcement);
    if (!isMember || !this.check()) return this.end();
    setDeadline(this.lease, deadline, wallDeadline);
    this.#expiry?.[Symbol.dispose]();
    this.#expiry = clock.setTimeout(() => this.end(), Math.max(0, deadline - clock.now()));
  }

  #deadlines(): [monotonic: number, wall: number] {
    const { ttl, host: { clock } } = this.#options;
    return [clock.now() + ttl * USABLE_FRACTION, clock.wall() + ttl * USABLE_FRACTION];
  }

  async #save(writes: readonly Write[]): Promise<void[]> {
    try {
      const isSaved = await this.#options.database.save(this.id, this.#generation, writes);
      if (isSaved) return writes.map(() => {});
    } catch (error) {
      if (classifyFailure(error) === "unavailable") await this.#invalidateEarlierSaves();
      throw error;
    }
    this.end();
    throw this.signal.reason;
  }

  /**
   * A save without a reply can still arrive, and would undo a later write or bring back a deleted
   * row. No other save is sent until that has been ruled out, or else the term ends.
   */
  async #invalidateEarlierSaves(): Promise<void> {
    const { database, ttl, warn, host: { clock } } = this.#options;
    this.#generation++;
    for (const end = clock.now() + ttl; this.check() && clock.now() < end;) {
      try {
        return await database.advance(this.id, this.#generation);
      } catch (error) {
        warn(error);
        await sleep(clock, RETRY_DELAY_MS, this.signal);
      }
    }
    this.end();
  }
}
