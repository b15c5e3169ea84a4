// Lets the writer and the readers of a log notice that it was renamed or deleted.

import { fstatSync, openSync, statSync } from "node:fs";

/**
 * Opens `path` if it no longer names the open file `file`. Returns `undefined` if it still does or
 * cannot be opened, so that the caller keeps using `file`.
 */
export function openIfRotated(file: number, path: string, flags: "a" | "r"): number | undefined {
  try {
    const open = fstatSync(file, { bigint: true });
    const named = statSync(path, { bigint: true, throwIfNoEntry: false });
    if (named?.ino === open.ino && named.dev === open.dev) return undefined;
    return openSync(path, flags, 0o600);
  } catch {
    return undefined;
  }
}
