// Open files on the real disk. Small writes block the calling thread, and large writes and syncs
// run in the background.

import * as fs from "node:fs";
import process from "node:process";
import {
  DiskError,
  type DiskFile,
  type FileAttributes,
  type FileStat,
  type OpenMode,
  type Peeked,
} from "../../../mod.ts";
import { hasSystemCode, kindOf, toStat, withDiskErrors } from "./fs_adapters.ts";
import { WRITES_IN_BACKGROUND } from "../portability.ts";

const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL } = fs.constants;

/** `O_NOFOLLOW` and `O_NONBLOCK` do not exist on Windows, where both are 0. */
const NO_FOLLOW: number = fs.constants.O_NOFOLLOW ?? 0;
const NONBLOCK: number = fs.constants.O_NONBLOCK ?? 0;
/**
 * The `O_DSYNC` flag, which makes each write durable, or 0 on platforms that sync explicitly after
 * each write instead. On macOS, `O_DSYNC` leaves data in the drive's cache, whereas an explicit
 * sync flushes that cache (`F_FULLFSYNC`). On Deno, writes run in the calling thread, so `O_DSYNC`
 * would block that thread.
 */
const DSYNC: number = process.platform === "darwin" || !WRITES_IN_BACKGROUND
  ? 0
  : fs.constants.O_DSYNC ?? 0;

/** How long the kernel gives the holder of a file lease, such as Samba, to release the lease. */
const LEASE_BREAK_MS = 45_000;
/** The delay between attempts to open a file that is under a lease. */
const LEASE_RETRY_MS = 100;

/** `O_NONBLOCK` keeps a FIFO from blocking `open()`, so that it can be detected and rejected. */
export const OPEN_FLAGS: Readonly<Record<OpenMode, number>> = {
  read: O_RDONLY | NO_FOLLOW | NONBLOCK,
  write: O_RDWR | NO_FOLLOW | NONBLOCK,
  create: O_RDWR | O_CREAT | O_EXCL | NO_FOLLOW,
  durable: O_RDWR | NO_FOLLOW | NONBLOCK | DSYNC,
};

/**
 * Writes of at least this many bytes run on a background thread. The calling thread can then do
 * other work, such as hashing the next chunk, and a slow disk does not delay its heartbeats. A
 * smaller write takes less time than handing it to another thread.
 */
const MIN_BACKGROUND_WRITE_BYTES = 64 * 2 ** 10;

/** Rejects with `ELOOP` for a symlink, `EISDIR` for a folder, and `EINVAL` for a special file. */
export function openFile(path: string, mode: OpenMode): Promise<DiskFile> {
  return withDiskErrors("open", path, async () => {
    const fd = await openDescriptor(path, OPEN_FLAGS[mode]);
    // A newly created file is always a regular file.
    if (mode === "create") return new OpenFile(path, fd);
    try {
      requireFile(kindOf(fs.fstatSync(fd, { bigint: true })), path);
      return mode === "durable" ? new DurableFile(path, fd) : new OpenFile(path, fd);
    } catch (error) {
      fs.closeSync(fd);
      throw error;
    }
  });
}

/** Reads the start of a regular file. The returned stats are as of after the read. */
export async function peekAt(path: string, into: Uint8Array): Promise<Peeked> {
  const fd = await openDescriptor(path, OPEN_FLAGS.read);
  try {
    const read = readFullySync(fd, into, 0);
    const stat = toStat(fs.fstatSync(fd, { bigint: true }));
    requireFile(stat.kind, path);
    return { read, stat };
  } finally {
    fs.closeSync(fd);
  }
}

/** Checks only without `O_NOFOLLOW` (on Windows). Elsewhere, `open()` itself rejects symlinks. */
export function isSymlinkDespiteFlags(path: string): boolean {
  return NO_FOLLOW === 0 &&
    fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
}

function requireFile(kind: FileStat["kind"], path: string): void {
  if (kind !== "file") {
    throw new DiskError(kind === "directory" ? "EISDIR" : "EINVAL", "open", path);
  }
}

