// The interface to the stored rows of one `keyed()` child, and the form of keys in a database.

import type { ActorId } from "../ids.ts";
import type { StateRow } from "./protocol.ts";

/** A key's alarm, and a position in the order of alarms. */
export interface KeyAlarm {
  readonly alarm: number;
  readonly key: string;
}

/**
 * The rows of one `keyed()` child. Keys are not escaped. Every call must settle, and a key has at
 * most one save in progress. A `NoProcError` means that this process no longer owns the key.
 * `epoch` is the epoch of the calling actor's lease, if it has one.
 */
export interface StateTable {
  load(key: string, epoch?: number): Promise<StateRow | undefined>;
  /** Replaces the row, or deletes it if `row` is undefined. Resolves when the change is durable. */
  save(key: string, row: StateRow | undefined, epoch?: number, writer?: ActorId): Promise<void>;
  /**
   * Returns the first `limit` alarms at or after `from`, whether they are due or not. They are
   * ordered by time, and then by any fixed order of keys that begins with the empty string.
   */
  listAlarms(from: KeyAlarm, limit: number): Promise<readonly KeyAlarm[]>;
}

/**
 * Returns the stored form of a key or name. A backslash, a NUL or a lone surrogate becomes a
 * `\uXXXX` sequence, because databases reject or merge the last two.
 */
export function escapeKey(key: string): string {
  return key.replace(
    /[\\\0\p{Cs}]/gu,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Reverses {@linkcode escapeKey}. */
export function unescapeKey(stored: string): string {
  return stored.replace(/\\u([\da-f]{4})/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)));
}
