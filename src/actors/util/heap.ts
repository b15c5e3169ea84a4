// The priority queue that orders simulated events and a pool's tasks.

const INITIAL_CAPACITY = 64;

/**
 * A stable min-heap ordered by time: items with equal times are popped in insertion order. A run
 * pushes millions of items, so the heap moves only three numbers per entry, in typed arrays, and
 * leaves the items in place.
 *
 * @example
 * ```ts
 * const heap = new EventHeap<string>();
 * heap.push(20, "later");
 * heap.push(10, "sooner");
 * heap.pop(); // "sooner"; heap.at is 10
 * ```
 */
export class EventHeap<T> {
  #size = 0;
  /** Parallel arrays in heap order: due time, sequence number and index in `#items`. */
  #at = new Float64Array(INITIAL_CAPACITY);
  #seq = new Float64Array(INITIAL_CAPACITY);
  #itemIndex = new Int32Array(INITIAL_CAPACITY);
  readonly #items: (T | undefined)[] = [];
  /** The unused indexes of `#items`. */
  readonly #free: number[] = [];
  #pushed = 0;
  #popped = 0;

  get size(): number {
    return this.#size;
  }

  /** The due time of the earliest entry, or `Infinity` if the heap is empty. */
  get next(): number {
    return this.#size === 0 ? Infinity : this.#at[0]!;
  }

  /** The due time of the most recently popped entry. */
  get at(): number {
    return this.#popped;
  }

  peek(): T | undefined {
    return this.#size === 0 ? undefined : this.#items[this.#itemIndex[0]!];
  }

  some(is: (item: T) => boolean): boolean {
    return this.#items.some((item) => item !== undefined && is(item));
  }

  push(at: number, item: T): void {
    if (this.#size === this.#at.length) this.#grow();
    const itemIndex = this.#free.length > 0 ? this.#free.pop()! : this.#items.length;
    this.#items[itemIndex] = item;
    this.#siftUp(this.#size++, at, this.#pushed++, itemIndex);
  }

  pop(): T | undefined {
    if (this.#size === 0) return undefined;
    this.#popped = this.#at[0]!;
    const itemIndex = this.#itemIndex[0]!;
    const item = this.#items[itemIndex];
    this.#items[itemIndex] = undefined;
    this.#free.push(itemIndex);
    const last = --this.#size;
    if (last > 0) this.#siftDown(last, this.#at[last]!, this.#seq[last]!, this.#itemIndex[last]!);
    return item;
  }

  #siftUp(end: number, at: number, seq: number, itemIndex: number): void {
    const times = this.#at;
    let i = end;
    while (i > 0) {
      const parent = (i - 1) >> 1;
      // Stop at an equal time, so that a newer entry never overtakes an older entry.
      if (times[parent]! <= at) break;
      this.#move(parent, i);
      i = parent;
    }
    this.#put(i, at, seq, itemIndex);
  }

  #siftDown(size: number, at: number, seq: number, itemIndex: number): void {
    const times = this.#at;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= size) break;
      if (child + 1 < size && this.#before(child + 1, child)) child++;
      const due = times[child]!;
      if (due > at || (due === at && this.#seq[child]! > seq)) break;
      this.#move(child, i);
      i = child;
    }
    this.#put(i, at, seq, itemIndex);
  }

  #before(a: number, b: number): boolean {
    const first = this.#at[a]!;
    const second = this.#at[b]!;
    return first < second || (first === second && this.#seq[a]! < this.#seq[b]!);
  }

  #move(from: number, to: number): void {
    this.#put(to, this.#at[from]!, this.#seq[from]!, this.#itemIndex[from]!);
  }

  #put(i: number, at: number, seq: number, itemIndex: number): void {
    this.#at[i] = at;
    this.#seq[i] = seq;
    this.#itemIndex[i] = itemIndex;
  }

  #grow(): void {
    const room = 2 * this.#size;
    this.#at = copyInto(this.#at, new Float64Array(room));
    this.#seq = copyInto(this.#seq, new Float64Array(room));
    this.#itemIndex = copyInto(this.#itemIndex, new Int32Array(room));
  }
}

function copyInto<A extends Float64Array | Int32Array>(old: A, larger: A): A {
  larger.set(old);
  return larger;
}
