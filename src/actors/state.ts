// The type of `ctx.state()`.

import type { Store } from "./store.ts";

/**
 * The durable value and alarm of one key of a `keyed()` child. Open it with `ctx.state()`.
 *
 * Assignments are saved together when the method returns, and the caller gets its reply after that.
 * If the method throws, nothing changes. Code outside a transaction reads the saved data, and its
 * assignments throw a `TransactionError`. Invalid values throw an `InvalidOptionError`.
 */
export interface State<T> extends Store<T> {
  /** JSON of at most 4 MiB. The value is deeply frozen, so assign a new value to change it. */
  value: T;
  /**
   * The time of the alarm on `ctx.clock.wall()`, rounded up to a millisecond, or null. The alarm
   * stays set while its handler runs, and `init` cannot postpone an alarm that is due. A time that is
   * decades ago, other than 0 or 1, throws an `InvalidOptionError`.
   */
  alarm: number | null;
  /** Removes the value, the alarm and all entries, as part of the transaction. */
  clear(): void;
  /**
   * Saves `value` and the alarm at once, even if the method fails later, with the guarantees of
   * {@linkcode Store.set}. A transaction waits for the save before it ends.
   *
   * @param options `alarm` is the new alarm. Default: the alarm is kept.
   * @throws InvalidOptionError if `alarm` or `value` is invalid. Nothing is written.
   * @throws TransactionError after another change in the same transaction, in a sent or idempotent
   * call, outside the transactions of an actor that has used assignment, and if it could overwrite
   * another `set()` or `delete()` that is unsaved
   * @throws StoreError if the write fails. The actor then crashes, even if it catches the error.
   */
  set(value: T, options?: { readonly alarm?: number | null | undefined }): Promise<void>;
  /** Like `clear()`, but saves at once. Fails like `set()`. */
  delete(): Promise<void>;
}
