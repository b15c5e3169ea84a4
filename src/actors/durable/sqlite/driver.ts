// The part of a SQLite driver that troupe uses, and the choice of a driver for a path.

import { createRequire } from "node:module";
import process from "node:process";
import type { Clock } from "../../mod.ts";
import { errorMessage } from "../../util/is_error.ts";

const BUSY_POLL_MS = 10;

type SqlValue = string | number | null;

/** A compiled SQL statement. */
export interface SqliteStatement {
  /** Runs the statement. */
  run(...values: SqlValue[]): unknown;
  /** Returns the first row. */
  get(...values: SqlValue[]): unknown;
  /** Returns all rows. */
  all(...values: SqlValue[]): unknown[];
}

/** A connection of `node:sqlite`, better-sqlite3 or libsql. */
export interface SqliteConnection {
  /** Runs statements that have no parameters. */
  exec(sql: string): unknown;
  /** Compiles a statement. */
  prepare(sql: string): SqliteStatement;
  /** Closes the connection. */
  close(): unknown;
}

export type SqliteDriver = new (path: string) => SqliteConnection;

/** Returns `node:sqlite` if the runtime has it, and otherwise libsql. */
export function loadDriver(): SqliteDriver {
  const builtIn = process.getBuiltinModule("node:sqlite") as
    | { DatabaseSync?: SqliteDriver }
    | undefined;
  if (builtIn?.DatabaseSync !== undefined) return builtIn.DatabaseSync;
  try {
    // Bundlers must not follow this import. A CommonJS bundle has no `import.meta.url`.
    return createRequire(import.meta.url ?? process.argv[1])("libsql");
  } catch (cause) {
    throw new Error(
      "this runtime has no node:sqlite, and libsql could not be loaded. " +
        "Use Node.js 22.13 or later, or run: npm install libsql",
      { cause },
    );
  }
}

/**
 * Returns whether another transaction, on this or another connection, caused `error`. The drivers
 * share SQLite's messages, but not their error codes.
 */
export function isBusy(error: unknown): boolean {
  return /database is locked|within a transaction|inside a transaction/.test(errorMessage(error));
}

/** Repeats `work` for up to `ms` while the database is busy. SQLite's own wait blocks the thread. */
export async function retryIfBusy<T>(clock: Clock, ms: number, work: () => T): Promise<T> {
  for (let deadline;;) {
    try {
      return work();
    } catch (error) {
      if (!isBusy(error) || clock.now() >= (deadline ??= clock.now() + ms)) throw error;
    }
    await new Promise<void>((resolve) => clock.setTimeout(resolve, BUSY_POLL_MS));
  }
}

/** Runs `work` in a write transaction. */
export function transact<T>(connection: SqliteConnection, work: () => T): T {
  connection.exec("BEGIN IMMEDIATE");
  try {
    const result = work();
    connection.exec("COMMIT");
    return result;
  } catch (error) {
    try {
      connection.exec("ROLLBACK");
    } catch {
      // SQLite has already rolled back, such as after a full disk.
    }
    throw error;
  }
}
