// Decides what the failure of an alarm or a sent message means for its next attempt.

import {
  MailboxFullError,
  NoProcError,
  Refusal,
  StartFailedError,
  StoreError,
} from "../../errors.ts";
import { isAbnormal } from "../../exit_reason.ts";
import { MaxActiveError } from "../../supervision/errors.ts";

/** Returns whether `error` says only that the key's actor was stopped, or runs elsewhere. */
export function isMove(error: unknown): boolean {
  return error instanceof NoProcError && (error.delivered === "no" || !isAbnormal(error.reason));
}

/** Only `thrown` and `refused` count as attempts of a message. */
export function classifyFailure(error: unknown): "busy" | "storage" | "refused" | "thrown" {
  const isFull = error instanceof MailboxFullError || error instanceof MaxActiveError;
  if (isFull || isMove(error)) return "busy";
  if (unwrap(error) instanceof StoreError) return "storage";
  return error instanceof Refusal ? "refused" : "thrown";
}

function unwrap(error: unknown): unknown {
  if (error instanceof StartFailedError) return error.cause;
  return error instanceof NoProcError && error.reason?.kind === "error"
    ? error.reason.error
    : error;
}
