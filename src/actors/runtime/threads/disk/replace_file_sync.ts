// Replaces a file atomically, for code that runs outside actors. Actors use `replaceFile`, which
// works on their `Disk`.

import { renameSync, rmSync, type WriteFileOptions, writeFileSync } from "node:fs";
import { attempt } from "../../../util/attempt.ts";

/**
 * Writes `content` to the file `temporary`, and then renames that file to `path`, so that a reader
 * never sees partial content. If either step fails, the temporary file is removed.
 *
 * @param options the options of `writeFileSync`. Set `flush` if the file must also be complete
 * after a power failure.
 * @throws the file system's error
 */
export function replaceFileSync(
  { path, temporary }: Readonly<Record<"path" | "temporary", string>>,
  content: string | Uint8Array,
  options?: WriteFileOptions,
): void {
  try {
    writeFileSync(temporary, content, options);
    renameSync(temporary, path);
  } catch (error) {
    // Ignore a failure to remove the temporary file. The original error, which is rethrown below,
    // is more useful.
    attempt(() => rmSync(temporary, { force: true }));
    throw error;
  }
}
