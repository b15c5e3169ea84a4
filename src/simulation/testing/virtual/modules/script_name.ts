// Hides the copies of modules from `deno coverage`, which crashes on a script that is longer than
// the file with its URL. A program cannot see Deno's `--coverage` flag, but it can see a debugger.

import process from "node:process";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { isInspectorOpen } from "../../../../actors/runtime/core/debugging.ts";
import { RUNTIME } from "../../../../actors/runtime/core/platform.ts";

const KEY = "troupe.inspected";

// A worker thread has no inspector URL of its own, so it inherits the answer.
if (RUNTIME === "deno" && isInspectorOpen()) setEnvironmentData(KEY, true);

/**
 * Returns the comment that names a copy of the module at `url` for the inspector, or an empty
 * string if the copy keeps that URL. Stack traces show the URL in either case.
 */
export function formatScriptName(url: string): string {
  if (RUNTIME !== "deno") return "";
  const isDebugged = getEnvironmentData(KEY) && process.env["DENO_COVERAGE_DIR"] === undefined;
  return isDebugged ? "" : `\n//# sourceURL=${new URL(url).pathname}`;
}
