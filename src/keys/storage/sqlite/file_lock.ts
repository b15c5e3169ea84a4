// A lock between the threads and processes that use one SQLite database.

import { attempt, connectLike, type SqliteConnection } from "./driver.ts";

/**
 * The lock is an open transaction on an empty database. The operating system releases it when the
 * process dies, and the main database stays available to others.
 */
export class FileLock {
  readonly #connection: SqliteConnection;
  #timeoutMs: number | undefined;

  /** Opens or creates the file `path` with the driver of `model`. */
  constructor(model: SqliteConnection, path: string) {
    this.#connection = connectLike(model, path);
  }

  /** Throws a busy error if the lock is still held after `timeoutMs`. Waiting blocks the thread. */
  acquire(timeoutMs: number = 0): void {
    if (this.#timeoutMs !== timeoutMs) {
      this.#connection.exec(`PRAGMA busy_timeout = ${timeoutMs}; PRAGMA journal_mode = MEMORY`);
      this.#timeoutMs = timeoutMs;
    }
    this.#connection.exec("BEGIN IMMEDIATE");
  }

  release(): void {
    attempt(() => this.#connection.exec("ROLLBACK"));
  }

  close(): void {
    // libsql delays `close()` until its statements are collected.
    this.release();
    this.#connection.close();
  }
}