/** Retries if another process holds a lease, which the failed attempt makes the kernel break. */
async function openDescriptor(path: string, flags: number): Promise<number> {
  if (isSymlinkDespiteFlags(path)) {
    throw new DiskError(flags === OPEN_FLAGS.create ? "EEXIST" : "ELOOP", "open", path);
  }
  for (let waited = 0;; waited += LEASE_RETRY_MS) {
    try {
      return fs.openSync(path, flags, 0o666);
    } catch (error) {
      if (!hasSystemCode(error, ["EAGAIN", "EWOULDBLOCK"]) || waited >= LEASE_BREAK_MS) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, LEASE_RETRY_MS));
  }
}

class OpenFile implements DiskFile {
  readonly #path: string;
  /** Cleared on close, because the system reuses the number for other files. */
  #fd: number | undefined;
  /** The background operations that are still using the file descriptor. */
  readonly #backgroundOperations = new Set<Promise<unknown>>();
  readonly #queue = new WriteQueue();

  constructor(path: string, fd: number) {
    this.#path = path;
    this.#fd = fd;
  }

  read(into: Uint8Array, position: number): Promise<number> {
    return this.#attempt("read", (fd) => readFullySync(fd, into, position));
  }

  write(bytes: Uint8Array, position: number): Promise<void> {
    if (bytes.length >= MIN_BACKGROUND_WRITE_BYTES) return this.writeInBackground(bytes, position);
    return this.#attempt("write", (fd) => writeFullySync(fd, bytes, position));
  }

  truncate(size: number): Promise<void> {
    return this.#attempt("truncate", (fd) => fs.ftruncateSync(fd, size));
  }

  stat(): Promise<FileStat> {
    return this.#attempt("stat", (fd) => toStat(fs.fstatSync(fd, { bigint: true })));
  }

  setAttributes(attributes: FileAttributes): Promise<void> {
    return this.#attempt("set the attributes of", (fd) => setAttributesSync(fd, attributes));
  }

  sync(): Promise<void> {
    return this.inBackground("sync", fsyncInBackground);
  }

