// Decides what the failure of an alarm or a sent message means for its next attempt.

import {
  MailboxFullError,
  NoProcError,
  Refusal,
  StartFailedError,
  StoreError,
} from "../../actors/errors.ts";
import {
  describeReason,
  errorReason,
  type ExitReason,
  isAbnormal,
} from "../../actors/exit_reason.ts";
import { MaxActiveError } from "../../actors/supervision/errors.ts";
import type { StateTable } from "../storage/table.ts";

/** Returns whether `error` says only that the key's actor was stopped, or runs elsewhere. */
export function isMove(error: unknown): boolean {
  return error instanceof NoProcError && (error.delivered === "no" || !isAbnormal(error.reason));
}

/** Describes the crash if `error` says that the key was killed during a call, or lost its thread. */
export function findCrash(error: unknown): string | undefined {
  if (!(error instanceof NoProcError) || !error.reason || isMove(error)) return undefined;
  return error.reason.kind === "error" ? undefined : describeCrash(error);
}

/** @param error says that the key's actor has exited abnormally, or is the cause of that exit */
export function describeCrash(error: unknown): string {
  const reason = error instanceof NoProcError ? error.reason as ExitReason : errorReason(error);
  return `the key crashed (${describeReason(reason)})`;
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
