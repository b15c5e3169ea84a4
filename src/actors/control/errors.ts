// The errors that control sockets and commands share, and functions that extract the message, hint
// and code of any error.

import { existsSync } from "node:fs";
import { TroupeError } from "../mod.ts";
import { printable } from "../util/text.ts";
import type { WireError } from "./connection.ts";
import { isError } from "../util/is_error.ts";

/** Options for errors that the user can fix. */
interface HintOptions extends ErrorOptions {
  readonly hint?: string;
}

/**
 * The command line is invalid. The error message names the invalid value and the expected values.
 */
export class UsageError extends TroupeError {
  readonly code = "usage";
  readonly hint: string | undefined;

  constructor(message: string, options: HintOptions = {}) {
    super(message, options);
    this.hint = options.hint;
  }
}

/** A console command failed. The error message gives the reason. */
export class ConsoleError extends TroupeError {
  readonly code = "console";
  readonly hint: string | undefined;

  constructor(message: string, options: HintOptions = {}) {
    super(message, options);
    this.hint = options.hint;
  }
}

/** Returns the message of `error` as one line that is safe to print to a terminal. */
export function errorText(error: unknown): string {
  const text = isError(error) ? error.message || error.name : String(error);
  return printable(text.replace(/\s*\n\s*/g, " "));
}

/** The system error codes that can mean that a location is not writable. */
const UNWRITABLE_CODES: ReadonlySet<unknown> = new Set(["EACCES", "EPERM", "EROFS", "ENOENT"]);

/** Returns the hint attached to `error`, a generic hint for a denied write, or `undefined`. */
export function hintOf(error: unknown): string | undefined {
  if (typeof error !== "object" || error === null) return undefined;
  if ("hint" in error && typeof error.hint === "string") return error.hint;
  // The user can always choose another folder, because troupe writes to the working directory or to
  // a folder that an option selects.
  return isDeniedWrite(error) ? "Choose a folder that you have permission to write to." : undefined;
}

/**
 * Returns whether the error means that a folder or file could not be created. An error from `open`
 * does not say whether the file was opened for reading or writing. If access to a file that does
 * not exist was denied, the call must have tried to create the file.
 */
function isDeniedWrite({ syscall, code, path }: Partial<NodeJS.ErrnoException>): boolean {
  if (!UNWRITABLE_CODES.has(code)) return false;
  if (syscall === "mkdir") return true;
  if (syscall !== "open" || code === "ENOENT" || path === undefined) return false;
  return !existsSync(path);
}

/**
 * An error that a cluster in another process returned. `code` is the code of the original error.
 */
export class RemoteError extends TroupeError {
  readonly code: string;
  readonly hint: string | undefined;

  constructor({ message, data }: WireError) {
    super(message);
    this.code = data?.code ?? "internal";
    this.hint = data?.hint;
  }
}

/**
 * The connection to a running cluster was closed, or the cluster sent an invalid message. Run
 * `troupe ps` to check whether the cluster is still running.
 */
export class ConnectionLostError extends TroupeError {
  readonly code = "connection_lost";
}

/** The hint for a cluster that does not respond. */
export const SUSPENDED_HINT =
  "The cluster's process may be suspended (Ctrl-Z). Resume it with fg in its terminal, or with kill -CONT.";

/** A cluster is running but does not respond. Its process may be suspended or overloaded. */
export class NoAnswerError extends TroupeError {
  readonly code = "no_answer";
  readonly hint: string = SUSPENDED_HINT;
}
