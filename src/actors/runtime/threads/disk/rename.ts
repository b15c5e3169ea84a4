// Renames and replaces real files atomically, also across file systems and without hard links.

import * as fs from "node:fs";
import { copyFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import process from "node:process";
import { DiskError, type FileStat } from "../../../mod.ts";
import { PRIVATE_FOLDER } from "../../../disk.ts";
import { fsyncInBackground, OPEN_FLAGS, setAttributesSync } from "./disk_file.ts";
import { hasSystemCode, statSync, toStat, UNSUPPORTED_ON_WINDOWS } from "./fs_adapters.ts";
import { makePrivateFolder } from "./make_folder.ts";
import { attempt } from "../../../util/attempt.ts";

/** The error codes for a file system without links, or a user who may not create them. */
const NO_LINK_CODES: readonly string[] = [
  UNSUPPORTED_ON_WINDOWS,
  "EPERM",
  "ENOTSUP",
  "EOPNOTSUPP",
  "ENOSYS",
  "EMLINK",
  "EACCES",
  "EINVAL",
];

/**
 * The error codes of a rename that fails because another program has the file open. On Windows,
 * virus scanners and indexers briefly open every new file.
 */
const FILE_IN_USE_CODES: readonly string[] = process.platform === "win32"
  ? ["EBUSY", "EPERM", "EACCES"]
  : ["EBUSY"];

/** The internal error code that cancels a replacement because the old file has changed. */
const CHANGED_CODE = "ECHANGED";

/** How long and how often to retry a rename while another program has the file open. */
const FILE_IN_USE_RETRY_MS = { limit: 10_000, interval: 100 };

/**
 * Moves the file `from` to `to` with the given `rename` function. If the paths are on different
 * file systems, first copies the file into troupe's private folder next to `to`, and then renames
 * the copy, so that readers never see a partial file. Fails with `EBUSY` if the file changes during
 * the copy.
 */
export async function renameAcrossDevices(
  from: string,
  to: string,
  rename: (from: string, to: string) => void,
): Promise<void> {
  try {
    return await retryWhileInUse(() => rename(from, to));
  } catch (error) {
    if (!hasSystemCode(error, ["EXDEV"])) throw error;
  }
  const folder = join(dirname(to), PRIVATE_FOLDER);
  const copy = join(folder, basename(from));
  makePrivateFolder(folder);
  try {
    fs.rmSync(copy, { force: true });
    const copied = statSync(from);
    await copyDurably(from, copy);
    // Fail if the source file was modified during the copy. The copy may lack that change, so
    // deleting the source would lose it.
    if (!isUnchanged(from, copied)) throw new DiskError("EBUSY", "rename", from);
    rename(copy, to);
    if (isUnchanged(from, copied)) fs.unlinkSync(from);
  } finally {
    fs.rmSync(copy, { force: true });
    // Ignore a failure to remove the temporary folder. Concurrent renames also use it, so it is
    // empty only when the last of them has finished.
    attempt(() => fs.rmdirSync(folder));
  }
}

/**
 * Copies a file with its modification time and permissions, and syncs the copy to disk. The path
 * `to` must not exist yet. The file at `to` is created synchronously, before this function first
 * awaits.
 */
async function copyDurably(from: string, to: string): Promise<void> {
  const fd = fs.openSync(to, OPEN_FLAGS.create, 0o600);
  try {
    await copyFile(from, to).catch((error: unknown) => {
      fs.rmSync(to, { force: true });
      throw error;
    });
    const { mtime } = toStat(fs.lstatSync(from, { bigint: true }));
    attempt(() => setAttributesSync(fd, { mtime }));
    await fsyncInBackground(fd);
  } finally {
    fs.closeSync(fd);
  }
}

/**
 * Renames `from` over `to`, and keeps the old file as `backup`. Returns `false` without replacing
 * `to` if it no longer matches `expected`.
 */
export async function replace(
  from: string,
  to: string,
  backup: string,
  expected: Pick<FileStat, "inode" | "size" | "mtime">,
): Promise<boolean> {
  if (!isUnchanged(to, expected)) return false;
  try {
    fs.linkSync(to, backup);
  } catch (error) {
    if (!hasSystemCode(error, [...NO_LINK_CODES, "EXDEV"])) throw error;
    await copyDurably(to, backup);
  }
  let replaced = false;
  try {
    await renameAcrossDevices(from, to, (source) => {
      // Windows does not rename over a read-only file.
      if (process.platform === "win32") fs.chmodSync(to, 0o666);
      if (!isUnchanged(to, expected)) throw new DiskError(CHANGED_CODE, "replace", to);
      fs.renameSync(source, to);
      replaced = true;
    });
  } catch (error) {
    if (!hasSystemCode(error, [CHANGED_CODE])) throw error;
  } finally {
    if (!replaced) fs.rmSync(backup, { force: true });
  }
  return replaced;
}

function isUnchanged(
  path: string,
  expected: Pick<FileStat, "inode" | "size" | "mtime"> | undefined,
): boolean {
  const now = statSync(path);
  return now !== undefined && now.inode === expected?.inode && now.size === expected.size &&
    now.mtime === expected.mtime;
}

/**
 * Runs `work`, and retries for up to 10 seconds while another program has its file open.
 *
 * @param furtherCodes error codes that also have this meaning for `work`
 */
export async function retryWhileInUse(
  work: () => void | Promise<void>,
  furtherCodes: readonly string[] = [],
): Promise<void> {
  for (let waited = 0;; waited += FILE_IN_USE_RETRY_MS.interval) {
    try {
      return await work();
    } catch (error) {
      const isInUse = hasSystemCode(error, [...FILE_IN_USE_CODES, ...furtherCodes]);
      if (!isInUse || waited >= FILE_IN_USE_RETRY_MS.limit) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, FILE_IN_USE_RETRY_MS.interval));
  }
}

/** If a file exists at `to`, the renamed file replaces it and gets its permissions. */
export function renameKeepingMode(from: string, to: string): void {
  const replaced = fs.lstatSync(to, { throwIfNoEntry: false });
  if (replaced?.isFile()) fs.chmodSync(from, replaced.mode & 0o777);
  fs.renameSync(from, to);
}

/** Fails if `to` exists. A hard link checks and creates atomically, whereas `rename` overwrites. */
export function renameExclusive(from: string, to: string): void {
  try {
    fs.linkSync(from, to);
  } catch (error) {
    if (!hasSystemCode(error, NO_LINK_CODES)) throw error;
    return renameViaPlaceholder(from, to);
  }
  try {
    fs.unlinkSync(from);
  } catch (error) {
    fs.unlinkSync(to);
    throw error;
  }
}

/**
 * Renames without overwriting on a file system that lacks hard links: reserves `to` with an empty
 * file, and then replaces that file. A crash between the two steps leaves the empty file behind.
 */
function renameViaPlaceholder(from: string, to: string): void {
  const kind = statSync(from)?.kind;
  if (kind === undefined) throw new DiskError("ENOENT", "rename", from);
  // Reject folders explicitly, because Windows would let a folder replace the empty placeholder
  // file.
  if (kind === "directory") throw new DiskError("EISDIR", "rename", from);
  fs.closeSync(fs.openSync(to, OPEN_FLAGS.create, 0o666));
  try {
    fs.renameSync(from, to);
  } catch (error) {
    fs.unlinkSync(to);
    throw error;
  }
}
