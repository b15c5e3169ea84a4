import type { AnyRef } from "../actor/mod.ts";
import { AlreadyRegisteredError } from "../actor/mod.ts";
import type { Answer } from "./effects.ts";
import { ChildAlreadyStartedError, ChildStartError } from "./errors.ts";
import { forget } from "./operation.ts";
import { pause, retryLater } from "./restart.ts";
import { beginExit } from "./shutdown.ts";
import type { Awaiting, Draft, Goal, Operation } from "./state.ts";
import { isDynamic, mustGet, report, update } from "./state.ts";
import type { Child } from "./child_table.ts";
import { startedChild, stoppedChild } from "./child_table.ts";

/** A start has settled. */
export type StartOutcome =
  | { readonly kind: "started"; readonly ref: AnyRef; readonly info?: unknown }
  | { readonly kind: "start_failed"; readonly error: Error }
  | { readonly kind: "start_ignored" };

/** Handles the outcome of the start that `operation` waits for. */
export function startSettled(
  draft: Draft,
  operation: Operation,
  awaiting: Awaiting & { kind: "start" },
  outcome: StartOutcome,
): void {
  const child = mustGet(draft, awaiting.key);
  draft.operation = { ...operation, awaiting: undefined };
  switch (outcome.kind) {
    case "started":
      return started(draft, draft.operation, child, outcome.ref, outcome.info);
    case "start_ignored":
      return ignored(draft, operation.goal, child);
    case "start_failed":
      return failed(draft, operation.goal, child, outcome.error);
  }
}

function started(
  draft: Draft,
  operation: Operation,
  child: Child,
  ref: AnyRef,
  info: unknown,
): void {
  const automatic = operation.goal.kind === "restart" ? 1 : 0;
  const running = startedChild(child, ref, draft.now);
  update(draft, { ...running, restarts: child.restarts + automatic });
  draft.operation = { ...operation, result: { ref, info } };
}

/** Nothing to run: the spec stays, unless the child is temporary or has no spec of its own. */
function ignored(draft: Draft, goal: Goal, child: Child): void {
  const kept = !isDynamic(draft) && (goal.kind === "restart" || child.spec.restart !== "temporary");
  if (kept) update(draft, stoppedChild(child));
  else forget(draft, child);
}

function failed(draft: Draft, goal: Goal, child: Child, error: Error): void {
  switch (goal.kind) {
    case "boot":
      report(draft, { kind: "start_failed", id: child.key, error });
      return beginExit(draft, { kind: "shutdown", detail: startError(draft, child, error) });
    case "add":
      forget(draft, child);
      return endOperation(draft, goal.request, refused(draft, child, error));
    case "restart_request":
      return endOperation(draft, goal.request, refused(draft, child, error));
    case "restart":
      report(draft, { kind: "start_failed", id: child.key, error });
      draft.operation = undefined;
      // A sibling that failed in the restart of a group becomes the one that is retried (T18, T19).
      return retryLater(draft, child.key, child.key === goal.key ? goal.ref : undefined);
  }
}

function endOperation(draft: Draft, request: number, answer: Answer): void {
  draft.operation = undefined;
  draft.effects.push({ kind: "reply", request, answer });
}

function refused(draft: Draft, child: Child, error: Error): Answer {
  if (error instanceof AlreadyRegisteredError) {
    const { id, options: { name = id } } = child.spec;
    return {
      ok: false,
      error: new ChildAlreadyStartedError(isDynamic(draft) ? name : id, error.owner),
    };
  }
  return { ok: false, error: startError(draft, child, error) };
}

function startError(draft: Draft, child: Child, error: Error): ChildStartError {
  return new ChildStartError(isDynamic(draft) ? undefined : child.key, error);
}

/** All steps are done. */
export function finish(draft: Draft, { goal, result }: Operation): void {
  draft.operation = undefined;
  switch (goal.kind) {
    case "boot":
      draft.phase = "up";
      draft.effects.push({ kind: "up" });
      return;
    case "add":
    case "restart_request": {
      const value = result ?? { ref: undefined, info: undefined };
      return endOperation(draft, goal.request, { ok: true, value });
    }
    case "terminate_request":
      return endOperation(draft, goal.request, { ok: true, value: undefined });
    case "restart":
      return;
    case "pause":
      return pause(draft, goal.key, goal.ref, goal.ms);
    case "exit":
      draft.phase = "ended";
      draft.effects.push({ kind: "exit", reason: goal.reason });
  }
}
