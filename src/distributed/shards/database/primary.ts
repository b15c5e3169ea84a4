// Keeps the requests of a member on the primary server that it has joined, and detects a new one.

import type { Timers } from "../../database/clients.ts";
import { type PostgresFailure, PostgresLane, type RequestLimits } from "../../database/postgres.ts";
import {
  isLendingPool,
  type PostgresPool,
  retireConnections,
  withNewConnection,
} from "../../database/postgres_pool.ts";
import { DatabaseChanged } from "./database.ts";

/**
 * The identifier of the installation, which differs on a logical subscriber, and its timeline,
 * which grows with each promotion of a standby.
 */
const TIMELINE = `(pg_control_system()).system_identifier::text || '/' ||
  left(pg_walfile_name(pg_current_wal_lsn()), 8)`;
/** Replaces the timeline on a server that hides it. It also changes with a restart. */
const START_TIME = "extract(epoch FROM pg_postmaster_start_time())::text";
/** Matches the SQLSTATE of a function that is missing, forbidden or disabled. */
const UNAVAILABLE_FUNCTION = /^(0A000|42...|55000|XX000)$/;
/** Plain SQL cannot raise an error, but it can read a setting that does not exist. */
const MISSING_SETTING = "troupe.primary_has_changed";

export class Primary {
  readonly #pool: PostgresPool;
  readonly #timers: Timers;
  readonly #limits: RequestLimits;
  #source = TIMELINE;
  #identity: string | undefined;
  #guard: string | undefined;
  #probedAt: number | undefined;

  constructor(pool: PostgresPool, timers: Timers, limits: RequestLimits) {
    this.#pool = pool;
    this.#timers = timers;
    this.#limits = limits;
  }

  /** An expression that fails its transaction on another primary. Undefined before `adopt()`. */
  get guard(): string | undefined {
    return this.#guard;
  }

  /** Accepts the server that `lane` reaches now. */
  async adopt(lane: PostgresLane): Promise<void> {
    const { identity, startedAt } = await this.#identify(lane).catch((error) => {
      if (!UNAVAILABLE_FUNCTION.test(error.code)) throw error;
      this.#source = START_TIME;
      return this.#identify(lane);
    });
    this.#identity = identity;
    // The identity is read from a file, and cannot change while the server keeps running.
    this.#failIf(`${START_TIME} <> '${startedAt}' AND ${this.#expression} <> '${identity}'`);
  }

  /** @throws DatabaseChanged if `error` comes from the guard */
  checkFailure(error: PostgresFailure): void {
    if (!error.message.includes(MISSING_SETTING)) return;
    if (isLendingPool(this.#pool)) retireConnections(this.#pool);
    throw new DatabaseChanged("the database has a new primary server");
  }

  /**
   * Checks where a new connection leads, at most once in `intervalMs`. Pooled connections stay on a
   * former primary for as long as it runs.
   */
  probe(now: number, intervalMs: number): void {
    this.#probedAt ??= now;
    if (now - this.#probedAt < intervalMs || !isLendingPool(this.#pool)) return;
    this.#probedAt = now;
    const known = this.#identity;
    const identify = async (client: PostgresPool) =>
      (await this.#identify(new PostgresLane(client, this.#timers))).identity;
    withNewConnection(this.#pool, this.#limits.timeout, identify).then((found) => {
      if (found === undefined || known === undefined || known !== this.#identity) return;
      if (found !== known && !isEarlierTimeline(found, known)) this.#failIf("true");
    }, () => {});
  }

  #failIf(condition: string): void {
    this.#guard = `CASE WHEN ${condition} THEN current_setting('${MISSING_SETTING}') END`;
  }

  /** On a standby, the lane reports that the server is read-only. */
  get #expression(): string {
    return `CASE WHEN NOT pg_is_in_recovery() THEN ${this.#source} END`;
  }

  async #identify(lane: PostgresLane): Promise<{ identity: string; startedAt: string }> {
    const sql = `SELECT ${this.#expression} AS identity, ${START_TIME} AS started_at`;
    const [row] = await lane.query(sql, [], this.#limits);
    return { identity: String(row?.["identity"]), startedAt: String(row?.["started_at"]) };
  }
}

function isEarlierTimeline(found: string, known: string): boolean {
  return found.split("/")[0] === known.split("/")[0] && found < known;
}
