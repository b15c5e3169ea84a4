// Runs a supervisor's multi-step operations, which stop and start children in sequence. Shutdown is
// one such operation.

import { type ActorId, type ExitReason, SHUTDOWN } from "../mod.ts";
import {
  type Child,
  getChild,
  inStopOrder,
  removeChild,
  runningChild,
  stoppedChild,
} from "./child_table.ts";
import { addRecent } from "./persistent_collections.ts";
import {
  type Awaiting,
  isDynamic,
  nextToken,
  type Operation,
  type OperationGoal,
  report,
  type StateDraft,
  updateChild,
} from "./state.ts";
import { stoppedCleanly, triggersAutoShutdown } from "./strategy.ts";

/** Stops `stops` and then starts `starts`. No other operation may be in progress. */
export function beginOperation(
  draft: StateDraft,
  goal: OperationGoal,
  stops: readonly string[],
  starts: readonly string[],
): void {
  draft.operation = { goal, stops, starts, step: 0, awaiting: undefined, result: undefined };
}

export function waitingFor(operation: Operation, awaiting: Awaiting | undefined): Operation {
  const { goal, stops, starts, step, result } = operation;
  return { goal, stops, starts, step, awaiting, result };
}

/** `operation` must not be waiting for an event. Returns false if no steps remain. */
export function takeStep(draft: StateDraft, operation: Operation): boolean {
  const { goal, stops, starts, step, result } = operation;
  const stop = stops[step];
  const start = starts[step - stops.length];
  const next = { goal, stops, starts, step: step + 1, awaiting: undefined, result };
  draft.operation = next;
  if (stop !== undefined) stopOne(draft, next, stop);
  else if (start !== undefined) startOne(draft, next, start);
  else return false;
  return true;
}

/** Makes `operation` wait for the child's exit, unless the child is no longer running. */
function stopOne(draft: StateDraft, operation: Operation, key: string): void {
  const child = getChild(draft.table, key);
  if (child === undefined) return;
  const { status } = child;
  if (status.kind !== "running") return settleStopped(draft, child);
  if (status.ended !== undefined) return childStopped(draft, child, status.ended);
  requestStop(draft, child);
  draft.operation = waitingFor(operation, { kind: "stop", actor: status.ref.id });
}

function requestStop(draft: StateDraft, child: Child): void {
  if (child.status.kind !== "running") return;
  const { ref } = child.status;
  draft.effects.push({ kind: "stop", ref, reason: SHUTDOWN, timeout: child.spec.shutdown });
}

/** Makes `operation` wait for the result. Does nothing if the child is running or was removed. */
function startOne(draft: StateDraft, operation: Operation, key: string): void {
  const child = getChild(draft.table, key);
  if (child === undefined || child.status.kind === "running") return;
  const token = nextToken(draft);
  draft.effects.push({ kind: "start", token, spec: child.spec });
  draft.operation = waitingFor(operation, { kind: "start", key, token });
}

/** For a dynamic supervisor. The shutdown timeouts run in parallel and do not add up. */
function stopConcurrently(draft: StateDraft, children: readonly Child[]): void {
  let left = 0;
  for (const child of children) {
    if (child.status.kind !== "running") settleStopped(draft, child);
    else if (child.status.ended !== undefined) childStopped(draft, child, child.status.ended);
    else {
      requestStop(draft, child);
      left++;
    }
  }
  const { operation } = draft;
  if (operation === undefined || left === 0) return;
  draft.operation = waitingFor(operation, { kind: "many", left });
}

/** Handles the exit and returns true only if the current operation is waiting for it. */
export function actorStopped(draft: StateDraft, actor: ActorId, reason: ExitReason): boolean {
  const { operation } = draft;
  const awaiting = operation?.awaiting;
  if (operation === undefined || awaiting === undefined || awaiting.kind === "start") return false;
  const child = runningChild(draft.table, actor);
  if (child === undefined) return false;
  if (awaiting.kind === "stop" && awaiting.actor !== actor) return false;
  childStopped(draft, child, reason);
  const left = awaiting.kind === "many" ? awaiting.left - 1 : 0;
  draft.operation = waitingFor(operation, left > 0 ? { kind: "many", left } : undefined);
  return true;
}

function childStopped(draft: StateDraft, child: Child, reason: ExitReason): void {
  if (!stoppedCleanly(child, reason)) {
    report(draft, { kind: "shutdown_error", id: child.key, reason });
  }
  settleStopped(draft, child);
}

/**
 * Records that `child` has stopped and will not restart automatically. A temporary or dynamic child
 * is removed, and any other child stays listed as stopped.
 */
export function settleStopped(draft: StateDraft, child: Child): void {
  const { status } = child;
  if (status.kind === "restarting" && status.wait === "backoff") {
    draft.effects.push({ kind: "cancel_backoff", token: status.token });
  }
  if (child.spec.restart === "temporary" || isDynamic(draft)) forgetChild(draft, child);
  else updateChild(draft, stoppedChild(child));
}

/** A dynamic supervisor remembers the actor ID for a while, so a second termination succeeds. */
export function forgetChild(draft: StateDraft, child: Child): void {
  const { status } = child;
  if (isDynamic(draft) && status.kind !== "stopped" && status.ref !== undefined) {
    draft.gone = addRecent(draft.gone, status.ref.id);
  }
  draft.table = removeChild(draft.table, child.key);
}

/** Children stop one at a time in reverse start order, or concurrently in a dynamic supervisor. */
export function beginExit(draft: StateDraft, reason: ExitReason): void {
  draft.phase = "stopping";
  const children = inStopOrder(draft.table);
  const goal = { kind: "exit", reason } as const;
  if (!isDynamic(draft)) return beginOperation(draft, goal, children.map((child) => child.key), []);
  beginOperation(draft, goal, [], []);
  stopConcurrently(draft, children);
}

/** Shuts the supervisor down because restarting `child` would exceed a restart limit. */
export function giveUp(
  draft: StateDraft,
  child: Child,
  exceededLimit: "intensity" | "max_restarts",
): void {
  const { intensity, periodMs } = draft.flags;
  report(draft, { kind: "gave_up", id: child.key, why: exceededLimit, intensity, periodMs });
  settleStopped(draft, child);
  beginExit(draft, SHUTDOWN);
}

/** Called after `child` has exited and will not be restarted. */
export function checkAutoShutdown(draft: StateDraft, child: Child): void {
  if (!triggersAutoShutdown(draft.flags.autoShutdown, child, draft.table)) return;
  report(draft, { kind: "auto_shutdown", id: child.key });
  beginExit(draft, SHUTDOWN);
}
