// Converts the stats and errors of `node:fs` to those of the `Disk` interface.

import * as fs from "node:fs";
import type { BigIntStats, Dirent } from "node:fs";
import process from "node:process";
import type { EntryKind, FileStat } from "../../../mod.ts";
import { DiskError } from "../../../mod.ts";
import { isError, isErrorOf } from "../../../util/is_error.ts";

/** Whether files have real POSIX permissions. Windows reports synthetic values. */
const HAS_MODES = process.platform !== "win32";

/** The file type bits of a mode, and their value for a regular file. */
const [S_IFMT, S_IFREG] = [0o170000, 0o100000];

/**
 * The error code that Node reports on Windows if the file system does not support an operation.
 * Node translates the Windows error `ERROR_INVALID_FUNCTION` to `EISDIR`.
 */
export const UNSUPPORTED_ON_WINDOWS = "EISDIR";

/** Unlike `fs.realpathSync`, also corrects the case of names and expands short names on Windows. */
export function realPathSync(path: string): string {
  try {
    return fs.realpathSync.native(path);
  } catch (error) {
    // Some RAM disks and virtual drives on Windows cannot resolve paths.
    if (!hasSystemCode(error, [UNSUPPORTED_ON_WINDOWS])) throw error;
    return fs.realpathSync(path);
  }
}

/** Runs `work`, and converts any error to a {@linkcode DiskError}. */
export async function withDiskErrors<T>(
  operation: string,
  path: string,
  work: () => T | Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw diskError(error, operation, path);
  }
}

export function diskError(cause: unknown, operation: string, path: string): DiskError {
  if (cause instanceof DiskError) return cause;
  const error = new DiskError(systemCode(cause), operation, path, { cause });
  // "Permission denied" alone would suggest that the file's permissions are wrong.
  if (isError(cause) && isDeniedByRuntime(cause)) error.message += `. ${cause.message}`;
  return error;
}

/** Returns whether `error` reports a missing permission of Deno or of `node --permission`. */
export function isDeniedByRuntime(error: unknown): boolean {
  if (!isError(error)) return false;
  return error.name === "NotCapable" || "code" in error && error.code === "ERR_ACCESS_DENIED";
}

/** Returns the POSIX error code for `error`, such as `ENOENT`. Unknown errors become `EIO`. */
function systemCode(error: unknown): string {
  if (!isError(error)) return "EIO";
  const code = "code" in error ? error.code : undefined;
  if (typeof code === "string" && /^E(?!RR_)[A-Z0-9]+$/.test(code)) return code;
  if (isDeniedByRuntime(error)) return "EACCES";
  // The runtime rejects invalid arguments, such as a NUL in a path or a detached buffer, before the
  // system call.
  return isErrorOf(error, TypeError) || isErrorOf(error, RangeError) ? "EINVAL" : "EIO";
}

export function hasSystemCode(error: unknown, codes: readonly string[]): boolean {
  return codes.includes(systemCode(error));
}

/** Returns the metadata of `path` without following a symlink, or undefined if it is missing. */
export function statSync(path: string): FileStat | undefined {
  try {
    // Avoid throwing for a missing file. That is the common case, and an error costs more than the
    // stat.
    const stats = fs.lstatSync(path, { bigint: true, throwIfNoEntry: false });
    return stats && toStat(stats);
  } catch (error) {
    // ENOTDIR means that a parent in the path is a file, so the path does not exist.
    if (hasSystemCode(error, ["ENOENT", "ENOTDIR"])) return undefined;
    throw error;
  }
}

export function toStat(stats: BigIntStats): FileStat {
  const bits = Number(stats.mode);
  const mode = bits & 0o777;
  const born = Number(stats.birthtimeNs) / 1e6;
  const stat: { -readonly [K in keyof FileStat]: FileStat[K] } = {
    // Test the mode bits for a regular file first, because methods such as `stats.isFile()` use
    // slow BigInt arithmetic.
    kind: (bits & S_IFMT) === S_IFREG ? "file" : kindOf(stats),
    size: Number(stats.size),
    // On Deno, file times have only millisecond resolution.
    mtime: Number(stats.mtimeNs) / 1e6,
    ctime: Number(stats.ctimeNs) / 1e6,
    inode: String(stats.ino),
    device: String(stats.dev),
  };
  if (born > 0) stat.born = born;
  if (HAS_MODES) stat.mode = mode;
  // Windows has no execute permission, so the field stays unset there.
  if ((mode & 0o100) !== 0) stat.executable = true;
  return stat;
}

export function kindOf(entry: BigIntStats | Dirent): EntryKind {
  if (entry.isSymbolicLink()) return "symlink";
  if (entry.isFile()) return "file";
  return entry.isDirectory() ? "directory" : "other";
}

/** Removes a file or symlink. Does nothing if `path` is missing, and throws for a folder. */
export function removeSync(path: string): void {
  const stat = statSync(path);
  if (stat === undefined) return;
  // Reject folders explicitly, because Deno's `unlink` would remove an empty folder.
  if (stat.kind === "directory") throw new DiskError("EISDIR", "remove", path);
  try {
    fs.unlinkSync(path);
  } catch (error) {
    if (!hasSystemCode(error, ["ENOENT"])) throw error;
  }
}
