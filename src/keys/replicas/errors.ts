// The error of a call or stream whose key has left its replica.

import { ActorError, reviveError } from "../../actors/mod.ts";

/**
 * The replica that ran a key failed during a call, or the key moved while a stream was open. A call
 * may or may not have taken effect, so repeat it only if it is idempotent. For a stream, call the
 * method again to subscribe at the key's new owner.
 */
export class OwnerLostError extends ActorError {
  /** The error code, `owner_lost`. */
  readonly code = "owner_lost";

  /** Creates the error for a call to `method` on `target`, or for its stream. */
  constructor(target: string, method: string, isStream: boolean) {
    super(
      isStream
        ? `The stream of "${method}" on ${target} ended because the key has left its replica. ` +
          "Call the method to subscribe again."
        : `Call to "${method}" on ${target} may not have finished, because a replica has stopped, ` +
          "lost its lease or become unreachable.",
      "maybe",
    );
  }
}

reviveError({ OwnerLostError });
