// Finds out whether a real folder ignores letter case, without writing to it.

import * as fs from "node:fs";
import { join } from "node:path";
import process from "node:process";

/**
 * Returns whether names in `folder` are case-insensitive. This is a property of the folder, not of
 * the system: Linux mounts FAT disks, and macOS and Windows offer case-sensitive folders. If no name
 * in the folder has a letter, the result is the default of the system.
 */
export function ignoresCase(folder: string): boolean {
  const names = fs.opendirSync(folder);
  try {
    for (;;) {
      const entry = names.readSync();
      if (entry === null) break;
      const other = inOtherCase(entry.name);
      if (other === undefined) continue;
      const [stored, found] = [entry.name, other].map((name) =>
        fs.lstatSync(join(folder, name), { bigint: true, throwIfNoEntry: false })
      );
      // Skip an entry that cannot be found under its listed name. It was removed after the listing,
      // or its name is not valid UTF-8.
      if (stored === undefined) continue;
      if (found === undefined) return false;
      // If the inodes differ, check whether the other spelling is a separate entry. Some FUSE file
      // systems report a different inode for each spelling of one file.
      return found.ino === stored.ino || !fs.readdirSync(folder).includes(other);
    }
  } finally {
    names.closeSync();
  }
  return process.platform === "win32" || process.platform === "darwin";
}

/** Changes the case of one letter, preferably an ASCII letter, which every file system folds. */
function inOtherCase(name: string): string | undefined {
  const letters = name.match(/[a-z]/i) ?? name.match(/[\p{Ll}\p{Lu}]/gu) ?? [];
  for (const letter of letters) {
    const [lower, upper] = [letter.toLowerCase(), letter.toUpperCase()];
    if (lower === upper || lower.toUpperCase() !== upper || upper.toLowerCase() !== lower) continue;
    return name.replace(letter, letter === lower ? upper : lower);
  }
  return undefined;
}
