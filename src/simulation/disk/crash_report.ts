// Collects what one crash of a simulated disk has lost, for the trace.

import { type JournalEntry, parentOf } from "./changes.ts";

/** The number of losses that one crash lists. */
const MAX_LISTED_LOSSES = 10;

/** A disk operation that had begun, but had not ended, at the time of the crash. */
interface InterruptedOperation {
  readonly operation: string;
  readonly path: string;
}

export class CrashReport {
  /**
   * An unsynced file of the crashed thread that has survived because another thread had seen it.
   * A file whose sync may have been about to follow does not count.
   */
  spared: { readonly path: string; readonly witness: string } | undefined;
  readonly #losses = new Set<string>();
  readonly #interrupted: readonly InterruptedOperation[];

  constructor(interrupted: readonly InterruptedOperation[]) {
    this.#interrupted = interrupted;
  }

  /** A phrase for each loss, whose subject is the disk's owner. */
  get losses(): string[] {
    const all = [...this.#losses];
    if (all.length <= MAX_LISTED_LOSSES + 1) return all;
    const more = `loses ${all.length - MAX_LISTED_LOSSES} more unsynced changes`;
    return [...all.slice(0, MAX_LISTED_LOSSES), more];
  }

  /** Records an operation that had begun, but had not changed the disk yet. */
  addOperation(operation: string, path: string): void {
    this.#losses.add(`loses its pending disk operation: ${operation} ${path}`);
  }

  /** An entry without a `witness` has survived only because a later change depends on it. */
  spareEntry(path: string, witness: string | undefined): void {
    // A thread syncs the folder after it has written, synced and renamed the file.
    const isInProgress = this.#interrupted.some(({ operation, path: other }) =>
      other === path ||
      (operation === "rename" && parentOf(other) === parentOf(path)) ||
      (operation === "sync folder" && other === parentOf(path))
    );
    if (witness !== undefined && !isInProgress) this.spared ??= { path, witness };
  }

  spareWrite(path: string, witness: string): void {
    const isSyncing = this.#interrupted.some((each) =>
      each.operation === "sync" && each.path === path
    );
    if (!isSyncing) this.spared ??= { path, witness };
  }

  addWrite(path: string, isTorn: boolean): void {
    this.#losses.add(`${isTorn ? "keeps only a part of" : "loses"} an unsynced write to ${path}`);
  }

  addEntry({ removed, added }: JournalEntry): void {
    let change = `rename of ${removed} to ${added?.path}`;
    if (added === undefined) change = `removal of ${removed}`;
    else if (removed === undefined) change = `creation of ${added.path}`;
    this.#losses.add(`loses the unsynced ${change}`);
  }
}
