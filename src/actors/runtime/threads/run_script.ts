// Runs a thread's bundled entry script with the V8 code cache.

import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import process from "node:process";
import { Script } from "node:vm";
import { parentPort, workerData } from "node:worker_threads";
import type { ThreadStart } from "./thread_script.ts";

/** By this time after startup, most functions that the thread uses have been compiled. */
const CODE_CACHE_DELAY_MS = 200;

/**
 * Runs this thread's entry script, using cached code if available. If requested, sends a new code
 * cache to the main thread afterwards.
 */
export function runScript(): void {
  const { script } = workerData as ThreadStart;
  if (script === undefined) throw new TypeError("This thread was started without a script");
  const { file, compiled, gives } = script;
  const require = createRequire(file);
  // Bypass the cache if source maps are enabled, because only Node's own loader supports them.
  if (process.sourceMapsEnabled) return void require(file);
  const code = new Script(readAsFunction(file), {
    filename: file,
    ...(compiled && { cachedData: compiled }),
  });
  const module = { exports: {}, import: async (url: string) => await import(url) };
  code.runInThisContext()(module.exports, require, module, file, dirname(file));
  if (!gives || compiled !== undefined && code.cachedDataRejected !== true) return;
  parentPort?.once("message", () => {
    setTimeout(() => parentPort?.postMessage(code.createCachedData()), CODE_CACHE_DELAY_MS).unref();
  });
}

/**
 * Wraps a CommonJS script in a function. Joining strings instead would leave a second copy of the
 * script in the heap of every thread.
 */
function readAsFunction(file: string): string {
  const opening = Buffer.from("(function (exports, require, module, __filename, __dirname) { ");
  return Buffer.concat([opening, readFileSync(file), Buffer.from("\n});")]).toString();
}
