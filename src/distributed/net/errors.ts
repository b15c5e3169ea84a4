// The errors of connections between machines and of calls to remote actors.

import {
  type Delivered,
  NoSuchMethodError,
  NotCloneableError,
  Refusal,
  reviveError,
} from "../../actors/mod.ts";

export type NetworkProblem =
  | "address"
  | "unreachable"
  | "silent"
  | "version"
  | "passphrase"
  | "name_taken"
  | "copy"
  | "refused"
  /** A machine that continues its network with a new passphrase met a machine from outside. */
  | "other_network"
  | "terms"
  | "packages"
  | "protocol";

/**
 * This machine cannot listen on an address, or cannot connect to or join another machine. The
 * `problem` field identifies the cause, and the error message suggests a fix.
 */
export class NetworkError extends Refusal {
  readonly code = "network";
  readonly problem: NetworkProblem;

  constructor(problem: NetworkProblem, message: string, options?: ErrorOptions) {
    super(message, options);
    this.problem = problem;
  }
}

/** The problems that may resolve without any action. */
const TRANSIENT_PROBLEMS: readonly NetworkProblem[] = ["address", "unreachable", "silent"];

/** A permanent rejection by another machine. Retrying fails until a user fixes the cause. */
export function isRefusal(error: unknown): error is NetworkError {
  return error instanceof NetworkError && !TRANSIENT_PROBLEMS.includes(error.problem);
}

/**
 * A call to an actor on another machine was rejected for a reason that exists only between machines.
 * The code is one of these:
 *
 * - `bad_answer`: Another machine sent an invalid reply. Check that both machines run the same
 *   version of the program.
 * - `bad_call`: Another machine rejected a call because the method or its arguments are invalid.
 *   Check that both machines run the same version of the program.
 * - `not_allowed`: Another machine does not accept injected faults. Start that machine with `troupe
 *   up --allow-faults`.
 * - `too_large`: A message exceeds the size limit for calls between machines. Split the data across
 *   several calls.
 * - `too_many`: Another machine has too many unanswered calls from this machine, by count or by
 *   size. Wait for some replies before you send more calls.
 */
export class FarError extends Refusal {
  readonly code: string;
  /** Whether the target actor may have started to process the call. */
  readonly delivered: Delivered;

  constructor(code: string, message: string, delivered: Delivered = "no") {
    super(message);
    this.code = code;
    this.delivered = delivered;
  }
}

export function notSharedError(
  method: string,
  advice: string = "Add the method to share.methods on both machines",
): Error {
  const error = new NoSuchMethodError("", method, []);
  error.message = `The remote machine does not allow calls to the method ${method}. ${advice}`;
  return error;
}

/** `what` is the part of the message, such as `The result of list`. */
export function notSendableError(what: string, cause: Error, delivered: Delivered): Error {
  const error = cause instanceof FarError ? cause : new NotCloneableError(what, "unsupported");
  if (error !== cause) {
    error.message = `${what} cannot be sent to another machine: ${cause.message}`;
  }
  return Object.assign(error, { delivered });
}

reviveError({ NetworkError, FarError });
