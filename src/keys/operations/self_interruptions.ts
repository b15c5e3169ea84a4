// Keeps a job, an alarm or a sent message from repeating a change to its own key without end.
//
// A change through a registry other than `ctx.registry` stops the key at once. That interrupts the
// work that awaits the change, so the work runs again. The key's actor therefore saves a new value
// itself. Any other change may interrupt its work once, because the next run may not repeat it.

import { ALARM_METHOD } from "../../actors/key_protocol/storage.ts";
import { ASYNC_CONTEXTS } from "../../actors/runtime/core/platform.ts";
import { RunRequest } from "../jobs/job_run.ts";
import type { DurableKey } from "../state/durable_key.ts";
import type { OwnRepairs, RepairRoute } from "../state/own_repairs.ts";
import type { SavedData } from "../state/saved_data.ts";
import { Transaction } from "../state/transaction.ts";

/** The key that a change is for. */
interface Target {
  /** The name of the `keyed()` child. */
  readonly name: string;
  readonly key: string;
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

/** For each node, the changes that have interrupted their work or are about to, oldest first. */
const REMEMBERED_CHANGES = new WeakMap<object, Set<string>>();
/** The number of changes to its own key that each run has begun. */
const CHANGE_COUNTS = new WeakMap<object, number>();

/**
 * Runs `operation` through `route`. If the calling work repeats a change with which it has
 * interrupted itself, the rules of `ctx.registry` apply instead, so it is not interrupted again.
 *
 * @param action the name of the operation
 */
export async function changeAsCallingWork<R>(
  target: Target,
  action: string,
  route: RepairRoute,
  operation: (route: RepairRoute) => Promise<R>,
): Promise<R> {
  const { name, key } = target;
  const run = findOwnRun(target);
  if (run === undefined) return await operation(route);
  const { node } = run.saved;
  const position = CHANGE_COUNTS.get(run.scope) ?? 0;
  CHANGE_COUNTS.set(run.scope, position + 1);
  // Work can make several changes, each of which interrupts one run.
  const id = `${name}/${key} ${run.id} ${position} ${action}`;
  const remembered = REMEMBERED_CHANGES.get(node) ?? new Set<string>();
  REMEMBERED_CHANGES.set(node, remembered);
  if (remembered.has(id)) return await getOwnRepairs(run).run(operation);
  // The next run can begin before the operation has settled.
  remembered.add(id);
  if (remembered.size > MAX_REMEMBERED_CHANGES) {
    remembered.delete(remembered.keys().next().value!);
  }
  try {
    return await operation(route);
  } finally {
    if (!run.isInterrupted()) remembered.delete(id);
  }
}

/** Returns undefined unless the caller is uninterrupted work of the target key. */
export function findRepairsOfCaller(target: Target): OwnRepairs | undefined {
  const run = findOwnRun(target);
  return run === undefined || run.isInterrupted() ? undefined : getOwnRepairs(run);
}

function getOwnRepairs({ saved }: Run): OwnRepairs {
  return (saved.cell.key!.durability as DurableKey).ownRepairs;
}

function findOwnRun({ name, key }: Target): Run | undefined {
  const run = findCallingRun();
  return run?.saved.cell.key?.keyed === name && run.saved.home.key === key ? run : undefined;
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
