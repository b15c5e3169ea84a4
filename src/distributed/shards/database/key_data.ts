// The operations of a database on the data of keys.

import type { StateRow } from "../../../actors/durable/records.ts";
import type { KeyAlarm } from "../../../actors/durable/table.ts";

export interface RowAddress {
  readonly name: string;
  readonly key: string;
}

/** Replaces a row, or deletes it if `row` is undefined. */
export interface Write extends RowAddress {
  readonly shard: number;
  readonly row: StateRow | undefined;
}

export interface KeyData {
  /** Returns the rows of the first addresses. If the values are large, it leaves out the rest. */
  load(addresses: readonly RowAddress[]): Promise<(StateRow | undefined)[]>;
  /**
   * Applies all writes, which have different keys. Returns false and applies none unless the member
   * `id` owns their shards and has not passed `generation`. This check is the fence.
   */
  save(id: string, generation: number, writes: readonly Write[]): Promise<boolean>;
  /** Resolves when no save of an earlier generation can take effect anymore. */
  advance(id: string, generation: number): Promise<void>;
  listAlarms(
    name: string,
    shards: readonly number[],
    from: KeyAlarm,
    limit: number,
  ): Promise<KeyAlarm[]>;
}
