// The priority queue of the tasks that no thread of a pool holds.

import { EventHeap } from "../util/heap.ts";

interface Queued {
  readonly priority: number;
  /** The task's position in the order of submission. */
  readonly order: number;
  /** Whether the task has been cancelled or rejected. */
  readonly settled: boolean;
}

/** Queued tasks, ordered by descending priority and then by submission. */
export class TaskQueue<T extends Queued> {
  readonly #heap = new EventHeap<T>();
  /** Tasks that were taken back from a thread. They run before other tasks of the same priority. */
  #returned: T[] = [];
  #size = 0;

  /** The number of queued tasks, excluding cancelled tasks. */
  get size(): number {
    return this.#size;
  }

  /** The task that {@linkcode take} returns next. */
  get first(): T | undefined {
    while (this.#heap.peek()?.settled) this.#heap.pop();
    const [back] = this.#returned;
    const next = this.#heap.peek();
    return back !== undefined && !(next !== undefined && next.priority > back.priority)
      ? back
      : next;
  }

  add(task: T): void {
    this.#heap.push(-task.priority, task);
    this.#size++;
  }

  /** Queues a task that was taken back from a thread, ahead of other tasks of the same priority. */
  requeue(task: T): void {
    this.#returned.push(task);
    this.#returned.sort((a, b) => b.priority - a.priority || a.order - b.order);
    this.#size++;
  }

  take(): T | undefined {
    const task = this.first;
    if (task === undefined) return undefined;
    if (task === this.#returned[0]) this.#returned.shift();
    else this.#heap.pop();
    this.#size--;
    return task;
  }

  /** Removes a queued task that has been cancelled. Its heap entry is discarded lazily. */
  forget(task: T): void {
    this.#size--;
    this.#returned = this.#returned.filter((other) => other !== task);
    if (this.#heap.size <= 2 * this.#size + 1_000) return;
    // Compact the heap, so that cancelled tasks do not accumulate in memory.
    const left: T[] = [];
    for (let next = this.#heap.pop(); next !== undefined; next = this.#heap.pop()) {
      if (!next.settled) left.push(next);
    }
    for (const next of left) this.#heap.push(-next.priority, next);
  }
}
