// The part of a SQLite driver that troupe uses.

import { accessSync, constants, existsSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, sep } from "node:path";
import type { Clock } from "../../../actors/mod.ts";
import { loadSqlite } from "../../../actors/runtime/threads/disk/file_lock.ts";
import { errorMessage } from "../../../actors/util/is_error.ts";
import { attempt } from "../../../actors/util/attempt.ts";

const BUSY_POLL_MS = 10;
/** The low byte of the extended result codes of all constraints. */
const SQLITE_CONSTRAINT = 19;

export type SqlValue = string | number | Uint8Array | null;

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

/** Loads `node:sqlite` lazily, because few programs need it. */
export function loadDriver(): SqliteDriver {
  return loadSqlite();
}

export function connect(path: string): SqliteConnection {
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat?.isDirectory()) throw new Error("the path is a directory. Add a file name.");
  // SQLite would overwrite a file of one byte.
  if (stat?.size === 1) throw new Error("file is not a database");
  // SQLite would fall back to reading, and its errors do not say which permission is missing.
  accessSync(dirname(path), constants.W_OK);
  if (stat !== undefined) accessSync(path, constants.R_OK | constants.W_OK);
  // Deno's driver rejects a path that contains a symlink.
  const connection = new (loadDriver())(attempt(() => resolveSymlinks(path)) ?? path);
  connection.exec("PRAGMA busy_timeout = 0");
  return connection;
}

/** Like `realpathSync()`, but the file does not have to exist. */
function resolveSymlinks(path: string): string {
  if (existsSync(path)) return realpathSync.native(path);
  const folder = realpathSync.native(dirname(path));
  const target = attempt(() => readlinkSync(path));
  if (target === undefined) return join(folder, basename(path));
  // `resolve()` would cancel a `..` against a symlink that precedes it.
  return resolveSymlinks(isAbsolute(target) ? target : folder + sep + target);
}

/**
 * Returns the path with symlinks resolved, or the empty string for an in-memory database. Throws if
 * troupe cannot read the connection's rows.
 */
export function findFile(connection: SqliteConnection): string {
  const all = connection.prepare("PRAGMA database_list").all() as Record<string, string>[];
  if (Array.isArray(all[0])) {
    throw new Error("the connection returns rows as arrays. Open it without returnArrays.");
  }
  return all.find(({ name }) => name === "main")?.["file"] ?? "";
}

/** Opens `path` with the base class of `model`, or with the default driver if that is a wrapper. */
export function connectLike(model: SqliteConnection, path: string): SqliteConnection {
  let base = model;
  while (Object.getPrototypeOf(base)?.prepare) base = Object.getPrototypeOf(base);
  return attempt(() => {
    const connection = new (base.constructor as SqliteDriver)(path);
    // A wrapper that ignores the path may share the user's connection, so it is not closed.
    const file = findFile(connection);
    return basename(file) === basename(path) ? connection : undefined;
  }) ?? new (loadDriver())(path);
}

/**
 * Returns whether another transaction, on this or another connection, caused `error`. The drivers
 * share SQLite's messages, but not their error codes.
 */
export function isBusy(error: unknown): boolean {
  return /database is locked|(within|inside) a transaction|busy executing a query/.test(
    errorMessage(error),
  );
}

/** Returns whether a constraint, a trigger or the expression of an index has refused a row. */
export function isRejection(error: unknown): boolean {
  // `node:sqlite` has the numeric code, and the other drivers have its name.
  const { errcode, code } = Object(error);
  return (errcode & 0xff) === SQLITE_CONSTRAINT || /^SQLITE_CONSTRAINT/.test(code) ||
    /malformed JSON|integer overflow|string or blob too big/.test(errorMessage(error));
}

/** Repeats `work` for up to `ms` while the database is busy. SQLite's own wait blocks the thread. */
export async function retryIfBusy<T>(clock: Clock, ms: number, work: () => T): Promise<T> {
  let deadline: number | undefined;
  while (true) {
    try {
      return work();
    } catch (error) {
      if (!isBusy(error)) throw error;
      const now = clock.now();
      deadline ??= now + ms;
      if (now >= deadline) throw error;
    }
    await new Promise<void>((resolve) => clock.setTimeout(resolve, BUSY_POLL_MS));
  }
}

/**
 * `run()` returns the connection's last row ID, which the application may have set. In Node 26,
 * `node:sqlite` throws if that ID exceeds the safe integers, unless it may return a `bigint`.
 */
export function prepareStatement(connection: SqliteConnection, sql: string): SqliteStatement {
  const statement: SqliteStatement & { setReadBigInts?(enabled: boolean): void } = connection
    .prepare(sql);
  const setReadBigInts = statement.setReadBigInts?.bind(statement);
  if (setReadBigInts === undefined) return statement;
  return {
    get: (...values) => statement.get(...values),
    all: (...values) => statement.all(...values),
    run(...values) {
      setReadBigInts(true);
      try {
        statement.run(...values);
      } finally {
        setReadBigInts(false);
      }
    },
  };
}

function readTransactionFlag(connection: SqliteConnection): unknown {
  const { inTransaction, isTransaction } = connection as unknown as Record<string, unknown>;
  return inTransaction ?? isTransaction;
}

/** Returns whether `connection` has an open transaction. */
export function isInTransaction(connection: SqliteConnection): boolean {
  const flag = readTransactionFlag(connection);
  if (typeof flag === "boolean") return flag;
  // Wrappers and early versions of `node:sqlite` have neither property.
  try {
    checkNoOpenWrite(connection);
    connection.exec("BEGIN; COMMIT");
    return false;
  } catch (error) {
    if (isBusy(error)) return true;
    throw error;
  }
}

/**
 * Throws if the application has an unfinished write on the connection. That write would join the
 * next transaction, make its commit fail, and be rolled back with it. Unlike `BEGIN`, a savepoint
 * fails in that state. If the write is part of the application's transaction, the error is busy.
 */
function checkNoOpenWrite(connection: SqliteConnection): void {
  try {
    connection.exec("SAVEPOINT troupe; RELEASE troupe");
  } catch (cause) {
    if (!/statements in progress/.test(errorMessage(cause))) throw cause;
    // This pragma has no effect on the temporary database, but fails inside a transaction.
    connection.exec("PRAGMA temp.synchronous = OFF");
    throw new Error(
      "another statement on this connection has not finished its write. " +
        "With libsql, run a statement that has RETURNING with get() or all(), not with run()",
      { cause },
    );
  }
}

/** Runs `work` in a write transaction. */
export function transact<T>(connection: SqliteConnection, work: () => T): T {
  // Inside the application's transaction, BEGIN fails as busy, so that the caller tries again.
  if (readTransactionFlag(connection) !== true) checkNoOpenWrite(connection);
  connection.exec("BEGIN IMMEDIATE");
  try {
    const result = work();
    connection.exec("COMMIT");
    return result;
  } catch (error) {
    // SQLite may have rolled back already, such as after a full disk.
    attempt(() => connection.exec("ROLLBACK"));
    throw error;
  }
}
