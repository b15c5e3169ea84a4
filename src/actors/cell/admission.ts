// The rules that can keep a request out of a mailbox, or from beginning. Only the capacity of the
// mailbox applies to a plain tell for an ordinary actor.

import { encode } from "../codec/encode.ts";
import { DeadlockError, MailboxFullError, NoProcError } from "../errors.ts";
import { errorReason, SHUTDOWN } from "../exit_reason.ts";
import type { ActorId } from "../ids.ts";
import { PROBE_METHOD } from "../key_protocol/routing.ts";
import { HEALTH_CHECK } from "../lease.ts";
import { NEXT_ITEM_METHOD } from "../refs/remote_stream.ts";
import { isTimeout } from "../util/late_calls.ts";
import type { ActorCell } from "./actor_cell.ts";
import type { CellNode } from "./cell_node.ts";
import type { OfferResult } from "./mailbox.ts";
import type { Request } from "./request.ts";

/** Returns whether `request` should be offered to the mailbox. Otherwise, deals with it. */
export function admit(node: CellNode, cell: ActorCell, request: Request): boolean {
  const { method } = request;
  const { draining, isStopped } = cell;
  const isItemRequest = method === NEXT_ITEM_METHOD;
  const isDrained = draining !== undefined && draining !== "running" &&
    !(draining === "all" && isItemRequest);
  if (isStopped && node.base.entrances.get(cell.id)?.admitLate(request)) return false;
  if (cell.leadership?.isInstance && method === HEALTH_CHECK && !isStopped) {
    reportHealth(node, cell, request);
  } else if (isStopped || isDrained) cell.exit.refuse(request);
  else if (cell.key?.activity?.isSealed && request.isRouted) refuseSealed(node, cell, request);
  else if (cell.work.isBlockedBy(request.markedChain)) refuseDeadlock(node, cell, request);
  else if (isItemRequest) {
    // It bypasses the mailbox limit, because the call that opened the stream was accepted.
    if (!cell.work.streams.takeItemRequest(request)) cell.post(request);
  } else if (request.isRouted && method === PROBE_METHOD) cell.post(request);
  else return !isShed(node, cell, "entry", request);
  return false;
}

/** Returns whether `request`, which has left the mailbox, may begin. Otherwise, rejects it. */
export function mayBegin(node: CellNode, cell: ActorCell, request: Request, now: number): boolean {
  if (cell.draining === "tells" && request.replyTo !== undefined) {
    cell.exit.refuse(request);
    return false;
  }
  // The calls that a singleton's instance rejects move to its successor.
  if (cell.leadership?.isInstance && (!cell.holdsLease || cell.draining === "running")) {
    refuseWithoutLease(node, cell, request);
    return false;
  }
  if (isShed(node, cell, "exit", request)) return false;
  if (now > request.deadline) noteAbandoned(node, cell, request, true);
  return true;
}

function isShed(node: CellNode, cell: ActorCell, at: "entry" | "exit", request: Request): boolean {
  const error = node.base.shedder?.checkMailbox(cell, at, request);
  if (error !== undefined) node.out.reply(request, { error });
  return error !== undefined;
}

/** Deals with a full mailbox, and returns whether it has taken `request`. */
export function resolveOverflow(
  node: CellNode,
  cell: ActorCell,
  request: Request,
  offer: OfferResult,
): boolean {
  if (offer.kind === "stop") cell.discardsTells = true;
  const loser = offer.kind === "dropped" ? offer.message as Request : request;
  const createError = (): Error =>
    new MailboxFullError(cell.label, loser.method, cell.inbox.capacity);
  if (loser.replyTo === undefined) node.out.receivedTells.drop(loser, "full");
  else {
    if (!loser.isForwardedTell) node.host.meter?.onLost(cell.id, "rejected", 1);
    node.out.reply(loser, { error: createError() });
  }
  if (offer.kind === "stop") cell.end(errorReason(createError()));
  return loser !== request;
}

/** The caller of a skipped ask gets no reply, and times out as if the ask were still queued. */
export function skipLateAsks(node: CellNode, cell: ActorCell, now: number): void {
  for (let ask = cell.inbox.takeLateAsk(now); ask; ask = cell.inbox.takeLateAsk(now)) {
    node.base.event("ask.expired", cell, { method: ask.method });
  }
}

/** Called when `request` leaves the mailbox because its caller has given up. */
export function noteAbandoned(
  { base, host }: CellNode,
  cell: ActorCell,
  request: Request,
  wasFirst: boolean,
): void {
  base.shedder?.abandoned(cell, request, wasFirst);
  // Keys shed load instead, a pool decides for its threads, and a proxy does not do the work.
  const { forward, tasks } = cell.work;
  if (cell.key !== undefined || tasks !== undefined || forward !== undefined) return;
  if (isTimeout(request, host.clock.now())) cell.inbox.watchLateCalls();
}

/**
 * Rejects a request because the actor has lost or is giving up its lease. The actor is about to be
 * stopped, and its successor may already be running.
 */
export function refuseWithoutLease(node: CellNode, cell: ActorCell, request: Request): void {
  if (request.replyTo === undefined) return cell.exit.refuse(request);
  node.out.reply(request, { error: new NoProcError(cell.label, request.method, SHUTDOWN, "no") });
}

function refuseSealed(node: CellNode, cell: ActorCell, request: Request): void {
  if (request.method !== PROBE_METHOD) return refuseWithoutLease(node, cell, request);
  // An error would cost a stack trace for each key that moves.
  node.out.reply(request, { encoded: encode(undefined, "a probe", undefined) });
}

function refuseDeadlock(node: CellNode, { id, label }: ActorCell, request: Request): void {
  const findLabel = (actor: ActorId): string | undefined => actor === id ? label : undefined;
  const error = new DeadlockError(label, request.method, request.chain, findLabel);
  node.out.reply(request, { error });
}

/** Replies to `singleton()` with the milliseconds for which the mailbox has been blocked. */
function reportHealth(node: CellNode, cell: ActorCell, request: Request): void {
  if (!cell.holdsLease || cell.draining) return refuseWithoutLease(node, cell, request);
  const isBusy = cell.state === "running" && cell.work.isBlocked;
  const value = isBusy ? node.host.clock.now() - cell.work.currentSince : 0;
  node.out.reply(request, { encoded: encode(value, "the health check", undefined) });
}
