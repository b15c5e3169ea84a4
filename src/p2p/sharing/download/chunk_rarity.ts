// Keeps the rarity of a file's chunks in step with the holders' chunk lists.

/** Counts how many holders lack each chunk, for rarest-first scheduling. */
export class ChunkRarity {
  #lacking: Uint16Array | undefined;
  /** The sum of the counts of all chunks. */
  #sum = 0;

  /** The number of holders that lack each chunk, or undefined if no holder lacks any chunk. */
  get lacking(): Uint16Array | undefined {
    return this.#sum === 0 ? undefined : this.#lacking;
  }

  /** Starts tracking a file with `count` chunks. At first, no holder lacks any chunk. */
  begin(count: number): void {
    this.#lacking = new Uint16Array(count);
  }

  /** `lacks` is a holder's set of missing chunks. Returns whether the holder has gained a chunk. */
  replace(lacks: Set<number>, currentlyLacks: Iterable<number>): boolean {
    const before = new Set(lacks);
    this.forget(lacks);
    for (const index of currentlyLacks) this.add(lacks, index);
    for (const index of before) if (!lacks.has(index)) return true;
    return false;
  }

  /** `lacks` is a holder's set of missing chunks. */
  add(lacks: Set<number>, index: number): void {
    if (lacks.has(index)) return;
    lacks.add(index);
    this.#count(index, 1);
  }

  /** `lacks` is a holder's set of missing chunks. */
  remove(lacks: Set<number>, index: number): void {
    if (lacks.delete(index)) this.#count(index, -1);
  }

  /** Subtracts a holder's missing chunks from the counts, and clears `lacks`. */
  forget(lacks: Set<number>): void {
    for (const index of lacks) this.#count(index, -1);
    lacks.clear();
  }

  /** Adds `by` to the number of holders that lack chunk `index`. */
  #count(index: number, by: number): void {
    if (this.#lacking === undefined) return;
    this.#lacking[index]! += by;
    this.#sum += by;
  }
}
