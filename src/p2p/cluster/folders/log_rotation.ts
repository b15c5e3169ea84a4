// Lets the writer and the readers of a log notice that it was renamed or deleted.

import { existsSync, fstatSync, mkdirSync, openSync, statSync } from "node:fs";
import { dirname } from "node:path";

/**
 * Opens `path` if it no longer names the open file `file`. Returns `undefined` if it still does or
 * cannot be opened, so that the caller keeps using `file`.
 */
export function openIfRotated(file: number, path: string, flags: "a" | "r"): number | undefined {
  try {
    const open = fstatSync(file, { bigint: true });
    const named = statSync(path, { bigint: true, throwIfNoEntry: false });
    if (named?.ino === open.ino && named.dev === open.dev) return undefined;
    // The writer restores the folder of the logs, but not a whole run that was deleted.
    if (flags === "a" && !existsSync(dirname(path))) mkdirSync(dirname(path));
    return openSync(path, flags, 0o600);
  } catch {
    return undefined;
  }
}
