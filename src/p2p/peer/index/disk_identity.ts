// Recognizes a directory, and a disk whichever device number it gets when it is mounted.

import type { Disk, FileStat } from "../../../actors/mod.ts";
import { ignoreDiskError } from "../../../actors/disk.ts";
import type { FileVersion } from "../../sharing/mod.ts";

/** The root file system needs no further identity, because it cannot be absent. */
const SYSTEM_DISK = "/";

/** The start of 1981. Earlier times are placeholders that many disks have, such as 1980 on FAT. */
const MIN_CREATION_TIME_MS = 347_155_200_000;

/** Splits a disk's ID into the path and inode of its top directory, and its creation time. */
const DISK_ID = /^(.*) (\S+)$/s;

/**
 * Identifies the disk or bind mount of the real path `path` by its top directory. Returns
 * `undefined` if that directory is unreadable or has no creation time.
 *
 * @param stat the metadata of `path`
 */
export async function identifyDisk(
  disk: Disk,
  path: string,
  stat: FileStat,
): Promise<string | undefined> {
  try {
    const top = await findTopDirectory(disk, path, stat);
    if (top === undefined || top === SYSTEM_DISK) return top;
    const { inode, born = 0 } = await disk.stat(top) ?? {};
    return born < MIN_CREATION_TIME_MS ? undefined : `${top} ${inode} ${born}`;
  } catch (error) {
    return ignoreDiskError(error);
  }
}

/** Compares two results of {@linkcode identifyDisk}. An unidentified disk equals no disk. */
export function isSameDisk(a: string | undefined, b: string | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  const [, topA, bornA] = DISK_ID.exec(a) ?? [];
  const [, topB, bornB] = DISK_ID.exec(b) ?? [];
  return a === b || topA === topB && isSameCreationTime(Number(bornA), Number(bornB));
}

/** Deno reports whole milliseconds and Node.js fractions, and either may have stored a time. */
export function isSameCreationTime(a: number | undefined, b: number | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return Number.isInteger(a) || Number.isInteger(b) ? Math.abs(a - b) < 1 : a === b;
}

async function findTopDirectory(
  disk: Disk,
  path: string,
  stat: FileStat,
): Promise<string | undefined> {
  const rootOrDrive = /^(?:\/|\w:\\)/.exec(path)?.[0];
  let top = await findMountPoint(disk, path, stat) || rootOrDrive;
  if (top === undefined) return undefined;
  // A bind mount can have the same device number as its parent.
  for (const point of await disk.mountPoints?.(top) ?? []) {
    if (point.length > top.length && `${path}/`.startsWith(`${point}/`)) top = point;
  }
  return top;
}

/** Distinguishes a directory from earlier ones at the same path, even if the inode was reused. */
export function identityOf(
  { device, inode, born }: Pick<FileVersion, "device" | "inode" | "born">,
): string {
  return `${device} ${inode} ${born}`;
}

export function isSameDirectory(a: FileStat | FileVersion, b: FileStat): boolean {
  // On a file system without creation times, Node.js may report the time of the last change.
  const lacksCreationTime = a.born === a.ctime && b.born === b.ctime;
  return a.device === b.device && a.inode === b.inode && (a.born === b.born || lacksCreationTime);
}

/**
 * Returns the nearest mount point at or above `path`. Returns an empty string if `path` is on the
 * root file system or does not exist.
 *
 * @param stat the metadata of `path`
 */
export async function findMountPoint(
  disk: Disk,
  path: string,
  stat: FileStat | undefined,
): Promise<string> {
  const device = stat?.device;
  if (device === undefined) return "";
  for (let end = lastSeparator(path); end >= 0; end = lastSeparator(path)) {
    // Only the root of a file system or drive ends with a separator.
    const parent = path.slice(0, /^(?:\w:)?$/.test(path.slice(0, end)) ? end + 1 : end);
    if ((await disk.stat(parent))?.device !== device) return path;
    path = path.slice(0, end);
  }
  return "";
}

function lastSeparator(path: string): number {
  return Math.max(path.lastIndexOf("/"), path.lastIndexOf("\\"));
}
