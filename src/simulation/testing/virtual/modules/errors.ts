// Reports that the simulation cannot copy a module that a real thread may well load.

import { toError } from "../../../../actors/mod.ts";

class CopyError extends Error {}

/** Returns an error that names the option with which the simulation needs no copies. */
export function cannotCopy(url: string, cause: unknown): Error {
  if (cause instanceof CopyError) return cause;
  return new CopyError(
    `The simulation cannot copy ${url} for each thread: ${toError(cause).message}. ` +
      "To share the test's modules instead, set freshModules: false.",
    { cause },
  );
}
