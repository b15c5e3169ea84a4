// Writes a file atomically, so that readers never see partial content.

import { lstat, rename, rm, writeFile } from "node:fs/promises";
import process from "node:process";

/**
 * Error codes that can occur when a file is writable but its folder does not allow creating or
 * renaming files.
 */
const FOLDER_NOT_WRITABLE_CODES: ReadonlySet<unknown> = new Set([
  "EACCES",
  "EBUSY",
  "EPERM",
  "EROFS",
]);

/**
 * Writes a text file atomically through a temporary file, so that a crash or a full disk leaves no
 * partial content. Writes in place if `path` is not a regular file, such as a symlink or
 * `/dev/stdout`, or if the file exists and its folder is not writable.
 *
 * @param text the content, or its parts. The parts may be iterated twice.
 * @throws the file system's error
 */
export async function writeWhole(path: string, text: string | Iterable<string>): Promise<void> {
  const existing = await lstat(path).catch(() => undefined);
  if (existing !== undefined && !existing.isFile()) return await writeFile(path, text);
  // The process ID keeps the temporary name from colliding with another file.
  const temporary = `${path}.${process.pid}.new`;
  try {
    await writeFile(temporary, text, existing && { mode: existing.mode });
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => {});
    const { code } = error as { readonly code?: unknown };
    if (existing === undefined || !FOLDER_NOT_WRITABLE_CODES.has(code)) throw error;
    await writeFile(path, text);
  }
}
