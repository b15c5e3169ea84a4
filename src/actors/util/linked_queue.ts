// A doubly linked queue for mailboxes and for messages that are waiting for credits.

/** An entry in a {@linkcode LinkedQueue}. It serves as a handle for removing the item. */
export interface QueueEntry<T> {
  readonly item: T;
  previous: QueueEntry<T> | undefined;
  next: QueueEntry<T> | undefined;
}

/** A first-in, first-out queue that can remove any entry in constant time. */
export class LinkedQueue<T> {
  #first: QueueEntry<T> | undefined;
  #last: QueueEntry<T> | undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** The oldest entry, or undefined if the queue is empty. */
  get first(): QueueEntry<T> | undefined {
    return this.#first;
  }

  /** The newest entry, or undefined if the queue is empty. */
  get last(): QueueEntry<T> | undefined {
    return this.#last;
  }

  push(item: T): QueueEntry<T> {
    return this.link({ item, previous: undefined, next: undefined });
  }

  /** Appends an entry that is in no queue, such as an item that serves as its own entry. */
  link(entry: QueueEntry<T>): QueueEntry<T> {
    entry.previous = this.#last;
    if (this.#last === undefined) this.#first = entry;
    else this.#last.next = entry;
    this.#last = entry;
    this.#size++;
    return entry;
  }

  unshift(item: T): QueueEntry<T> {
    return this.insertBefore(this.#first, item);
  }

  /** Inserts `item` before `next`, or else at the end, and returns its entry. */
  insertBefore(next: QueueEntry<T> | undefined, item: T): QueueEntry<T> {
    if (next === undefined) return this.push(item);
    const { previous } = next;
    const entry = { item, previous, next };
    next.previous = entry;
    this.#size++;
    if (previous === undefined) this.#first = entry;
    else previous.next = entry;
    return entry;
  }

  shift(): T | undefined {
    const first = this.#first;
    if (first === undefined) return undefined;
    this.remove(first);
    return first.item;
  }

  /** `entry` must be in this queue. */
  remove(entry: QueueEntry<T>): void {
    const { previous, next } = entry;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    // Clear the link, so that a retained entry does not keep all later entries in memory.
    entry.next = undefined;
    this.#size--;
  }

  /** Iterates over the entries, oldest first. */
  *[Symbol.iterator](): Iterator<QueueEntry<T>> {
    for (let entry = this.#first; entry !== undefined; entry = entry.next) yield entry;
  }
}
