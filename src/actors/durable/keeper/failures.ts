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
import type { StateTable } from "../table.ts";

/** Returns whether `error` says only that the key's actor was stopped, or runs elsewhere. */
export function isMove(error: unknown): boolean {
  return error instanceof NoProcError && (error.delivered === "no" || !isAbnormal(error.reason));
}

/** `busy` and `outage` do not count as attempts of a message. */
export function classifyFailure(
  error: unknown,
  table: Pick<StateTable, "isRejection">,
): "busy" | "outage" | "rejected" | "refused" | "thrown" {
  const isFull = error instanceof MailboxFullError || error instanceof MaxActiveError;
  if (isFull || isMove(error)) return "busy";
  const inner = unwrap(error);
  if (inner instanceof StoreError) return table.isRejection?.(inner.cause) ? "rejected" : "outage";
  return error instanceof Refusal ? "refused" : "thrown";
}

function unwrap(error: unknown): unknown {
  if (error instanceof StartFailedError) return error.cause;
  return error instanceof NoProcError && error.reason?.kind === "error"
    ? error.reason.error
    : error;
}
