// Lets one thread or process at a time check and replace the `ctx.store()` files of a folder.

import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { DiskError, type LockedFiles, STORES_LOCK_FILE } from "../../../disk.ts";
import { OPEN_FLAGS } from "./disk_file.ts";
import { FileLock } from "./file_lock.ts";
import {
  diskError,
  hasSystemCode,
  isDeniedByRuntime,
  realPathSync,
  removeSync,
} from "./fs_adapters.ts";
import { renameKeepingMode, retryWhileInUse } from "./rename.ts";
import { attempt } from "../../../util/attempt.ts";

/** Opening a lock costs about as much as a write, so a thread keeps this many open. */
const MAX_OPEN_LOCKS = 64;
/** How long a write blocks the thread for the lock, before it waits without blocking. */
const BLOCK_MS = 20;

/** The folders in which this thread's running actors have written, by path. */
const folders = new Map<string, StoreFolder>();
/** The open locks, oldest first. None is held beyond one synchronous call. */
const openLocks = new Map<StoreFolder, FileLock>();

/** Implements `Disk.lockStores()`. */
export function lockStores(
  path: string,
  work: (files: LockedFiles) => void,
  keepUntil?: Promise<unknown>,
): Promise<void> {
  // A file under a lease of Samba fails with EAGAIN.
  return retryWhileInUse(() => {
    const folder = folders.getOrInsertComputed(path, () => new StoreFolder(path));
    try {
      folder.run(work);
    } finally {
      if (keepUntil === undefined) folder.removeLockFile();
      else folder.keepUntil(keepUntil);
    }
  }, ["EAGAIN"]);
}

class StoreFolder {
  readonly #path: string;
  readonly #users = new Set<Promise<unknown>>();
  /** Zero after a failure, so that a paused process does not block this thread for every write. */
  #blockMs = BLOCK_MS;

  constructor(path: string) {
    this.#path = path;
  }

  run(work: (files: LockedFiles) => void): void {
    let lock: FileLock | undefined;
    try {
      lock = this.#acquire();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (error.code === "EBUSY") {
        error.message += ". Another process holds the lock, or the file system has no locks.";
      }
      // Another user's lock file, as in /tmp, must not keep this user from writing.
      // Nor must Deno's permission for only a symlink, because its SQLite opens only real paths.
      if (error.code !== "EPERM" && !isDeniedByRuntime(error.cause)) throw error;
    }
    try {
      work(FILES);
    } finally {
      lock?.release();
    }
  }

  keepUntil(end: Promise<unknown>): void {
    if (this.#users.has(end)) return;
    this.#users.add(end);
    void end.then(() => {
      this.#users.delete(end);
      if (this.#users.size === 0) this.removeLockFile();
    });
  }

  /** Leaves the file to its owner if it is locked. The next write creates it again. */
  removeLockFile(): void {
    attempt(() => this.#acquire()[Symbol.dispose]());
    this.#close();
    if (this.#users.size === 0) folders.delete(this.#path);
  }

  #acquire(): FileLock {
    const timeoutMs = this.#blockMs;
    this.#blockMs = 0;
    let lock = openLocks.get(this);
    if (!lock?.retake(timeoutMs)) {
      this.#close();
      if (openLocks.size === MAX_OPEN_LOCKS) openLocks.keys().next().value!.#close();
      const folder = withDiskErrorsSync("lock", this.#path, () => realPathSync(this.#path));
      lock = FileLock.take(join(folder, STORES_LOCK_FILE), timeoutMs);
      openLocks.set(this, lock);
    }
    this.#blockMs = BLOCK_MS;
    return lock;
  }

  #close(): void {
    openLocks.get(this)?.close();
    openLocks.delete(this);
  }
}

const FILES: LockedFiles = {
  read: (path) => withDiskErrorsSync("read", path, () => readIfPresent(path)),
  remove: (path) => withDiskErrorsSync("remove", path, () => removeSync(path)),
  rename: (from, to) => withDiskErrorsSync("rename", from, () => renameKeepingMode(from, to)),
};

function readIfPresent(path: string): Uint8Array | undefined {
  let fd: number | undefined;
  try {
    fd = openSync(path, OPEN_FLAGS.read);
    return readFileSync(fd);
  } catch (error) {
    if (hasSystemCode(error, ["ENOENT"])) return undefined;
    throw error;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

function withDiskErrorsSync<T>(operation: string, path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw diskError(error, operation, path);
  }
}
