// Answers questions about a snapshot of the journal.

import type { Entry, Recorded } from "./journal.ts";
import type { Action } from "./program.ts";

type Kind = Entry["kind"];

export class History {
  readonly #entries = new Map<Kind, Recorded[]>();

  constructor(entries: readonly Recorded[]) {
    for (const entry of entries) {
      if (!this.#entries.has(entry.kind)) this.#entries.set(entry.kind, []);
      this.#entries.get(entry.kind).push(entry);
    }
  }

  /** Returns the entries of a kind that have the given fields. */
  all<K extends Kind>(kind: K, fields: Partial<Recorded<K>> = {}): Recorded<K>[] {
    const entries = (this.#entries.get(kind) ?? []) as Recorded<K>[];
    const keys = Object.keys(fields);
    return entries.filter((entry) => keys.every((key) => entry[key] === fields[key]));
  }

  first<K extends Kind>(kind: K, fields: Partial<Recorded<K>>): Recorded<K> | undefined {
    return this.all(kind, fields)[0];
  }

  actions(...kinds: Action["kind"][]): Recorded<"acted">[] {
    return this.all("acted").filter(({ action }) => kinds.includes(action.kind));
  }

  roundOf(entry: Recorded): number {
    return this.all("round").findLastIndex(({ position }) => position < entry.position);
  }

  threadExitOf(actor: string): Recorded<"thread exited"> | undefined {
    return this.first("thread exited", { node: this.first("starting", { actor }).node });
  }

  exitOf(actor: string): Recorded<"exited" | "thread exited"> | undefined {
    return this.first("exited", { actor }) ?? this.threadExitOf(actor);
  }

  isRunning(actor: string): boolean {
    return this.exitOf(actor) === undefined;
  }
}
