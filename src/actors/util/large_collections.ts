// A map and a sorted list that hold very many names without blocking the thread for long.

import { bisect } from "./bisect.ts";

/** The capacity of a {@linkcode LargeMap}'s first map. Further entries go to its overflow maps. */
const FIRST_PART_ENTRIES = 32_768;

/** The number of overflow maps, over which a {@linkcode LargeMap} spreads its keys by hash. */
const OVERFLOW_PARTS = 64;

/**
 * A map with string keys that can become very large. A plain `Map` blocks its thread for about 30 ms
 * when it grows beyond 65,536 entries, and a tracker has several maps that do so at once. Iteration
 * is in the order of insertion while the map is small.
 *
 * @example
 * ```ts
 * const files = new LargeMap<FileRecord>();
 * for (const file of announced) files.set(file.name, file);
 * ```
 */
export class LargeMap<V> {
  #first = new Map<string, V>();
  #overflow: readonly Map<string, V>[] | undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: string): V | undefined {
    return this.#partOf(key).get(key);
  }

  has(key: string): boolean {
    return this.#partOf(key).has(key);
  }

  set(key: string, value: V): void {
    if (this.#size === FIRST_PART_ENTRIES) {
      this.#overflow ??= Array.from({ length: OVERFLOW_PARTS }, () => new Map<string, V>());
    }
    const part = this.#partOf(key);
    const before = part.size;
    part.set(key, value);
    this.#size += part.size - before;
  }

  delete(key: string): boolean {
    const gone = this.#partOf(key).delete(key);
    if (gone) this.#size--;
    return gone;
  }

  clear(): void {
    this.#first = new Map();
    this.#overflow = undefined;
    this.#size = 0;
  }

  /** Returns all keys. Keys that are added during the iteration may be skipped. */
  keys(): IterableIterator<string> {
    const parts = this.#overflow;
    return parts === undefined ? this.#first.keys() : chain([this.#first, ...parts], "keys");
  }

  /** Returns all values. Values that are added during the iteration may be skipped. */
  values(): IterableIterator<V> {
    const parts = this.#overflow;
    return parts === undefined ? this.#first.values() : chain([this.#first, ...parts], "values");
  }

  /** Returns the inner map that holds `key`, or that would hold it if it were added. */
  #partOf(key: string): Map<string, V> {
    if (this.#overflow === undefined || this.#first.has(key)) return this.#first;
    return this.#overflow[sampleHash(key) % OVERFLOW_PARTS]!;
  }
}

function* chain<T>(
  maps: readonly Map<string, unknown>[],
  method: "keys" | "values",
): Generator<T, void, undefined> {
  for (const map of maps) yield* map[method]() as Iterable<T>;
}

/**
 * Returns a fast, non-negative hash of `text`. It reads the last 8 characters, where the names in
 * one folder usually differ, and samples about 8 more from the rest.
 */
function sampleHash(text: string): number {
  let hash = 0;
  const stride = (text.length >> 3) + 1;
  for (let i = text.length - 1; i >= 0; i -= i > text.length - 8 ? 1 : stride) {
    hash = Math.imul(hash, 31) + text.charCodeAt(i) | 0;
  }
  return hash >>> 0;
}

/** The maximum number of entries in a block of {@linkcode SortedNames}. A larger block is split. */
const MAX_BLOCK_ENTRIES = 512;

/**
 * A list of objects sorted by name in code-unit order. The list is stored in blocks, so an
 * insertion moves only a few hundred entries and the list is never re-sorted.
 */
export class SortedNames<T extends { readonly name: string }> {
  readonly #blocks: T[][] = [];
  /** The position after the latest insertion. Names are usually added in ascending order. */
  #hintBlock = 0;
  #hintIndex = 0;

  /** Inserts `entry`. The list must not already contain an entry with the same name. */
  add(entry: T): void {
    const { name } = entry;
    if (this.#blocks.length === 0) return void this.#blocks.push([entry]);
    if (!this.#belongsAtHint(name)) {
      this.#hintBlock = this.#blockOf(name);
      this.#hintIndex = lowerBound(this.#blocks[this.#hintBlock]!, name);
    }
    const block = this.#blocks[this.#hintBlock]!;
    const index = this.#hintIndex++;
    if (index === block.length) block.push(entry);
    else block.splice(index, 0, entry);
    if (block.length > MAX_BLOCK_ENTRIES) {
      this.#blocks.splice(this.#hintBlock + 1, 0, block.splice(MAX_BLOCK_ENTRIES / 2));
    }
  }

  /** Whether `name` belongs directly after the latest insertion, so that no search is needed. */
  #belongsAtHint(name: string): boolean {
    const block = this.#blocks[this.#hintBlock];
    const index = this.#hintIndex;
    if (block === undefined || index === 0 || index > block.length) return false;
    if (block[index - 1]!.name > name) return false;
    if (index < block.length) return name < block[index]!.name;
    const next = this.#hintBlock + 1;
    return next === this.#blocks.length || name < this.#blocks[next]![0]!.name;
  }

  delete(name: string): void {
    const at = this.#blockOf(name);
    const block = this.#blocks[at];
    const i = block === undefined ? -1 : lowerBound(block, name);
    if (block?.[i]?.name !== name) return;
    block.splice(i, 1);
    if (block.length === 0) this.#blocks.splice(at, 1);
  }

  /** Yields the entries in order, starting with the first whose name is not less than `name`. */
  *from(name: string): Generator<T, void, undefined> {
    for (let at = this.#blockOf(name); at < this.#blocks.length; at++) {
      const block = this.#blocks[at]!;
      for (let i = lowerBound(block, name); i < block.length; i++) yield block[i]!;
    }
  }

  /** Returns the index of the block in which `name` belongs, by binary search. */
  #blockOf(name: string): number {
    const after = bisect(this.#blocks.length, (index) => this.#blocks[index]![0]!.name <= name);
    return Math.max(0, after - 1);
  }
}

/** Returns the index of the first entry in `block` whose name is not less than `name`. */
function lowerBound(block: readonly { readonly name: string }[], name: string): number {
  return bisect(block.length, (index) => block[index]!.name < name);
}
