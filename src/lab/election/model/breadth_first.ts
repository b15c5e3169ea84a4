// Compact storage for the states of a breadth-first search.

/** The queue and visited set of a breadth-first search. Each state is a row of 32-bit words. */
export class BreadthFirst {
  readonly #table: StateTable;
  /** The index of each state's predecessor. */
  #parents = new Uint32Array(1 << 12);
  #next = 0;
  #depth = 0;
  #depthEnd = 1;

  constructor(first: Uint32Array) {
    this.#table = new StateTable(first.length);
    this.#table.add(first);
  }

  /** The number of distinct states found. */
  get size(): number {
    return this.#table.size;
  }

  /** The number of steps from the initial state to the current state. */
  get depth(): number {
    return this.#depth;
  }

  /** The number of states that are left to explore. */
  get left(): number {
    return this.#table.size - this.#next;
  }

  /** Dequeues the next unexplored state into `target`. The queue must not be empty. */
  next(target: Uint32Array): void {
    if (this.#next === this.#depthEnd) {
      this.#depth++;
      this.#depthEnd = this.#table.size;
    }
    this.#table.read(this.#next++, target);
  }

  /** Enqueues a successor of the current state, unless the successor is already known. */
  add(state: Uint32Array): void {
    if (!this.#table.add(state)) return;
    const added = this.#table.size - 1;
    if (added === this.#parents.length) {
      const grown = new Uint32Array(Math.ceil(added * 1.6));
      grown.set(this.#parents);
      this.#parents = grown;
    }
    this.#parents[added] = this.#next - 1;
  }

  /** Returns the path from the initial state to the current state, inclusive. */
  path(): Uint32Array[] {
    const path = [this.#next - 1];
    for (let at = path[0]!; at !== 0; path.push(at)) at = this.#parents[at]!;
    return path.reverse().map((row) => this.at(row));
  }

  /** Returns a copy of the state with index `row`. */
  at(row: number): Uint32Array {
    const state = new Uint32Array(this.#table.width);
    this.#table.read(row, state);
    return state;
  }
}

const INITIAL_ROWS = 1 << 12;
/** The maximum number of rows that a typed array can index. */
const MAX_ROWS = 2 ** 31 - 1;

/**
 * A hash set of states, each a row of `width` 32-bit words, numbered in insertion order. Whole rows
 * are compared, so a hash collision never hides a state.
 */
class StateTable {
  readonly width: number;
  #rows: Uint32Array;
  /** Open-addressing hash slots. Each holds a row index plus 1, or 0 if it is empty. */
  #slots: Uint32Array = new Uint32Array(INITIAL_ROWS * 2);
  #size = 0;

  constructor(width: number) {
    this.width = width;
    this.#rows = new Uint32Array(INITIAL_ROWS * width);
  }

  get size(): number {
    return this.#size;
  }

  read(row: number, target: Uint32Array): void {
    const at = row * this.width;
    for (let i = 0; i < this.width; i++) target[i] = this.#rows[at + i]!;
  }

  /** Adds a state and returns whether it is new. A new state has the index `size - 1`. */
  add(state: Uint32Array): boolean {
    const { width } = this;
    const mask = this.#slots.length - 1;
    let slot = hash(state, width) & mask;
    for (;;) {
      const entry = this.#slots[slot]!;
      if (entry === 0) break;
      if (this.#equals(entry - 1, state)) return false;
      slot = (slot + 1) & mask;
    }
    const at = this.#size * width;
    if (at + width > this.#rows.length) this.#growRows();
    for (let i = 0; i < width; i++) this.#rows[at + i] = state[i]!;
    this.#slots[slot] = ++this.#size;
    if (this.#size * 2 > this.#slots.length) this.#growSlots();
    return true;
  }

  #equals(row: number, state: Uint32Array): boolean {
    const at = row * this.width;
    for (let i = 0; i < this.width; i++) if (this.#rows[at + i] !== state[i]) return false;
    return true;
  }

  #growRows(): void {
    const rows = Math.min(Math.ceil(this.#size * 1.6), MAX_ROWS);
    const grown = new Uint32Array(rows * this.width);
    grown.set(this.#rows);
    this.#rows = grown;
  }

  #growSlots(): void {
    const { width } = this;
    const slots = new Uint32Array(this.#slots.length * 2);
    const mask = slots.length - 1;
    for (let row = 0; row < this.#size; row++) {
      const at = row * width;
      let slot = hash(this.#rows.subarray(at, at + width), width) & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = row + 1;
    }
    this.#slots = slots;
  }
}

/** Hashes a row to 32 bits, with a multiplication and a shift per word and murmur3's finalizer. */
function hash(state: Uint32Array, width: number): number {
  let h = 0x9e3779b9;
  for (let i = 0; i < width; i++) {
    h = Math.imul(h ^ state[i]!, 0x85ebca6b);
    h ^= h >>> 15;
  }
  h = Math.imul(h ^ (h >>> 16), 0xc2b2ae35);
  return (h ^ (h >>> 13)) >>> 0;
}
