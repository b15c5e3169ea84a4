// Recognizes the errors of calls that a fault makes fail, and the names that such calls addressed.

import type { NoProcError } from "../../actors/mod.ts";

/** Matches the timeouts of a call by name, and of `registry.waitFor()`. */
const NAME_TIMEOUT = /^(?:No actor registered|The lookup of) the name "(.*?)" (?:within|timed out)/;

/** Returns whether `error` is what a call gets from a crash, a pause or a broken link. */
export function isFailedCall(error: Error): boolean {
  return "code" in error && (error.code === "timeout" || error.code === "noproc");
}

/** Returns the name or ID for which a failed call found no actor, or undefined if it found one. */
export function findMissingTarget(error: Error): string | undefined {
  const { code, reason, target } = error as Partial<NoProcError>;
  if (code !== "noproc") return NAME_TIMEOUT.exec(error.message)?.[1];
  // An actor that was found appears as `name (id)`.
  return reason?.kind === "noproc" && !target?.endsWith(")") ? target : undefined;
}
