// Limits the wait of a call for the owner of a name.

import { type Clock, withTimeout } from "../clock.ts";
import { AskAbortedError, lookupTimeoutError } from "../errors.ts";
import type { WaitOptions } from "./make_ref.ts";

/** @throws AskTimeoutError or AskAbortedError if the caller's timeout or signal fires first */
export function waitWithin<T>(
  clock: Clock,
  name: string,
  { method, timeout, signal }: WaitOptions,
  lookup: Promise<T>,
): Promise<T> {
  return withTimeout(clock, lookup, {
    ms: timeout,
    timeoutError: () => lookupTimeoutError(name, method, timeout),
    signal,
    abortError: (reason) => new AskAbortedError(name, method, reason, "no"),
  });
}
