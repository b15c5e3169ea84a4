// Keeps a job, an alarm or a sent message from repeating a change to its own key without end.
//
// A change through a registry other than `ctx.registry` stops the key at once. That interrupts the
// work that awaits the change, so the work runs again. The change cannot simply be rejected, because
// work whose update changes nothing the second time does finish.

import { ALARM_METHOD } from "../../actors/key_protocol/storage.ts";
import { ASYNC_CONTEXTS } from "../../actors/runtime/core/platform.ts";
import { RunRequest } from "../jobs/job_run.ts";
import type { DurableKey } from "../state/durable_key.ts";
import type { RepairRoute } from "../state/own_repairs.ts";
import type { SavedData } from "../state/saved_data.ts";
import { Transaction } from "../state/transaction.ts";

/** A change that `storedKeys()` makes. */
interface Change {
  /** The name of the `keyed()` child. */
  readonly name: string;
  readonly key: string;
  /** The function of an `update()`, or else the name of the operation. */
  readonly action: unknown;
}

/** One run of work that runs again if a stop interrupts it. */
interface Run {
  /** The same in every run of the work. */
  readonly id: string;
  readonly saved: SavedData;
  /** The async scope of the run's code. */
  readonly scope: object;
  isInterrupted(): boolean;
}

const MAX_REMEMBERED_CHANGES = 10_000;

/** For each node, the changes that are in progress or have interrupted their work, oldest first. */
const REMEMBERED_CHANGES = new WeakMap<object, Set<string>>();
/** The number of changes to its own key that each run has begun. */
const CHANGE_COUNTS = new WeakMap<object, number>();

/**
 * Runs `operation` through `route`. If the calling work repeats a change with which it has
 * interrupted itself, the rules of `ctx.registry` apply instead, so it is not interrupted again.
 */
export async function changeAsCallingWork<R>(
  { name, key, action }: Change,
  route: RepairRoute,
  operation: (route: RepairRoute) => Promise<R>,
): Promise<R> {
  const run = findCallingRun();
  if (run?.saved.cell.key?.keyed !== name || run.saved.home.key !== key) {
    return await operation(route);
  }
  const { cell, node } = run.saved;
  const position = CHANGE_COUNTS.get(run.scope) ?? 0;
  CHANGE_COUNTS.set(run.scope, position + 1);
  // Work can make several changes, each of which interrupts one run.
  const id = `${name}/${key} ${run.id} ${position} ${String(action)}`;
  const remembered = REMEMBERED_CHANGES.get(node) ?? new Set();
  REMEMBERED_CHANGES.set(node, remembered);
  if (remembered.has(id)) {
    return await (cell.key!.durability as DurableKey).ownRepairs.run(operation);
  }
  // The next run can begin before the operation has settled.
  remembered.add(id);
  if (remembered.size > MAX_REMEMBERED_CHANGES) {
    remembered.delete(remembered.values().next().value!);
  }
  try {
    return await operation(route);
  } finally {
    if (!run.isInterrupted()) remembered.delete(id);
  }
}

/** Called after the value of the key with the actor name `target` has been set. */
export function warnIfJobInterrupted(target: string): void {
  const run = findCallingRun();
  const job = RunRequest.findRun(run?.scope);
  if (job === undefined || run?.saved.cell.name !== target || !run.isInterrupted()) return;
  const problem = `has interrupted its job "${job.name}" by changing itself with storedKeys(), ` +
    "so the job runs again. Assign state.value in ctx.transaction()";
  run.saved.warn("own repair in a job", problem);
}

function findCallingRun(): Run | undefined {
  const scope = ASYNC_CONTEXTS.scopes.getStore();
  if (scope instanceof RunRequest) {
    const { job, jobs: { transactions: { saved } } } = RunRequest.findRun(scope)!;
    const isInterrupted = (): boolean => scope.cancelledAt !== undefined;
    return { id: `job ${job.idempotencyKey}`, saved, scope, isInterrupted };
  }
  if (!(scope instanceof Transaction) || scope.status !== "open") return undefined;
  const { saved } = scope;
  const id = identifyCurrentWork(saved);
  const isInterrupted = (): boolean => scope.status !== "finished" && saved.cell.state === "dead";
  return id === undefined ? undefined : { id, saved, scope, isInterrupted };
}

/** Returns undefined if the open transaction belongs to an ordinary call, which never runs again. */
function identifyCurrentWork({ cell: { current }, alarm }: SavedData): string | undefined {
  const run = RunRequest.findRun(current);
  if (run !== undefined) return `transaction of ${run.job.idempotencyKey}`;
  if (current?.once?.id !== undefined) return `message ${current.once.id}`;
  return current?.method === ALARM_METHOD ? `alarm ${alarm}` : undefined;
}
