// Runs programs in new processes of the runtime on which the benchmark runs.

import { execFileSync } from "node:child_process";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../src/actor.ts";
import { RUNTIME } from "../../src/actors/runtime/mod.ts";

/** Returns the runtime's arguments to run a module. `path` is relative to this folder. */
export function toRunArguments(path: string): string[] {
  const file = fileURLToPath(moduleUrl(path, import.meta.url));
  return RUNTIME === "deno" ? ["run", "-A", "--no-check", file] : [file];
}

/** The runtime's arguments to run the command `troupe`. */
export const TROUPE: readonly string[] = toRunArguments("../../src/cli/main.ts");

/** Returns the process's stdout. Throws if its exit code is not 0. */
export function runProcess(args: readonly string[], cwd?: string): string {
  return execFileSync(process.execPath, args, { cwd, encoding: "utf8", stdio: "pipe" });
}

/** Returns the milliseconds from the start of a process to its exit. */
export function timeProcess(args: readonly string[], cwd?: string): number {
  const startedAt = performance.now();
  runProcess(args, cwd);
  return performance.now() - startedAt;
}
