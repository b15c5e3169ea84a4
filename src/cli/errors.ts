// The error classes of the CLI, and the mapping from any error to an exit code. Also re-exports the
// errors that the CLI shares with control sockets.

import { TroupeError } from "../actors/mod.ts";
import { EXIT } from "./exit_codes.ts";
import { codeOf, isError } from "../actors/util/is_error.ts";

export * from "../actors/control/errors.ts";

/**
 * A command stopped early because it received a signal, such as Ctrl+C, or because its output pipe
 * was closed.
 */
export class Interrupted extends TroupeError {
  readonly code = "interrupted";
  readonly exitCode: number;

  constructor(what: string, exitCode: number) {
    super(`Interrupted by ${what}`);
    this.exitCode = exitCode;
  }
}

/** The codes of errors that are caused by invalid user input. */
const USAGE_ERROR_CODES: ReadonlySet<string> = new Set([
  "usage",
  "invalid_option",
  "scenario",
  "refused_fault",
]);

export function exitCodeOf(error: unknown): number {
  if (error instanceof Interrupted) return error.exitCode;
  const code = codeOf(error);
  if (code !== undefined && USAGE_ERROR_CODES.has(code)) return EXIT.usage;
  if (code !== undefined && /^E[A-Z]{2,}$/.test(code)) return EXIT.usage;
  // Deno denied a permission, and its message names the missing flag.
  if (isError(error) && error.name === "NotCapable") return EXIT.usage;
  return error instanceof TroupeError ? EXIT.failed : EXIT.internal;
}

/** Returns the original error if cleanup also failed. */
export function unwrapSuppressed(error: unknown): unknown {
  let first = error;
  while (isError(first) && first.name === "SuppressedError" && "suppressed" in first) {
    first = first.suppressed;
  }
  return first;
}

/**
 * No cluster with the given name is running for this user on this machine. List the running
 * clusters with `troupe ps`, or start a cluster with `troupe up`.
 */
export class NoClusterError extends TroupeError {
  readonly code = "no_cluster";
  readonly hint: string =
    "Run troupe ps to list running clusters, or troupe up --detach to start one. " +
    "To observe your own program, start it with TROUPE_OBSERVE=1.";
}
