// Lets a key's actor save a value for `storedKeys()`, so that the calling work is not interrupted.

import { StoreError } from "../../actors/errors.ts";
import { JobRun } from "../jobs/job_run.ts";
import { Changes } from "./changes.ts";
import type { SavedData } from "./saved_data.ts";
import type { Transactions } from "./transactions.ts";

/** Only the caller's own concurrent changes can conflict, and one of them succeeds in each round. */
const MAX_ROUNDS = 100;

/** Computes the new JSON from the current JSON. Undefined stands for a key without a value. */
export type ChangeValue = (json: string | undefined) => Promise<string | undefined> | string;

export interface ValueChange {
  /** The JSON that was stored before the change. */
  readonly previous: string | undefined;
  readonly isChanged: boolean;
}

/**
 * Saves the result of `change` while the key's messages wait. Like a repair, the change remains if
 * the caller's transaction fails. Resolves with undefined if the actor stops before the change.
 */
export async function changeOwnValue(
  transactions: Transactions,
  change: ChangeValue,
): Promise<ValueChange | undefined> {
  const { saved } = transactions;
  if (saved.cell.isStopped) return undefined;
  let outcome: Promise<ValueChange> | undefined;
  // The transaction must not fail with the change, whose caller may handle the error.
  await transactions.request(() => {
    outcome = saveAndRebase(transactions, change);
    return outcome.catch(() => {});
  }).catch(() => {});
  return await outcome;
}

async function saveAndRebase(
  { saved, current }: Transactions,
  change: ChangeValue,
): Promise<ValueChange> {
  for (let round = 0; round < MAX_ROUNDS; round++) {
    await saved.settled();
    const stored = saved.value;
    const assigned = current?.changes?.value;
    const previous: string | undefined = JSON.stringify(stored);
    const text = await change(previous);
    // The commit of an earlier assignment would otherwise overwrite the change.
    const rebased = assigned === undefined ? undefined : await change(assigned?.text);
    if (saved.isWriting || saved.value !== stored || current?.changes?.value !== assigned) continue;
    if (rebased !== undefined) current!.changes!.value = { text: rebased, parsed: undefined };
    const isChanged = text !== undefined && text !== previous;
    if (isChanged) await saveValue(saved, text);
    return { previous, isChanged };
  }
  const cause = new Error("the value kept changing");
  throw new StoreError("save", saved.cell.name as string, cause, "state");
}

function saveValue(saved: SavedData, text: string): Promise<void> {
  const changes = new Changes();
  changes.value = { text, parsed: undefined };
  // If the database rejects the value, the job must use up an attempt.
  changes.authors = JobRun.findAuthors(saved.cell.work.request);
  saved.warn(
    "own value",
    "changes its own value with storedKeys(). The calling job, alarm or message continues, and " +
      "does not run again. Any copy of the value in a variable is now outdated. " +
      "Assign state.value instead, inside ctx.transaction() in a job",
  );
  // The next actor's `init` sees the value, as it does after a repair.
  saved.cell.key?.activity?.stopWhenIdle();
  return saved.save(changes);
}
