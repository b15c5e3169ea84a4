// Creates folders, and closes them to other accounts.

import { chmodSync, existsSync, lstatSync, mkdirSync } from "node:fs";
import { dirname, resolve } from "node:path";

/**
 * Creates the folder `path` and its missing parents. Node's `recursive` option alone would retry
 * forever in a location such as `/proc`.
 *
 * @param mode the permissions of the new folders
 * @returns the topmost folder that was created, or `undefined` if `path` already existed
 * @throws the system error, with its `code`, if the folder cannot be created
 *
 * @example
 * ```ts
 * makeFolder("/home/ana/files/new/peer-1"); // "/home/ana/files/new"
 * ```
 */
export function makeFolder(path: string, mode?: number): string | undefined {
  const first = uppermostMissing(resolve(path));
  if (first !== undefined) makeOne(first, mode);
  const made = mkdirSync(path, { recursive: true, mode });
  return first ?? made;
}

/**
 * Like {@linkcode makeFolder}, but closes `path` to other accounts, also if it exists. Its parents
 * get the default permissions.
 */
export function makePrivateFolder(path: string): void {
  if (!existsSync(path)) makeFolder(dirname(path));
  makeFolder(path, 0o700);
  closeToOthers(path);
}

/**
 * Removes the access of other accounts to `folder`, if it exists. Keeps the setgid bit, from which
 * the files that are created in the folder get their group.
 */
export function closeToOthers(folder: string): void {
  try {
    const stat = lstatSync(folder, { throwIfNoEntry: false });
    if (stat?.isDirectory() && (stat.mode & 0o077) !== 0) chmodSync(folder, stat.mode & 0o7700);
  } catch {
    // The disk stores no permissions, or the folder belongs to another account.
  }
}

/** Returns the topmost folder in `path` that does not exist, or `undefined` if `path` exists. */
function uppermostMissing(path: string): string | undefined {
  let missing: string | undefined;
  for (let at = path; !existsSync(at) && at !== missing; at = dirname(at)) missing = at;
  return missing;
}

/** Ignores `EEXIST`, because another thread or process may create the folder concurrently. */
function makeOne(folder: string, mode: number | undefined): void {
  try {
    mkdirSync(folder, { mode });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EEXIST") return;
    if (code !== "ENOENT") throw error;
    const message = `${code}: cannot create a folder in ${dirname(folder)}, mkdir '${folder}'`;
    throw Object.assign(new Error(message, { cause: error }), {
      code,
      syscall: "mkdir",
      path: folder,
    });
  }
}
