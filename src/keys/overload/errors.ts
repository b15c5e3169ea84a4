// The error of a call that is shed.

import { reviveError } from "../../actors/codec/error_codec.ts";
import { ActorError } from "../../actors/errors.ts";
import { withStackLimit } from "../../actors/util/stack_limit.ts";

/**
 * A call to a key was rejected before it started, because calls arrive faster than they finish and
 * have begun to time out. Retry later. Tells and calls without a timeout are exempt.
 */
export class OverloadedError extends ActorError {
  /** The error code, `overloaded`. */
  readonly code = "overloaded";

  /** Creates the error for a call to `method` on `target`. */
  constructor(target: string, method: string) {
    super(`Call to "${method}" was rejected: ${target} is overloaded. Retry later.`, "no");
  }
}

reviveError({ OverloadedError });

/** Omits the stack trace, which can cost more than serving the call. */
export function overloadedError(target: string, method: string): OverloadedError {
  return withStackLimit(0, () => new OverloadedError(target, method));
}
