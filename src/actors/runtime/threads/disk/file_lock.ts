// The lock between threads and processes. The operating system holds it, and releases it when its
// owner dies. Only SQLite offers such a lock on every runtime.

import {
  accessSync,
  type BigIntStats,
  constants,
  linkSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import process from "node:process";
import type { DatabaseSync } from "node:sqlite";
import { DiskError } from "../../../mod.ts";
import { errorMessage } from "../../../util/is_error.ts";
import { diskError, isDeniedByRuntime } from "./fs_adapters.ts";
import { attempt } from "../../../util/attempt.ts";

/** How often the file may be replaced during {@linkcode FileLock.take} before it counts as busy. */
const MAX_TAKE_ATTEMPTS = 20;

/** The system code for each message of SQLite. The runtimes share the messages, but no codes. */
const SYSTEM_CODES: Readonly<Record<string, RegExp>> = {
  EBUSY: /database is locked/,
  ENOSPC: /disk is full/,
  EINVAL: /not a database|malformed/,
  EPERM: /readonly|unable to open/,
};

/** A connection of any SQLite driver. */
interface Connection {
  exec(sql: string): unknown;
  close(): unknown;
}

/**
 * The lock is an open transaction on a database without tables.
 *
 * On POSIX systems, a process loses the lock if it opens and closes the file without SQLite.
 */
export class FileLock {
  readonly #connection: Connection;
  #timeoutMs: number | undefined;
  #file: { readonly path: string; readonly inode: bigint } | undefined;
  #isHeld = false;
  #isClosed = false;

  /** @param connection a connection to the lock's own file */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Creates and locks the file at the real path `path`. Waiting blocks the thread.
   *
   * @param header SQL that writes to the file before it is locked
   * @throws DiskError with `EBUSY` if the lock has an owner, `EPERM` if the file cannot be written,
   * or `EINVAL` if it is another kind of file
   */
  static take(path: string, timeoutMs: number = 0, header?: string): FileLock {
    for (let attempt = 0; attempt < MAX_TAKE_ATTEMPTS; attempt++) {
      const lock = FileLock.#open(path);
      try {
        if (lock.retake(timeoutMs, header)) return lock;
      } catch (error) {
        lock.close();
        throw error;
      }
      lock.close();
    }
    throw new DiskError("EBUSY", "lock", path);
  }

  /** Sets `#file` only if it is certain. SQLite does not say which file it has opened. */
  static #open(path: string): FileLock {
    const Database = loadSqlite();
    try {
      const before = statFile(path);
      // If this step fails, such as without hard links, SQLite creates the file.
      if (before === undefined) attempt(() => createIfFolderIsShared(path));
      const lock = new FileLock(new Database(path));
      const after = before && statFile(path);
      // A new file can reuse an inode.
      if (after && after.ino === before.ino && after.birthtimeNs === before.birthtimeNs) {
        lock.#file = { path, inode: after.ino };
      }
      return lock;
    } catch (error) {
      throw explainFailure(error, path);
    }
  }

  /**
   * Acquires a lock from {@linkcode FileLock.take} again, with the same errors. Returns false if
   * another owner has removed the file, because a lock on that file excludes nobody.
   */
  retake(timeoutMs: number, header?: string): boolean {
    if (this.#file === undefined) return false;
    try {
      this.acquire(timeoutMs, header);
    } catch (error) {
      throw explainFailure(error, this.#file.path);
    }
    return this.#isInPlace();
  }

  /** Removes the file of a lock that is held, and closes it. The next owner reuses what remains. */
  [Symbol.dispose](): void {
    const mayRemove = this.#isHeld && this.#isInPlace();
    // Windows cannot remove an open file. Elsewhere, only the lock's owner may remove it.
    if (process.platform === "win32") this.close();
    if (mayRemove) attempt(() => rmSync(this.#file!.path));
    this.close();
  }

  #isInPlace(): boolean {
    return this.#file !== undefined && statFile(this.#file.path)?.ino === this.#file.inode;
  }

  /**
   * Throws SQLite's busy error if the lock is still held after `timeoutMs`. Waiting blocks the
   * thread.
   */
  acquire(timeoutMs: number = 0, header?: string): void {
    if (this.#timeoutMs !== timeoutMs) {
      this.#connection.exec(`PRAGMA busy_timeout = ${timeoutMs}; PRAGMA journal_mode = MEMORY`);
      this.#timeoutMs = timeoutMs;
    }
    if (header !== undefined) this.#connection.exec(header);
    this.#connection.exec("BEGIN IMMEDIATE");
    this.#isHeld = true;
  }

  release(): void {
    if (this.#isHeld) attempt(() => this.#connection.exec("ROLLBACK"));
    this.#isHeld = false;
  }

  close(): void {
    // libsql delays `close()` until its statements are collected.
    this.release();
    if (!this.#isClosed) this.#connection.close();
    this.#isClosed = true;
  }
}

/** Loads `node:sqlite` lazily, because few programs need it. Throws if the module is missing. */
export function loadSqlite(): typeof DatabaseSync {
  const sqlite = process.getBuiltinModule("node:sqlite");
  if (sqlite !== undefined) return sqlite.DatabaseSync;
  throw new Error(
    "The module node:sqlite is not available, but troupe needs it for file locks and durable " +
      "keys. Remove the flag --no-experimental-sqlite, or use a runtime that includes the module.",
  );
}

/** Opens or creates a database. */
export function openDatabase(path: string): DatabaseSync {
  return new (loadSqlite())(path);
}

/**
 * SQLite creates a file with the mode 0644 at most, so no other account could take the lock after a
 * kill. This function leaves the mode to the umask.
 */
function createIfFolderIsShared(path: string): void {
  if (process.platform === "win32" || (statSync(dirname(path)).mode & 0o022) === 0) return;
  // Closing the file under its final name could release a lock that another thread has just taken.
  const temporary = `${path}.${crypto.randomUUID()}.troupe-tmp`;
  writeFileSync(temporary, "", { flag: "wx" });
  try {
    linkSync(temporary, path);
  } finally {
    rmSync(temporary);
  }
}

function statFile(path: string): BigIntStats | undefined {
  return attempt(() => statSync(path, { bigint: true, throwIfNoEntry: false }));
}

function explainFailure(cause: unknown, path: string): DiskError {
  if (isDeniedByRuntime(cause)) return diskError(cause, "lock", path);
  const message = errorMessage(cause);
  const code = Object.keys(SYSTEM_CODES).find((each) => SYSTEM_CODES[each]!.test(message));
  try {
    // SQLite's errors do not say that a folder is missing or read-only.
    if (code === "EPERM") accessSync(dirname(path), constants.W_OK);
  } catch (error) {
    // On Deno, the check itself needs `--allow-sys=uid`.
    if (!isDeniedByRuntime(error)) return diskError(error, "lock", path);
  }
  return new DiskError(code ?? "ENOLCK", "lock", path, { cause });
}
