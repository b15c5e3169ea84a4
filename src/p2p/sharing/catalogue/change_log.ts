// An ordered log of the file names whose entries in the tracker's index have changed.

/** A client that has fallen further behind must fetch the whole file list again. */
const KEPT_ENTRIES = 100_000;

/** A bounded log of names. The position of an entry never changes. */
export class ChangeLog {
  #names: string[] = [];
  #start = 0;

  /** The position of the next entry. */
  get end(): number {
    return this.#start + this.#names.length;
  }

  /** Returns whether the log still has every entry from `position` on. */
  has(position: number): boolean {
    return position >= this.#start && position <= this.end;
  }

  at(position: number): string {
    return this.#names[position - this.#start]!;
  }

  /** Discards the older half of the log when the log is full. */
  add(name: string): void {
    if (this.#names.push(name) < 2 * KEPT_ENTRIES) return;
    this.#names = this.#names.slice(KEPT_ENTRIES);
    this.#start += KEPT_ENTRIES;
  }
}
