// Keeps a job, an alarm or a sent message from repeating a change to its own key without end.
//
// A change through a registry other than `ctx.registry` stops the key at once. That interrupts the
// work that awaits the change, so the work runs again. The change cannot simply be rejected, because
// work does finish if its next run changes nothing, or continues with another step.

import { ALARM_METHOD } from "../../actors/key_protocol/storage.ts";
import { ASYNC_CONTEXTS } from "../../actors/runtime/core/platform.ts";
import { RunRequest } from "../jobs/job_run.ts";
import { encodeValue } from "../keeper/stored_keys.ts";
import type { DurableKey } from "../state/durable_key.ts";
import type { RepairRoute } from "../state/own_repairs.ts";
import type { SavedData } from "../state/saved_data.ts";
import { Transaction } from "../state/transaction.ts";

/** A change that `storedKeys()` makes. */
export interface Change {
  /** The function of an `update()`, or else the name of the operation. */
  readonly action: unknown;
  /** Set if the operation writes the value. Computes the new value from the stored value. */
  readonly apply?: (value: never) => unknown;
}

/** The key that a change is for. */
interface Target {
  /** The name of the `keyed()` child. */
  readonly name: string;
  readonly key: string;
  /** Returns the stored value as JSON. */
  readValue(): Promise<string | undefined>;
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
/** A change that stores another value in each run, such as the time, is stopped after this many. */
const MAX_STEPS = 10;

/** For each node, how often each change has interrupted its work or is about to, oldest first. */
const REMEMBERED_CHANGES = new WeakMap<object, Map<string, number>>();
/** The number of changes to its own key that each run has begun. */
const CHANGE_COUNTS = new WeakMap<object, number>();

/**
 * Runs `operation` through `route`. If the calling work repeats a change with which it has
 * interrupted itself, the rules of `ctx.registry` apply instead, so it is not interrupted again.
 */
export async function changeAsCallingWork<R>(
  target: Target,
  change: Change,
  route: RepairRoute,
  operation: (route: RepairRoute) => Promise<R>,
): Promise<R> {
  const { name, key } = target;
  const run = findCallingRun();
  if (run?.saved.cell.key?.keyed !== name || run.saved.home.key !== key) {
    return await operation(route);
  }
  const { cell, node } = run.saved;
  const position = CHANGE_COUNTS.get(run.scope) ?? 0;
  CHANGE_COUNTS.set(run.scope, position + 1);
  // Work can make several changes, each of which interrupts one run.
  const id = `${name}/${key} ${run.id} ${position} ${String(change.action)}`;
  const remembered = REMEMBERED_CHANGES.get(node) ?? new Map<string, number>();
  REMEMBERED_CHANGES.set(node, remembered);
  const steps = remembered.get(id) ?? 0;
  if (steps > 0 && !await isFurtherStep(target, change, MAX_STEPS - steps)) {
    return await (cell.key!.durability as DurableKey).ownRepairs.run(operation);
  }
  // The next run can begin before the operation has settled.
  remembered.set(id, steps + 1);
  if (remembered.size > MAX_REMEMBERED_CHANGES) {
    remembered.delete(remembered.keys().next().value!);
  }
  try {
    return await operation(route);
  } finally {
    if (steps === 0 && !run.isInterrupted()) remembered.delete(id);
  }
}

/**
 * Distinguishes a further step from a repetition, which can have the same position and function if
 * the work skips its finished steps. A step changes the value, but at most `maxSteps` times.
 */
async function isFurtherStep(
  { readValue }: Target,
  { apply }: Change,
  maxSteps: number,
): Promise<boolean> {
  if (apply === undefined) return false;
  let json = await readValue();
  for (let steps = 0; json !== undefined && steps <= maxSteps; steps++) {
    const value = JSON.parse(json);
    const unchanged = JSON.stringify(value);
    try {
      json = encodeValue(await apply(value as never));
    } catch {
      // A step may reject its own result. An error for the stored value recurs in the operation.
      return steps <= 1;
    }
    if (json === unchanged) return steps > 0;
  }
  return false;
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
