// Shares the link faults that have `only` between threads. Their lists of names do not fit into
// the fixed-size entry of a link, so that entry holds the ID of a row in this table.

import type { LinkFault } from "./api.ts";

export const SELECTIVE_TABLE_BYTES: number = 2 ** 20;

// The indexes of the header's fields. The version is odd while the main thread writes.
const VERSION = 0;
const LENGTH = 1;
const HEADER_FIELDS = 2;

/** Lists of faults by ID, as JSON in shared memory. Only the main thread adds rows. */
export class SelectiveTable {
  readonly #header: Int32Array;
  readonly #json: Uint8Array;
  /** The writer's IDs, by the JSON of their row. An ID is never reused. */
  #ids = new Map<string, number>();
  #lastId = 0;
  /** A reader's copy of the table. */
  #rows = new Map<number, readonly LinkFault[]>();

  constructor(memory: SharedArrayBuffer, offset: number) {
    this.#header = new Int32Array(memory, offset, HEADER_FIELDS);
    const { byteLength } = this.#header;
    this.#json = new Uint8Array(memory, offset + byteLength, SELECTIVE_TABLE_BYTES - byteLength);
  }

  /**
   * Returns the positive ID of the row for `faults`. A new row replaces the unused rows.
   *
   * @throws RangeError if the table is full
   */
  add(faults: readonly LinkFault[], listUsedIds: () => ReadonlySet<number>): number {
    const row = JSON.stringify(faults);
    const known = this.#ids.get(row);
    if (known !== undefined) return known;
    const used = listUsedIds();
    const ids = new Map([...this.#ids].filter(([, id]) => used.has(id))).set(row, ++this.#lastId);
    this.#write(`[${[...ids].map(([json, id]) => `[${id},${json}]`).join(",")}]`);
    this.#ids = ids;
    return this.#lastId;
  }

  /** Returns `undefined` if the table is changing or the row is no longer in use. */
  get(id: number): readonly LinkFault[] | undefined {
    if (!this.#rows.has(id)) this.#read();
    return this.#rows.get(id);
  }

  #write(json: string): void {
    const bytes = new TextEncoder().encode(json);
    if (bytes.length > this.#json.length) {
      throw new RangeError('Too many link faults with "only" are active. Undo some of them first');
    }
    Atomics.add(this.#header, VERSION, 1);
    this.#json.set(bytes);
    Atomics.store(this.#header, LENGTH, bytes.length);
    Atomics.add(this.#header, VERSION, 1);
  }

  #read(): void {
    const version = Atomics.load(this.#header, VERSION);
    const bytes = this.#json.slice(0, Atomics.load(this.#header, LENGTH));
    if (version % 2 === 1 || version !== Atomics.load(this.#header, VERSION)) return;
    this.#rows = new Map(JSON.parse(new TextDecoder().decode(bytes)));
  }
}
