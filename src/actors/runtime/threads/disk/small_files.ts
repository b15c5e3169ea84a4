// Reads and writes many small files in one synchronous call.

import * as fs from "node:fs";
import type { FileAttributes, FileStat, NewFile, Peeked } from "../../../mod.ts";
import {
  isSymlinkDespiteFlags,
  OPEN_FLAGS,
  setAttributesSync,
  writeFullySync,
} from "./disk_file.ts";
import { statSync, toStat } from "./fs_adapters.ts";
import { renameExclusive } from "./rename.ts";
import { attempt } from "../../../util/attempt.ts";

/** The time after which a batch operation stops, so that a slow disk does not delay heartbeats. */
const BATCH_MS = 4;

/** Stops after {@linkcode BATCH_MS}, but always processes the first item. */
function mapWithinTimeBudget<T, R>(items: readonly T[], work: (item: T) => R): R[] {
  const end = performance.now() + BATCH_MS;
  const results: R[] = [];
  for (const item of items) {
    results.push(work(item));
    if (performance.now() > end) break;
  }
  return results;
}

export function readManySync(
  paths: readonly string[],
  into: Uint8Array,
  limit: number,
): (Peeked | undefined)[] {
  let offset = 0;
  return mapWithinTimeBudget(paths, (path) => {
    try {
      const result = limit === 0 ? statFileSync(path) : readSmallSync(path, into, offset, limit);
      offset += result?.read ?? 0;
      return result;
    } catch {
      // Return `undefined` for a file that cannot be read. The caller then opens that file
      // individually, which reports the actual error.
      return undefined;
    }
  });
}

/** Returns the metadata of a regular file without opening it. */
function statFileSync(path: string): Peeked | undefined {
  const stat = statSync(path);
  return stat?.kind === "file" ? { read: 0, stat } : undefined;
}

/** Reads a regular file into `into` at `offset`, unless it exceeds `limit` bytes or does not fit. */
function readSmallSync(
  path: string,
  into: Uint8Array,
  offset: number,
  limit: number,
): Peeked | undefined {
  if (isSymlinkDespiteFlags(path)) return undefined;
  const fd = fs.openSync(path, OPEN_FLAGS.read);
  try {
    const stat = toStat(fs.fstatSync(fd, { bigint: true }));
    if (stat.kind !== "file") return undefined;
    const fits = stat.size > 0 && stat.size <= limit && offset + stat.size <= into.length;
    return { read: fits ? fs.readSync(fd, into, offset, stat.size, 0) : 0, stat };
  } finally {
    fs.closeSync(fd);
  }
}

export function writeManySync(
  temporary: string,
  files: readonly NewFile[],
): (FileStat | undefined)[] {
  const exactModes = new Set<number>();
  return mapWithinTimeBudget(files, (file) => {
    // Return `undefined` for a file that cannot be written. The caller then writes that file
    // individually, which reports the actual error.
    return attempt(() => writeNewSync(file.path, temporary, file.bytes, file, exactModes));
  });
}

/**
 * Writes `bytes` to the file `temporary`, renames that file to `path`, and returns its metadata.
 * Fails if either path exists.
 *
 * @param exactModes a cache of the permission modes that the umask does not alter. A new file with
 * one of these modes needs no `chmod` call.
 */
export function writeNewSync(
  path: string,
  temporary: string,
  bytes: Uint8Array,
  attributes: FileAttributes,
  exactModes: Set<number> = new Set(),
): FileStat {
  const { mode, mtime } = attributes;
  const fd = fs.openSync(temporary, OPEN_FLAGS.create, (mode ?? 0o666) & 0o777);
  try {
    try {
      writeFullySync(fd, bytes, 0);
      setAttributesSync(fd, hasMode(fd, mode, exactModes) ? { mtime } : attributes);
    } finally {
      fs.closeSync(fd);
    }
    renameExclusive(temporary, path);
  } catch (error) {
    fs.rmSync(temporary, { force: true });
    throw error;
  }
  return toStat(fs.lstatSync(path, { bigint: true }));
}

/** Returns whether a file that was just created with `mode` has exactly these permissions. */
function hasMode(fd: number, mode: number | undefined, exactModes: Set<number>): boolean {
  if (mode === undefined) return false;
  if (exactModes.has(mode)) return true;
  if ((fs.fstatSync(fd).mode & 0o777) !== mode) return false;
  exactModes.add(mode);
  return true;
}
