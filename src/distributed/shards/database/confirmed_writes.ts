// Keeps a member from saving to a database that has lost its earlier writes. A restored snapshot has
// the identity of the original server, so only its rows reveal it.

import type { Row } from "../../database/postgres.ts";
import { DatabaseChanged } from "./database.ts";

/** The latest writes that the database has confirmed to one member. */
export class ConfirmedWrites {
  readonly #id: string | undefined;
  #renewal = 0;
  #batch = 0;

  constructor(id?: string) {
    this.#id = id;
  }

  /** Whether a batch has been recorded. The later batches must then be recorded and checked too. */
  get hasBatch(): boolean {
    return this.#batch > 0;
  }

  addRenewal(id: string, serial: number): void {
    if (id === this.#id) this.#renewal = Math.max(this.#renewal, serial);
  }

  addBatch(id: string, batch: number): void {
    if (id === this.#id) this.#batch = Math.max(this.#batch, batch);
  }

  /**
   * Returns a statement that evaluates `save` for the member `$1`, unless a confirmed write is
   * missing. If the member itself is missing, the fence in `save` decides.
   */
  guard(id: string, save: string, checksBatch: boolean): string {
    if (id !== this.#id) return `SELECT ${save} AS saved`;
    let isLost = `renewal < ${this.#renewal}`;
    if (checksBatch && this.hasBatch) {
      isLost +=
        ` OR NOT EXISTS (SELECT FROM troupe_batches WHERE id = $1 AND batch >= ${this.#batch})`;
    }
    return `SELECT CASE WHEN NOT EXISTS (SELECT FROM troupe_members WHERE id = $1 AND (${isLost}))
      THEN ${save} END AS saved`;
  }
}

/**
 * Returns whether the statement of {@linkcode ConfirmedWrites.guard} has passed the fence.
 *
 * @throws DatabaseChanged if a confirmed write is missing
 */
export function isSaved([row]: readonly Row[]): boolean {
  if (row?.["saved"] === null) {
    throw new DatabaseChanged("the database has lost confirmed writes, as after a restore");
  }
  return row?.["saved"] === "t";
}