  async close(): Promise<void> {
    const fd = this.#fd;
    if (fd === undefined) return;
    this.#fd = undefined;
    // Wait for background operations, so that the descriptor is not reused while they still use it.
    await Promise.allSettled(this.#backgroundOperations);
    await withDiskErrors("close", this.#path, () => fs.closeSync(fd));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  protected writeInBackground(bytes: Uint8Array, position: number): Promise<void> {
    return this.inBackground("write", (fd) => this.#queue.write(fd, bytes, position));
  }

  /** For work that may take seconds, which must not block the thread's heartbeat. */
  protected async inBackground(
    operation: string,
    work: (fd: number) => Promise<void>,
  ): Promise<void> {
    const running = this.#attempt(operation, work);
    this.#backgroundOperations.add(running);
    try {
      await running;
    } finally {
      this.#backgroundOperations.delete(running);
    }
  }

  /** Converts any error to a `DiskError`. Rejects with `EBADF` if the file is closed. */
  #attempt<T>(operation: string, work: (fd: number) => T | Promise<T>): Promise<T> {
    return withDiskErrors(operation, this.#path, () => {
      if (this.#fd === undefined) throw new DiskError("EBADF", operation, this.#path);
      return work(this.#fd);
    });
  }
}

/**
 * A file whose writes are durable when they resolve. With `O_DSYNC`, that takes only one background
 * operation per write.
 */
class DurableFile extends OpenFile {
  override async write(bytes: Uint8Array, position: number): Promise<void> {
    await this.writeInBackground(bytes, position);
    // Without a usable O_DSYNC, sync explicitly.
    if (DSYNC === 0) await this.sync();
  }
}

/** Reads until `into` is full or the file ends. Returns the number of bytes read. */
function readFullySync(fd: number, into: Uint8Array, position: number): number {
  let done = 0;
  while (done < into.length) {
    const read = fs.readSync(fd, into, done, into.length - done, position + done);
    if (read === 0) break;
    done += read;
  }
  return done;
}

export function writeFullySync(fd: number, bytes: Uint8Array, position: number): void {
  for (let done = 0; done < bytes.length;) {
    done += requireProgress(fs.writeSync(fd, bytes, done, bytes.length - done, position + done));
  }
}

/** Sets the time first, so that it is applied even if the file system rejects `fchmod`. */
export function setAttributesSync(fd: number, { mtime, executable, mode }: FileAttributes): void {
  if (mtime !== undefined) {
    // Node.js reads a negative number as the current time. A `Date` has only whole milliseconds.
    const time = mtime < 0 ? new Date(mtime) : mtime / 1e3;
    fs.futimesSync(fd, time, time);
  }
  if (mode !== undefined) fs.fchmodSync(fd, mode & 0o777);
  else if (executable === true) {
    const now = fs.fstatSync(fd).mode;
    fs.fchmodSync(fd, now & 0o777 | (now & 0o444) >> 2);
  }
}

/** Throws if `written` is 0, because a write loop without progress would never end. */
function requireProgress(written: number): number {
  if (written === 0) throw new Error("nothing was written");
  return written;
}

/** A sync may take seconds, and must not block the thread's heartbeat. */
export function fsyncInBackground(fd: number): Promise<void> {
  return new Promise((resolve, reject) => {
    fs.fsync(fd, (error) => error ? reject(error) : resolve());
  });
}

interface QueuedWrite {
  readonly bytes: Uint8Array;
  readonly position: number;
  readonly settle: (error: Error | null) => void;
}

/**
 * Serializes the background writes to one file, because the kernel allows only one writer per file
 * and the others waste CPU time. On Node, queued writes to adjacent ranges are merged into one
 * call.
 */
class WriteQueue {
  readonly #waiting: QueuedWrite[] = [];
  #busy = false;

  /** The caller must not modify `bytes` until the promise settles. */
  write(fd: number, bytes: Uint8Array, position: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (error: Error | null): void => error === null ? resolve() : reject(error);
      this.#waiting.push({ bytes, position, settle });
      if (!this.#busy) this.#next(fd);
    });
  }

  /** Starts the next group of adjacent queued writes, and continues until the queue is empty. */
  #next(fd: number): void {
    const together = this.#adjacent();
    const [first] = together;
    this.#busy = first !== undefined;
    if (first === undefined) return;
    writeAll(fd, together.map(({ bytes }) => bytes), first.position, (error) => {
      for (const { settle } of together) settle(error);
      this.#next(fd);
    });
  }

  /** Takes the first queued write, and on Node also the following writes that continue it. */
  #adjacent(): QueuedWrite[] {
    const together: QueuedWrite[] = [];
    let end = this.#waiting[0]?.position;
    while (this.#waiting[0]?.position === end && end !== undefined) {
      const next = this.#waiting.shift()!;
      together.push(next);
      end += next.bytes.length;
      if (!WRITES_IN_BACKGROUND) break;
    }
    return together;
  }
}

/** Writes `parts` consecutively from `position`, and continues after partial writes. */
function writeAll(
  fd: number,
  parts: readonly Uint8Array[],
  position: number,
  done: (error: Error | null) => void,
): void {
  const next = (error: Error | null, written: number): void => {
    if (error) return done(error);
    // Fail on a write without progress, which would otherwise be retried forever.
    if (written === 0) return done(new Error("nothing was written"));
    const rest = restAfter(parts, written);
    if (rest.length === 0) return done(null);
    writeAll(fd, rest, position + written, done);
  };
  const [first, second] = parts;
  if (second !== undefined) fs.writev(fd, parts, position, next);
  else fs.write(fd, first!, 0, first!.length, position, next);
}

function restAfter(parts: readonly Uint8Array[], bytes: number): Uint8Array[] {
  const rest: Uint8Array[] = [];
  let skipped = 0;
  for (const part of parts) {
    const skip = Math.min(part.length, bytes - skipped);
    skipped += skip;
    if (skip < part.length) rest.push(part.subarray(skip));
  }
  return rest;
}
