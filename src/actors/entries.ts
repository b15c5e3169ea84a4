// The type of `ctx.entries()`.

/**
 * An ordered collection that belongs to a durable key. Open it with `ctx.entries()`.
 *
 * An ID is a safe integer, or a string of up to 1,024 bytes in UTF-8. Numbers sort before strings,
 * which sort by code point. A value is JSON or a `Uint8Array`, of up to 4 MiB. Other IDs and values
 * cause an `InvalidOptionError`, and a change outside a transaction throws a `TransactionError`.
 */
export interface Entries<T, Id extends string | number = string | number> {
  /** Reads an entry's value, or undefined if there is no such entry. JSON is deeply frozen. */
  get(id: Id): Promise<T | undefined>;
  /** Adds or replaces an entry, with a copy of `value`. */
  set(id: Id, value: T): void;
  /** Removes an entry, if it exists. */
  delete(id: Id): void;
  /** Removes all entries of this collection. */
  clear(): void;
  /**
   * Reads entries in the order of their IDs.
   *
   * @throws InvalidOptionError if the result would exceed 100,000 entries or 16 MiB
   */
  list(options?: {
    /** Selects the string IDs that begin with this prefix. */
    readonly prefix?: string | undefined;
    /** Selects the IDs above this ID, also with `reverse`. */
    readonly after?: Id | undefined;
    /** Selects the IDs below this ID, also with `reverse`. */
    readonly before?: Id | undefined;
    /** Whether to begin with the highest ID. Default: false. */
    readonly reverse?: boolean | undefined;
    /** The maximum number of entries. Default: all. */
    readonly limit?: number | undefined;
  }): Promise<[id: Id, value: T][]>;
}
