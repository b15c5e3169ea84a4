// Opens a SQLite database for durable keys: its format, and the lock on each `keyed()` name.

import { createHash } from "node:crypto";
import { accessSync, constants, statSync } from "node:fs";
import { dirname } from "node:path";
import { type Clock, StoreError, toError } from "../../mod.ts";
import {
  isBusy,
  loadDriver,
  retryIfBusy,
  type SqliteConnection,
  type SqliteDriver,
  transact,
} from "./driver.ts";

const FORMAT_VERSION = 1;
/** How long an operation waits for another program's transaction. */
const BUSY_TIMEOUT_MS = 30_000;
/** How long a start waits for the lock, whose holder may be exiting. */
const LOCK_TIMEOUT_MS = 1_000;

// better-sqlite3 lowers `synchronous` in WAL mode. Only macOS needs `fullfsync`.
const SETTINGS = "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON";

const SCHEMA = `
CREATE TABLE troupe_format (version INTEGER NOT NULL);
INSERT INTO troupe_format VALUES (${FORMAT_VERSION});
CREATE TABLE troupe_names (name TEXT NOT NULL PRIMARY KEY, epoch INTEGER NOT NULL);
CREATE TABLE troupe_state (
  name TEXT NOT NULL,
  key TEXT NOT NULL,
  value TEXT NOT NULL,
  alarm INTEGER CHECK (
    alarm IS NULL OR typeof(alarm) = 'integer' AND alarm BETWEEN 0 AND 8640000000000000
  ),
  PRIMARY KEY (name, key)
);
CREATE INDEX troupe_alarms ON troupe_state (name, alarm, key) WHERE alarm IS NOT NULL`;

/** An absolute path, or a connection that belongs to the user. */
export type SqliteSource = string | SqliteConnection;

/** One use of a database, with the locks that it holds. */
export class Database {
  readonly connection: SqliteConnection;
  readonly #source: SqliteSource;
  readonly #clock: Clock;
  readonly #locks: SqliteConnection[] = [];
  /** The path with symlinks resolved, or the empty string for an in-memory database. */
  #file = "";
  #isClosed = false;

  private constructor(source: SqliteSource, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
    this.connection = typeof source === "string" ? connect(source) : source;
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
      const database = opened = new Database(source, clock);
      const main = await database.run(() => database.#first("PRAGMA database_list"));
      database.#file = String(main?.["file"] ?? "");
      return await setUp(database);
    } catch (error) {
      opened?.close();
      throw new StoreError("open", opened?.path ?? source as string, toError(error), "database");
    }
  }

  /** The path for error messages. */
  get path(): string {
    return typeof this.#source === "string" ? this.#source : this.#file || "(connection)";
  }

  /** Calls `work`, and repeats it while another transaction is in its way. */
  run<T>(work: () => T): Promise<T> {
    return retryIfBusy(this.#clock, BUSY_TIMEOUT_MS, () => {
      if (this.#isClosed) throw new Error("the storage is closed");
      return work();
    });
  }

  #first(sql: string, ...values: string[]): Record<string, unknown> | undefined {
    return this.connection.prepare(sql).all(...values)[0] as Record<string, unknown> | undefined;
  }

  /** Returns whether the tables exist. Throws if this release cannot use the database. */
  checkFormat(): boolean {
    const table = this.#first("SELECT 1 FROM sqlite_master WHERE name = 'troupe_format'");
    if (this.#first("PRAGMA encoding")?.["encoding"] !== "UTF-8") {
      throw new Error("its text encoding is not UTF-8. Use a separate database.");
    }
    if (table === undefined) return false;
    const version = Number(this.#first("SELECT version FROM troupe_format")?.["version"]);
    if (version === FORMAT_VERSION) return true;
    throw new Error(
      `its format version is ${version}, expected ${FORMAT_VERSION}. Upgrade troupe.`,
    );
  }

  /**
   * Locks the escaped `name`, creates missing tables, and returns the name's new epoch. A former
   * holder whose lock file was deleted sees from the epoch that it must not write.
   */
  async claim(name: string): Promise<number> {
    const { connection } = this;
    await this.run(() => this.checkFormat());
    await this.lock(name);
    return await this.run(() => {
      connection.exec(SETTINGS);
      return transact(connection, () => {
        if (!this.checkFormat()) connection.exec(SCHEMA);
        connection.prepare(
          "INSERT INTO troupe_names VALUES (?, 1) ON CONFLICT (name) DO UPDATE SET epoch = epoch + 1",
        ).run(name);
        return Number(
          this.#first("SELECT epoch FROM troupe_names WHERE name = ?", name)?.["epoch"],
        );
      });
    });
  }

  /**
   * Locks the escaped `name` with an open transaction on an empty database. The operating system
   * releases that lock when the process dies, and the main database stays available to others.
   */
  async lock(name: string): Promise<void> {
    if (this.#file === "") return;
    const hash = createHash("sha256").update(name).digest("hex").slice(0, 12);
    const lock = new (this.connection.constructor as SqliteDriver)(`${this.#file}-lock-${hash}`);
    try {
      const sql = "PRAGMA busy_timeout = 0; PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE";
      await retryIfBusy(this.#clock, LOCK_TIMEOUT_MS, () => lock.exec(sql));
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
    if (typeof this.#source === "string") {
      try {
        // libsql keeps the file open, without a checkpoint, until its statements are collected.
        if (this.#locks.length > 0) this.connection.exec("PRAGMA wal_checkpoint(TRUNCATE)");
      } catch {
        // The log stays valid, and the next start reads it.
      }
      this.connection.close();
    }
    for (const lock of this.#locks) lock.close();
  }
}

function connect(path: string): SqliteConnection {
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat?.isDirectory()) throw new Error("the path is a directory. Add a file name.");
  // SQLite would overwrite a file of one byte.
  if (stat?.size === 1) throw new Error("file is not a database");
  const Driver = loadDriver();
  // SQLite would fall back to reading, and its errors do not say which permission is missing.
  accessSync(dirname(path), constants.W_OK);
  if (stat !== undefined) accessSync(path, constants.R_OK | constants.W_OK);
  const connection = new Driver(path);
  connection.exec("PRAGMA busy_timeout = 0");
  return connection;
}
