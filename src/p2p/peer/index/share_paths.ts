// Resolves and compares the paths of shared folders and files.

import { ignoreDiskError } from "../../../actors/disk.ts";
import { type Disk, DiskError, type FileStat } from "../../../actors/mod.ts";
import { pathBelow, splitPath, whyUnsafe } from "../../sharing/mod.ts";

export interface Folder {
  readonly path: string;
  /** The folder's real path, with symlinks resolved at the last scan. */
  root: string;
  /** Whether the path of a single shared file contains a symlink, or has not been resolved yet. */
  mayBeSymlink?: boolean;
  /** The shared name and real path of a single shared file. Nothing else in `root` is shared. */
  only?: { readonly name: string; readonly path: string };
}

/**
 * Resolves symlinks in `path`, and describes it as a shared folder or a single shared file.
 *
 * @throws DiskError if the path does not exist
 */
export async function resolveShare(
  disk: Disk,
  path: string,
): Promise<{ readonly folder: Folder; readonly stat: FileStat | undefined }> {
  const real = await disk.realPath(path);
  const stat = await disk.stat(real);
  return { folder: stat?.kind === "file" ? toSingleFile(path, real) : { path, root: real }, stat };
}

/**
 * Describes a single shared file. A symlink is shared under its own name, if that name is safe.
 *
 * @param real the file's real path, if it is known
 */
export function toSingleFile(path: string, real: string | undefined): Folder {
  const target = splitPath(real ?? path);
  const given = splitPath(path).name;
  const name = whyUnsafe(given) === undefined ? given : target.name;
  return {
    path,
    root: target.folder,
    only: { name, path: real ?? path },
    mayBeSymlink: real !== path,
  };
}

/** An unreadable path is not missing. */
export function isMissing(disk: Disk, path: string): Promise<boolean> {
  return disk.realPath(path).then(
    () => false,
    (error: unknown) => error instanceof DiskError && ["ENOENT", "ENOTDIR"].includes(error.code),
  );
}

export async function realPathOrSame(disk: Disk, path: string): Promise<string> {
  return await disk.realPath(path).catch(ignoreDiskError) ?? path;
}

export function realPathOf({ root, only }: Folder): string {
  return only?.path ?? root;
}

export function trimTrailingSeparators(path: string): string {
  return path.replace(/(?<=.)[/\\]+$/, "");
}

/** Returns `path` relative to `folder`, with forward slashes. Undefined if it is not inside. */
export function nameBelow(folder: string, path: string): string | undefined {
  // The root of a disk already ends with a separator.
  const prefix = pathBelow(folder, "");
  if (path.length <= prefix.length || !path.startsWith(prefix)) return undefined;
  const name = path.slice(prefix.length);
  return prefix.endsWith("/") ? name : name.replaceAll("\\", "/");
}
