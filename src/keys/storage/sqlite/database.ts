// One use of a SQLite database: the lock on a `keyed()` name, and the waits for other transactions.

import { createHash } from "node:crypto";
import { statSync } from "node:fs";
import { type Clock, StoreError, toError } from "../../../actors/mod.ts";
import { FileLock } from "../../../actors/runtime/threads/disk/file_lock.ts";
import { connectLike, isBusy, retryIfBusy } from "./driver.ts";
import { Handle, LOST_LOG, type SqliteSource } from "./handle.ts";
import { findMissingParts, prepareTables } from "./schema.ts";
import { attempt } from "../../../actors/util/attempt.ts";

/** How long an operation waits for another program's transaction. */
export const BUSY_TIMEOUT_MS = 30_000;
const BUSY_WARNING_MS = 1_000;
/** How long a start waits for the lock, whose holder may be exiting. */
const LOCK_TIMEOUT_MS = 1_000;

const LOCKED = "the database is locked by another transaction or an open query";
const EXCLUDE_TABLES = "Exclude the tables troupe_* from your migration tool";

export class Database {
  readonly handle: Handle;
  /** The path for error messages. */
  readonly path: string;
  warn: (problem: string) => void = () => {};
  readonly #clock: Clock;
  readonly #locks: FileLock[] = [];
  #claim: [name: string, epoch: number] | undefined;
  /** The operations that have waited for more than {@linkcode BUSY_WARNING_MS}. */
  readonly #blocked = new Set<object>();
  #hasWarned = false;
  /** A table that a statement has not found, until the table exists again. */
  #droppedTable: string | undefined;
  #isClosed = false;

  private constructor(source: SqliteSource, clock: Clock) {
    this.#clock = clock;
    this.handle = Handle.acquire(source);
    this.path = typeof source === "string" ? source : this.handle.file || "(connection)";
  }

  /**
   * Opens the database and returns the result of `setUp`. Closes the database after a failure.
   *
   * @throws StoreError with the path and the cause
   */
  static async open<T>(
    source: SqliteSource,
    clock: Clock,
    setUp: (database: Database) => Promise<T>,
  ): Promise<T> {
    let opened: Database | undefined;
    try {
      opened = await retryIfBusy(clock, BUSY_TIMEOUT_MS, () => new Database(source, clock));
      return await setUp(opened);
    } catch (error) {
      opened?.close();
      const path = opened?.path ?? (typeof source === "string" ? source : "(connection)");
      throw new StoreError("open", path, toError(error), "database");
    }
  }

  get problem(): string | undefined {
    return this.#blocked.size > 0 ? LOCKED : this.outage;
  }

  /** A problem that lasts until an operator repairs the database. */
  get outage(): string | undefined {
    return this.#droppedTable && `the table ${this.#droppedTable} was dropped from ${this.path}`;
  }

  explain(cause: unknown): Error {
    return new Error(`${toError(cause).message} (${this.path})`, { cause });
  }

