// Looks for troupe's errors inside the errors that users' code has wrapped around them.

import { TroupeError } from "./errors.ts";
import { isError } from "./util/is_error.ts";

/** Returns `error` and the errors in its chain of causes. */
export function listCauses(error: Error): Error[] {
  const causes = new Set([error]);
  for (const { cause } of causes) if (isError(cause)) causes.add(cause);
  return [...causes];
}

/** Returns whether `error`, or an error in its chain of causes, is troupe's error `code`. */
export function isCausedBy(error: Error, code: string): boolean {
  return listCauses(error).some((cause) => cause instanceof TroupeError && cause.code === code);
}
