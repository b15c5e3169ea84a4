// The entries of a key's queued jobs that its actor has recently written or read.
//
// A slot is idle while its next job's record is read, so most offers should need no read. Only the
// key's actor changes these entries while it runs.

import type { CellNode } from "../../../actors/cell/cell_node.ts";
import type { StoredEntry } from "../../storage/records.ts";
import type { Position } from "../schedule.ts";

/** The size of each of a thread's two generations, and of the largest entry, in characters. */
const GENERATION_SIZE = 2 * 2 ** 20;
const MAX_ENTRY_SIZE = 16 * 2 ** 10;
/** What an entry needs in addition to its value. */
const ENTRY_OVERHEAD = 200;
const MAX_READ_AHEAD = 256;

/** All keys of a thread share one limit. A full generation replaces the older one. */
interface Generations {
  newer: Map<string, string>;
  older: Map<string, string>;
  /** The total size of the entries that were added to `newer`. */
  size: number;
  actors: number;
}

const GENERATIONS = new WeakMap<CellNode, Generations>();

export class EntryCache {
  readonly #shared: Generations;
  /** A later actor of the key must not see these entries, because a repair may have changed them. */
  readonly #prefix: string;
  #readAhead = 0;
  /** The end of the latest read, unless its records were too large to cache. */
  #lastRead: Position | undefined;

  constructor(node: CellNode) {
    this.#shared = GENERATIONS.get(node) ??
      { newer: new Map(), older: new Map(), size: 0, actors: 0 };
    GENERATIONS.set(node, this.#shared);
    this.#prefix = `${++this.#shared.actors} `;
  }

  get(address: string): string | undefined {
    const key = this.#prefix + address;
    return this.#shared.newer.get(key) ?? this.#shared.older.get(key);
  }

  /** Call it for every change that a finished transaction has made. Null removes the entry. */
  set(address: string, json: string | null): void {
    const shared = this.#shared;
    const key = this.#prefix + address;
    shared.older.delete(key);
    if (json === null || json.length > MAX_ENTRY_SIZE) return void shared.newer.delete(key);
    shared.newer.set(key, json);
    shared.size += json.length + ENTRY_OVERHEAD;
    if (shared.size < GENERATION_SIZE) return;
    Object.assign(shared, { older: shared.newer, newer: new Map(), size: 0 });
  }

  /**
   * Returns how many further records to read with `count` missing records from the position `first`.
   * The number grows as long as the records that were read ahead stay cached until their offers.
   */
  planReadAhead(first: Position, count: number): number {
    const isUseful = this.#lastRead !== undefined && first > this.#lastRead;
    this.#readAhead = isUseful ? Math.min(2 * (this.#readAhead + count), MAX_READ_AHEAD) : 0;
    return this.#readAhead;
  }

  noteRead(page: readonly StoredEntry[]): void {
    const fits = page.every(([, json]) => json.length <= MAX_ENTRY_SIZE);
    this.#lastRead = fits ? page.at(-1)?.[0] : undefined;
  }
}
