// Protects a service from an alarm or a sent message that ends its process. After an unclean exit,
// an attempt at overdue work is recorded while it runs. A record that remains marks a suspect.

import { FIRST_RETRY_MS } from "../retries.ts";
import { isMove } from "./failures.ts";
import type { StateKeeper } from "./keeper.ts";
import { Slots } from "./limits.ts";
import type { Next, Work } from "./scheduler.ts";

export const PROCESS_ENDED = "the process ended or lost its lease during the attempt";

/** Each crash removes this much of a backlog, so a fatal attempt is soon among the recorded ones. */
const RECORDED_ATTEMPTS = 1_000;
/** The attempts of a suspect that run one by one. They cover the batch that was interrupted. */
const PROBATION_ATTEMPTS = 128;
/** Any kill interrupts many innocent keys. Before a second death, the key has usually run alone. */
const MIN_REPORTED_DEATHS = 2;
const QUARANTINE_FACTOR = 4;
const MAX_QUARANTINE_MS = 3_600_000;
const RECORD_LIFETIME_MS = 24 * 3_600_000;
/** The time to collect keys for a warning, and then for the warning to reach the log. */
const ANNOUNCE_MS = 50;

/** A key whose `Suspicion` was found in the table. Its overdue work is delayed, and runs alone. */
interface Suspect {
  /** The number of processes that ended or lost their lease during the key's attempts. */
  readonly deaths: number;
  readonly retryAt: number;
  /** Work that is due later cannot have been interrupted. */
  readonly foundAt: number;
  /** Lets the key's attempts run one at a time. */
  readonly turn: Slots;
  isReported: boolean;
  survived: number;
}

interface Alarm {
  /** Resolves if the key starts, because its calls then wait for the alarm. */
  readonly awaited: Promise<void>;
}

export class Suspicions {
  readonly #keeper: StateKeeper;
  readonly #suspects = new Map<string, Suspect>();
  /** Suspects first run one at a time, so that a fatal key takes no other suspect with it. */
  readonly #isolation: Slots;
  readonly #records = new Map<string, { users: number; readonly isSaved: Promise<boolean> }>();
  #loaded: Promise<unknown> | undefined;
  #interruptedAt = -Infinity;
  #attemptsLeft = 0;
  readonly #unannounced: string[] = [];

  constructor(keeper: StateKeeper) {
    this.#keeper = keeper;
    this.#isolation = new Slots(1, keeper.timing);
  }

