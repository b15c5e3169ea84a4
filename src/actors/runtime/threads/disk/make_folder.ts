// A recursive `mkdir` that fails instead of looping forever if a folder cannot be created.

import { existsSync, mkdirSync } from "node:fs";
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
