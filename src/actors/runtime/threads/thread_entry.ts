// Locates the default entry module of worker threads, and explains why a bundle lacks it.

import { existsSync } from "node:fs";
import { moduleUrl } from "./portability.ts";

/** The default entry module of a worker thread. */
export const THREAD_ENTRY: URL = moduleUrl("../../../../workers/thread.ts", import.meta.url);

/**
 * Returns a more helpful error if a thread or the observer failed to start because a bundler left
 * out troupe's files. Otherwise returns `error`.
 */
export function explainStartError(error: Error, what = "a worker thread"): Error {
  // webpack copies the entry module under another name, and without its imports.
  const isInPlace = /\/workers\/thread\.[jt]s$/.test(THREAD_ENTRY.pathname);
  if (isInPlace && (THREAD_ENTRY.protocol !== "file:" || existsSync(THREAD_ENTRY))) return error;
  return new Error(
    `Cannot start ${what}, because the bundled application lacks troupe's worker files. ` +
      "In your bundler, keep troupe external (esbuild: --external:troupe; Vite: ssr.external).",
    { cause: error },
  );
}