  /** Reads the records of the keys that this process has gained. No work starts until then. */
  adopt(wasInterrupted: boolean, isGained: (key: string) => boolean): void {
    if (wasInterrupted) {
      this.#interruptedAt = this.#now;
      this.#attemptsLeft = RECORDED_ATTEMPTS;
    }
    for (const key of this.#suspects.keys()) if (isGained(key)) this.#suspects.delete(key);
    const loaded: Promise<unknown> = Promise.all([this.#loaded, this.#load(isGained)]).then(() => {
      if (this.#loaded === loaded) this.#loaded = undefined;
    });
    this.#loaded = loaded;
  }

  async #load(isGained: (key: string) => boolean): Promise<void> {
    const { table, timing } = this.#keeper;
    let records;
    while (!timing.isStopped && !records) {
      records = await table.listSuspicions().catch(() => timing.pause(FIRST_RETRY_MS));
    }
    const foundAt = this.#now;
    for (const { key, attempts: deaths, retryAt: earliest } of records ?? []) {
      if (!isGained(key)) continue;
      // Even after a slow restart, the keys with fewer deaths go first.
      const retryAt = Math.max(earliest, foundAt + (deaths - 1) * FIRST_RETRY_MS);
      const fresh = { turn: new Slots(1, timing), isReported: false, survived: 0 };
      if (earliest < foundAt - RECORD_LIFETIME_MS) void this.#clear(key);
      else this.#suspects.set(key, { deaths, retryAt, foundAt, ...fresh });
    }
  }

  /** Ends the quarantine of a key that has been repaired. */
  async acquit(key: string): Promise<void> {
    if (this.#suspects.delete(key)) await this.#clear(key);
  }

  /** Calls `run` with the number of processes that the key may have ended, or postpones it. */
  guard(
    work: Work,
    run: (deaths: number) => Promise<Next>,
    alarm?: Alarm,
  ): Promise<Next> {
    if (this.#loaded) return this.#loaded.then(() => this.guard(work, run, alarm));
    const suspect = this.#suspects.get(work.key);
    if (suspect && work.due <= suspect.foundAt) return this.#probe(work, suspect, run, alarm);
    if (work.due > this.#interruptedAt || this.#attemptsLeft <= 0) return run(0);
    return this.#runRecorded(work, 0, run).then((next) => {
      if (typeof next === "string") this.#attemptsLeft--;
      return next;
    });
  }

  async #probe(
    work: Work,
    suspect: Suspect,
    run: (deaths: number) => Promise<Next>,
    alarm: Alarm | undefined,
  ): Promise<Next> {
    const { key } = work;
    const { deaths, retryAt, turn } = suspect;
    if (!this.#keeper.host.owns(key)) return "done";
    const ms = Math.max(0, retryAt - this.#now);
    if (!suspect.isReported && deaths >= MIN_REPORTED_DEATHS) {
      suspect.isReported = true;
      this.#keeper.warn(
        `a process ended or lost its lease during an alarm or a message of ${JSON.stringify(key)}` +
          ` (attempt ${deaths}). The key may be the cause, and is retried in ` +
          `${Math.ceil(ms / 1_000)} s`,
      );
    }
    if (ms > 0) {
      work.failures = deaths;
      work.error = PROCESS_ENDED;
      return { ms };
    }
    // The key's start waits for its due alarm, so the alarm must get its turn first.
    if (alarm === undefined && suspect.survived === 0) {
      await this.#keeper.load(key, this.#keeper.host.epochOf(key), false);
    }
    const endTurn = await turn.take();
    const endIsolation = suspect.survived === 0 ? await this.#isolate(deaths, alarm) : undefined;
    try {
      return await this.#runRecorded(work, deaths, run);
    } finally {
      if (++suspect.survived === PROBATION_ATTEMPTS) this.#suspects.delete(key);
      endIsolation?.();
      endTurn();
    }
  }

  /** One death is usually a coincidence, so calls do not wait for all the other suspects then. */
  async #isolate(deaths: number, alarm: Alarm | undefined): Promise<() => void> {
    const taken = Promise.resolve(this.#isolation.take());
    if (alarm === undefined || deaths >= MIN_REPORTED_DEATHS) return await taken;
    const release = await Promise.race([taken, alarm.awaited]);
    if (release !== undefined) return release;
    void taken.then((unused) => unused());
    return () => {};
  }

  async #runRecorded(
    { key, position }: Work,
    deaths: number,
    run: (deaths: number) => Promise<Next>,
  ): Promise<Next> {
    const record = this.#records.get(key) ?? { users: 0, isSaved: this.#record(key, deaths) };
    if (record.users++ === 0) this.#records.set(key, record);
    let isSaved = false;
    try {
      isSaved = await record.isSaved;
      // A key that has begun to move must remove its record while it still can.
      return this.#keeper.host.owns(key) ? await run(deaths) : { position };
    } finally {
      if (--record.users === 0 && this.#records.delete(key) && isSaved) await this.#clear(key);
    }
  }

  /** Without the table for the record, the log names the key before its attempt. */
  async #record(key: string, deaths: number): Promise<boolean> {
    const { host, timing } = this.#keeper;
    const ms = Math.min(host.quarantineMs * QUARANTINE_FACTOR ** deaths, MAX_QUARANTINE_MS);
    const suspicion = { attempts: deaths + 1, retryAt: Math.ceil(this.#now + ms) };
    try {
      await this.#keeper.record(key, { suspicion });
      return true;
    } catch (error) {
      if (isMove(error)) throw error;
    }
    this.#unannounced.push(key);
    await timing.pause(ANNOUNCE_MS);
    const keys = this.#unannounced.splice(0).map((key) => JSON.stringify(key)).join(", ");
    const problem =
      "overdue work starts after an unclean exit, and its attempts cannot be recorded";
    if (keys !== "") this.#keeper.warn(`${problem}. If the process ends now, check: ${keys}`);
    await timing.pause(ANNOUNCE_MS);
    return false;
  }

  /** A record that cannot be removed only delays the key's work after the next takeover. */
  #clear(key: string): Promise<void> {
    return this.#keeper.record(key, { suspicion: null }).catch(() => {});
  }

  get #now(): number {
    return this.#keeper.timing.ctx.clock.wall();
  }
}
