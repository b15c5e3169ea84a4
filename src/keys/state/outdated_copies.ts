// Keeps a copy of the value from `init` from overwriting what `changeOwnValue()` has saved.

import { TransactionError } from "../../actors/errors.ts";
import { SHUTDOWN } from "../../actors/exit_reason.ts";
import { RunRequest } from "../jobs/job_run.ts";
import type { SavedData } from "./saved_data.ts";

/** Exists only for an actor whose `init` has read the value, because it may have kept a copy. */
export class OutdatedCopies {
  readonly #saved: SavedData;
  /** The async scopes that have read the value since its latest replacement, if there was one. */
  #readers: WeakSet<object> | undefined;

  constructor(saved: SavedData) {
    this.#saved = saved;
  }

  get #scope(): object {
    return this.#saved.node.base.contexts.scopes.getStore() ?? this;
  }

  /** Called when `storedKeys()` has replaced the value of the running actor. */
  recordReplacement(): void {
    this.#readers = new WeakSet();
  }

  recordRead(): void {
    this.#readers?.add(this.#scope);
  }

  /** @throws TransactionError if the running code writes a replaced value without reading it */
  checkWrite(): void {
    if (this.#readers === undefined || this.#readers.has(this.#scope)) return;
    const { cell } = this.#saved;
    const isJob =
      (RunRequest.findRun(this.#scope) ?? RunRequest.findRun(cell.current)) !== undefined;
    // A repeated call must reach a new actor. A job's error would not count as an attempt in a stop.
    if (!isJob) cell.requestEnd(SHUTDOWN, "running");
    throw new TransactionError(
      `The value of ${cell.name} has changed through storedKeys() since init read it, so this ` +
        "write could lose that change. Try again, or read state.value before you write it.",
    );
  }
}
