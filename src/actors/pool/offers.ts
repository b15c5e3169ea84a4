// The memory that a pool shares with one of its threads: which tasks may start, and small results.

import { isPlain } from "../runtime/threads/packing.ts";

/** Maximum length of a saved result as JSON, in UTF-16 code units. */
const MAX_RESULT_LENGTH = 512;

/** Includes nested values. Checking a larger result would cost as much as sending it. */
const MAX_RESULT_VALUES = 32;

/**
 * The bytes of shared memory per task: three 32-bit integers (the task's ID, and the ID and length
 * of its result) and the result as UTF-16.
 */
const SLOT_BYTES = 3 * 4 + 2 * MAX_RESULT_LENGTH;

/**
 * Shared memory with one slot for each task that was sent to a thread. The thread claims a task
 * when it starts the task, and the pool claims a task to cancel it or to run it elsewhere. The
 * first claim wins, even if the thread is busy or dead.
 *
 * The thread can also save a small result in the task's slot. The pool reads the saved result if
 * the next task blocks or crashes the thread before the reply is posted.
 */
export class Offers {
  readonly memory: SharedArrayBuffer;
  readonly #offered: Int32Array;
  readonly #resultIds: Int32Array;
  readonly #resultLengths: Int32Array;
  readonly #results: Uint16Array;
  /** Used by the pool: the slots without a task. */
  readonly #free: number[];
  /** Used by the thread: the slot of the task that it started last. */
  #current = 0;
  #currentId = 0;

  /** @param from the number of slots to allocate (in the pool), or that memory (in a thread) */
  constructor(from: number | SharedArrayBuffer) {
    const memory = typeof from === "number" ? new SharedArrayBuffer(from * SLOT_BYTES) : from;
    const slots = memory.byteLength / SLOT_BYTES;
    this.memory = memory;
    this.#offered = new Int32Array(memory, 0, slots);
    this.#resultIds = new Int32Array(memory, 4 * slots, slots);
    this.#resultLengths = new Int32Array(memory, 8 * slots, slots);
    this.#results = new Uint16Array(memory, 12 * slots);
    this.#free = Array.from({ length: slots }, (_, i) => slots - 1 - i);
  }

  // ------------------------------------------------------------ the pool's side

  /** Offers a task to the thread, and returns its slot. The caller must ensure that one is free. */
  add(requestId: number): number {
    const slot = this.#free.pop() as number;
    Atomics.store(this.#offered, slot, idOf(requestId));
    return slot;
  }

  /** Claims the task in `slot` for the pool. Returns false if it has been claimed already. */
  withdraw(slot: number): boolean {
    return Atomics.exchange(this.#offered, slot, 0) !== 0;
  }

  release(slot: number): void {
    this.withdraw(slot);
    this.#free.push(slot);
  }

  /** Returns `undefined` if the thread has saved no result for this request. */
  savedResult(slot: number, requestId: number): { readonly value: unknown } | undefined {
    if (Atomics.load(this.#resultIds, slot) !== idOf(requestId)) return undefined;
    const start = slot * MAX_RESULT_LENGTH;
    const units = this.#results.subarray(start, start + (this.#resultLengths[slot] as number));
    return { value: units.length === 0 ? undefined : JSON.parse(String.fromCharCode(...units)) };
  }

  // ------------------------------------------------------------ the thread's side

  /** Returns false if the pool has already cancelled the task or moved it to another thread. */
  start(requestId: number): boolean {
    const id = idOf(requestId);
    const slot = this.#offered.indexOf(id);
    if (slot < 0 || Atomics.compareExchange(this.#offered, slot, id, 0) !== id) return false;
    this.#current = slot;
    this.#currentId = id;
    return true;
  }

  /**
   * Saves the result of the most recently started task in shared memory, where the pool can read
   * it. Returns `false` if the request ID belongs to another task, if `value` is too large, or if a
   * JSON round trip would change `value`.
   */
  saveResult(requestId: number, value: unknown): boolean {
    const text = idOf(requestId) === this.#currentId ? smallJson(value) : undefined;
    if (text === undefined || text.length > MAX_RESULT_LENGTH) return false;
    const slot = this.#current;
    const start = slot * MAX_RESULT_LENGTH;
    for (let i = 0; i < text.length; i++) this.#results[start + i] = text.charCodeAt(i);
    this.#resultLengths[slot] = text.length;
    Atomics.store(this.#resultIds, slot, this.#currentId);
    return true;
  }
}

/** Maps a request ID to a positive 32-bit integer, which fits into shared memory. */
function idOf(requestId: number): number {
  return requestId % 0x7fffffff + 1;
}

/** Returns `value` as JSON if it is small and JSON preserves it. `undefined` becomes "". */
function smallJson(value: unknown): string | undefined {
  if (value === undefined) return "";
  return isSmall(value, []) ? JSON.stringify(value) : undefined;
}

/**
 * Returns whether `value` is small enough to save and survives a JSON round trip.
 *
 * @param seen the values visited so far. JSON would duplicate an object that occurs twice.
 */
function isSmall(value: unknown, seen: unknown[]): boolean {
  if (seen.length === MAX_RESULT_VALUES) return false;
  if (typeof value !== "object" || value === null) {
    seen.push(value);
    return isPlain(value) && (typeof value !== "string" || value.length <= MAX_RESULT_LENGTH);
  }
  if (seen.includes(value)) return false;
  seen.push(value);
  if (Array.isArray(value)) {
    if (value.length > MAX_RESULT_VALUES || Object.keys(value).length !== value.length) {
      return false;
    }
    for (const item of value) if (!isSmall(item, seen)) return false;
    return true;
  }
  return Object.getPrototypeOf(value) === Object.prototype &&
    Object.values(value).every((part) => isSmall(part, seen));
}