  /** Calls `work`, and repeats it while another transaction is in its way. */
  async run<T>(work: () => T, since: number = this.#clock.now()): Promise<T> {
    const clock = this.#clock;
    try {
      return await retryIfBusy(clock, since + BUSY_TIMEOUT_MS - clock.now(), () => {
        if (this.#isClosed) throw new Error("the storage is closed");
        try {
          if (this.handle.recover()) this.warn(`reopened ${this.path}, because ${LOST_LOG}`);
          if (this.#droppedTable && this.#hasTable(this.#droppedTable)) {
            this.#droppedTable = undefined;
          }
          return work();
        } catch (error) {
          this.handle.forgetStatements();
          this.#noteDroppedTable(error);
          if (isBusy(error) && clock.now() - since >= BUSY_WARNING_MS) {
            this.#blocked.add(work);
            if (!this.#hasWarned) this.warn(`${LOCKED} (${this.path}). Writes wait until it ends.`);
            this.#hasWarned = true;
          }
          throw error;
        }
      });
    } finally {
      this.#blocked.delete(work);
    }
  }

  #hasTable(name: string): boolean {
    const sql = "SELECT 1 FROM main.sqlite_master WHERE name = ?";
    return Boolean(this.handle.prepare(sql).get(name));
  }

  #noteDroppedTable(error: unknown): void {
    if (this.#droppedTable !== undefined) return;
    this.#droppedTable = /no such table: (?:\w+\.)?(troupe_\w+)/.exec(toError(error).message)?.[1];
    if (this.#droppedTable === undefined) return;
    this.warn(
      `${this.outage}. ${EXCLUDE_TABLES}. Then restore a backup, or restart without the data.`,
    );
  }

  /** Runs `work` in a transaction, unless the claim was lost because its lock file was deleted. */
  commit<T>(work: () => T): T {
    return this.handle.commit(() => {
      this.#hasWarned = false;
      const claim = this.handle.prepare("SELECT 1 FROM troupe_names WHERE name = ? AND epoch = ?");
      if (claim.get(...this.#claim!)) return work();
      throw new Error("another process or system has taken over these keys");
    });
  }

  /** Locks the escaped `name`, and returns whether its previous holder ended without closing. */
  async claim(name: string): Promise<boolean> {
    const { handle } = this;
    await this.run(() => handle.withoutBlocking(() => findMissingParts(handle.connection)));
    const hasRunBefore = handle.file !== "" && isCreatedAfter(this.#lockFile(name), handle.file);
    await this.lock(name);
    await this.run(() => handle.withoutBlocking(() => handle.configure()));
    const wasInterrupted = await this.run(() =>
      handle.commit(() => {
        prepareTables(handle.connection);
        const running = handle.prepare("SELECT 1 FROM troupe_running WHERE name = ?").get(name);
        handle.prepare(
          "INSERT INTO troupe_names VALUES (?, 1) ON CONFLICT (name) DO UPDATE SET epoch = epoch + 1",
        ).run(name);
        handle.prepare("REPLACE INTO troupe_running VALUES (?)").run(name);
        const row = handle.prepare("SELECT epoch FROM troupe_names WHERE name = ?").get(name);
        this.#claim = [name, Number((row as { epoch: number | bigint }).epoch)];
        return Boolean(running);
      })
    );
    if (hasRunBefore && this.#claim![1] === 1) {
      this.warn(
        `${this.path} has no record of an earlier start of ${
          JSON.stringify(name)
        }, so its tables ` +
          `were probably dropped with their data. ${EXCLUDE_TABLES}.`,
      );
    }
    return wasInterrupted;
  }

  #lockFile(name: string): string {
    const hash = createHash("sha256").update(name).digest("hex").slice(0, 12);
    return `${this.handle.file}-lock-${hash}`;
  }

  /** Locks the escaped `name` until the database is closed. */
  async lock(name: string): Promise<void> {
    const { file, connection } = this.handle;
    if (file === "") return;
    const lock = new FileLock(connectLike(connection, this.#lockFile(name)));
    try {
      await retryIfBusy(this.#clock, LOCK_TIMEOUT_MS, () => lock.acquire());
      this.#locks.push(lock);
    } catch (error) {
      lock.close();
      if (!isBusy(error)) throw error;
      throw new Error(
        `another process or system already runs the keys of ${JSON.stringify(name)}. ` +
          "Stop it first, or use postgresStorage() for several replicas.",
      );
    }
  }

  /** Releases the locks, and closes the connection unless it belongs to the user. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const { handle } = this;
    const name = this.#claim?.[0];
    // After a failure, the next start is only more cautious than necessary.
    attempt(() => {
      if (name === undefined) return;
      handle.recover();
      this.commit(() => handle.prepare("DELETE FROM troupe_running WHERE name = ?").run(name));
    });
    handle.forgetStatements();
    handle.release((cause) =>
      this.warn(
        `the latest saves remain in ${this.path}-wal (${toError(cause).message}). ` +
          "Keep that file with the database, and make backups with VACUUM INTO.",
      )
    );
    for (const lock of this.#locks) lock.close();
  }
}

/** Returns false if a file is missing, or if the file system records no creation times. */
function isCreatedAfter(path: string, other: string): boolean {
  const [time, otherTime] = [path, other].map((each) => attempt(() => statSync(each).birthtimeMs));
  return Boolean(time && otherTime && time >= otherTime);
}
