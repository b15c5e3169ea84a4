// The type of `ctx.store()`.

/**
 * A JSON value that survives actor crashes, process restarts and power failures. Create a store
 * with `ctx.store()`.
 */
export interface Store<T> {
  /**
   * The most recently saved value, or the initial value if nothing has been saved. The value is
   * deeply frozen: to change it, pass a new value to `set()`.
   */
  readonly value: T;
  /**
   * Saves `value` atomically. The promise resolves after the data has been flushed to disk. Until
   * then, the `value` property keeps the previous value. Overlapping calls are saved in call order.
   * A stopping actor finishes its pending writes before it exits. In a durable key, the write
   * waits until earlier transactions are saved, and fails if they cannot be saved.
   *
   * In an interleaving method, `set(store.value + 1)` can overwrite a concurrent update, because
   * `store.value` does not include pending writes. Update a store from ordinary methods instead.
   *
   * @throws InvalidOptionError if JSON cannot represent `value` exactly. Nothing is written.
   * @throws TransactionError in a durable key, if the current transaction has an unsaved change.
   * Nothing is written.
   * @throws StoreError if the write fails. The actor then crashes, even if it catches the error,
   * because the file may contain either the old or the new value. The write also fails if another
   * running actor has written to the file, or if the file has changed since this actor last read or wrote it.
   */
  set(value: T): Promise<void>;
  /**
   * Removes the file, if it exists, and resets `value` to the initial value. The removal is ordered
   * and durable like a write. A later `set()` creates the file again.
   *
   * @throws StoreError or TransactionError in the same cases as `set()`
   */
  delete(): Promise<void>;
}
