// The lock between threads and processes. The operating system holds it, and releases it when its
// owner dies. Only SQLite offers such a lock on every runtime.

import { accessSync, constants, rmSync, statSync } from "node:fs";
import { dirname } from "node:path";
import process from "node:process";
import type { DatabaseSync } from "node:sqlite";
import { DiskError } from "../../../mod.ts";
import { errorMessage } from "../../../util/is_error.ts";
import { diskError, tryOrDefault } from "./fs_adapters.ts";

/** How long {@linkcode FileLock.take} blocks the thread for an owner that needs only a moment. */
const TAKE_TIMEOUT_MS = 20;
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
  #isHeld = false;
  #isClosed = false;

  /** @param connection a connection to the lock's own file */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Creates and locks the file at the real path `path`. Disposing the result removes the file.
   *
   * @param header SQL that writes to the file before it is locked
   * @throws DiskError with `EBUSY` if the lock has an owner, `EPERM` if the file cannot be written,
   * or `EINVAL` if it is another kind of file
   */
  static take(path: string, header?: string): Disposable {
    try {
      for (let attempt = 0; attempt < MAX_TAKE_ATTEMPTS; attempt++) {
        const taken = FileLock.#takeUnlessReplaced(path, header);
        if (taken !== undefined) return taken;
      }
    } catch (error) {
      throw explainFailure(error, path);
    }
    throw new DiskError("EBUSY", "lock", path);
  }

  /** An owner can remove the file at any moment, and a lock on a removed file excludes nobody. */
  static #takeUnlessReplaced(path: string, header: string | undefined): Disposable | undefined {
    const before = statSync(path, { bigint: true, throwIfNoEntry: false });
    using stack = new DisposableStack();
    const lock = stack.adopt(new FileLock(openDatabase(path)), (each) => each.close());
    if (before === undefined) return undefined;
    // SQLite does not say which file it has opened, and a new file can reuse an inode.
    const opened = statSync(path, { bigint: true, throwIfNoEntry: false });
    if (opened?.ino !== before.ino || opened.birthtimeNs !== before.birthtimeNs) return undefined;
    const isInPlace = (): boolean =>
      statSync(path, { bigint: true, throwIfNoEntry: false })?.ino === opened.ino;
    lock.acquire(TAKE_TIMEOUT_MS, header);
    if (!isInPlace()) return undefined;
    stack.defer(() => {
      // Windows cannot remove an open file. Elsewhere, only the lock's owner may remove it.
      if (process.platform === "win32") lock.close();
      // The next owner reuses a file that remains.
      tryOrDefault(() => isInPlace() && rmSync(path), undefined);
    });
    return stack.move();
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
    if (this.#isHeld) tryOrDefault(() => this.#connection.exec("ROLLBACK"), undefined);
    this.#isHeld = false;
  }

  close(): void {
    // libsql delays `close()` until its statements are collected.
    this.release();
    if (!this.#isClosed) this.#connection.close();
    this.#isClosed = true;
  }
}

/** Opens or creates a database. Loads `node:sqlite` lazily, because few programs need it. */
export function openDatabase(path: string): DatabaseSync {
  return new (process.getBuiltinModule("node:sqlite").DatabaseSync)(path);
}

function explainFailure(cause: unknown, path: string): DiskError {
  try {
    // SQLite's errors do not say that a folder is missing or read-only.
    accessSync(dirname(path), constants.W_OK);
  } catch (error) {
    return diskError(error, "lock", path);
  }
  const message = errorMessage(cause);
  const code = Object.keys(SYSTEM_CODES).find((each) => SYSTEM_CODES[each]!.test(message));
  return new DiskError(code ?? "ENOLCK", "lock", path, { cause });
}
