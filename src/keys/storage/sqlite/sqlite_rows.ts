// Reads the records of one `keyed()` child from SQLite, synchronously. Every read is a range of an
// index.

import {
  type EntryRange,
  MAX_READ_BYTES,
  type StateRow,
  type StoredEntry,
  type StoredMessage,
  type StoredOutcome,
  type StoredValue,
  type Suspicion,
} from "../records.ts";
import {
  escapeKey,
  type KeyAlarm,
  type KeyContents,
  type MessageHead,
  THINNING_FACTOR,
} from "../table.ts";
import { countChanges, STATUSES } from "./apply_commits.ts";
import { decodeColumns, IS_BINARY, selectText } from "./columns.ts";
import type { SqlValue } from "./driver.ts";
import type { Handle } from "./handle.ts";

/** A larger value is read on its own, so that a read can end at its size limit. */
const MAX_INLINE_BYTES = 1_024;
const MAX_BODIES_BYTES = 256 * 2 ** 10;

const OF_KEY = "WHERE name = ? AND key = ?";
const HEAD = `id, ${selectText("key")}, status, due, attempts, error`;
// Without the plus sign, SQLite would compile the statement again for each use.
const LIMIT = "LIMIT +?";
const DELAYED = `SELECT ${HEAD} FROM troupe_messages INDEXED BY troupe_delayed
  WHERE name = ? AND status = 'delayed'
  AND (id % ${THINNING_FACTOR} = 0 OR key NOT IN (SELECT value FROM json_each(?)))`;
const FAILED = "FROM troupe_messages INDEXED BY troupe_failed WHERE name = ? AND status = 'failed'";
const NEXT_KEY = selectNextKey([
  ...["state", "entries", "outcomes"].map((table) => `troupe_${table} WHERE`),
  ...STATUSES.map((status) => `troupe_messages WHERE status = '${status}' AND`),
]);
const NEXT_FAILED_KEY = selectNextKey([
  "troupe_messages INDEXED BY troupe_queues WHERE status = 'failed' AND",
]);
const OVERDUE_NAMES = `WITH RECURSIVE names (n) AS (SELECT min(name) FROM troupe_messages
    UNION ALL SELECT (SELECT min(name) FROM troupe_messages WHERE name > n) FROM names WHERE n NOT NULL)
  SELECT n AS name FROM names
  WHERE (SELECT due FROM troupe_messages WHERE name = n AND status = 'queued' ORDER BY key, id LIMIT 1) < ?
    OR EXISTS (SELECT 1 FROM troupe_messages INDEXED BY troupe_delayed
      WHERE name = n AND status = 'delayed' AND due < ?)`;

function selectNextKey(sources: readonly string[]): string {
  const candidates = sources.map((source) =>
    `SELECT (SELECT min(key) FROM ${source} name = n AND key >= k) AS key FROM p`
  );
  return `WITH p (n, k) AS (SELECT ?, max(?, ?)) SELECT CAST(min(key) AS BLOB) AS key
  FROM (${candidates.join(" UNION ALL ")})`;
}

export class SqliteRows {
  readonly #handle: Pick<Handle, "prepare">;
  readonly #name: string;

  /** @param name the escaped name of the child */
  constructor(handle: Pick<Handle, "prepare">, name: string) {
    this.#handle = handle;
    this.#name = name;
  }

  /** @param commit runs the deletion in a transaction */
  removeOutcomes(
    time: number,
    limit: number,
    commit = (work: () => number): number => work(),
  ): number {
    const expired = `SELECT rowid FROM troupe_outcomes WHERE name = ? AND expires < ? ${LIMIT}`;
    const sql = `DELETE FROM troupe_outcomes WHERE rowid IN (${expired})`;
    return this.#get(expired, time, 1) === undefined ? 0 : commit(() => {
      this.#handle.prepare(sql).run(this.#name, time, limit);
      return countChanges(this.#handle);
    });
  }

  load(key: string): StateRow | undefined {
    const sql = `SELECT ${selectText("value")}, alarm FROM troupe_state ${OF_KEY}`;
    return this.#get(sql, escapeKey(key));
  }

  readOutcome(key: string, id: string): StoredOutcome | undefined {
    const sql = `SELECT ${
      selectText("outcome")
    }, expires FROM troupe_outcomes ${OF_KEY} AND id = ?`;
    const found = this.#get<StoredOutcome>(sql, escapeKey(key), escapeKey(id));
    return found && { ...found, id };
  }

  readOutcomeIds(key: string, limit: number): string[] {
    const sql = `SELECT id FROM troupe_outcomes ${OF_KEY} ${LIMIT}`;
    return this.#all<{ id: string }>(sql, escapeKey(key), limit).map(({ id }) => id);
  }

  readEntries(key: string, range: EntryRange): StoredEntry[] {
    const source = `${IS_BINARY} FROM troupe_entries ${OF_KEY} AND collection = ?`;
    const address = [escapeKey(key), escapeKey(range.collection)];
    const sql = `SELECT id, ${selectSmall("value")}, ${source} AND id >= ? AND id < ?
      ORDER BY id ${range.reverse ? "DESC" : ""} ${LIMIT}`;
    type Row = { id: string; value: StoredValue };
    const rows = this.#all<Row>(sql, ...address, range.from, range.to, range.limit);
    return this.#complete(rows, "value", source, address, MAX_READ_BYTES)
      .map(({ id, value }) => [id, value]);
  }

  readMessages(key: string, status: string, from: number, limit: number): StoredMessage[] {
    const source =
      `${HEAD} FROM troupe_messages INDEXED BY troupe_queues ${OF_KEY} AND status = +?`;
    const address = [escapeKey(key), status];
    const sql = `SELECT ${selectSmall("body")}, ${source} AND id >= ? ORDER BY id ${LIMIT}`;
    const rows = this.#all<StoredMessage>(sql, ...address, from, limit);
    return this.#complete(rows, "body", source, address, MAX_BODIES_BYTES);
  }

  listAlarms({ alarm, key }: KeyAlarm, limit: number): KeyAlarm[] {
    const sql = `SELECT ${selectText("key")}, alarm FROM troupe_state t WHERE name = ?
      AND alarm IS NOT NULL AND (alarm, key) >= (?, ?) ORDER BY alarm, t.key ${LIMIT}`;
    return this.#all(sql, alarm, escapeKey(key), limit);
  }

  listQueues(after: string | undefined, limit: number): MessageHead[] {
    const sql = `SELECT ${HEAD} FROM troupe_messages t
      WHERE name = ? AND status = 'queued' AND key >= ? ORDER BY t.key, id LIMIT 1`;
    return walkKeys(after, limit, (from) => this.#get<MessageHead>(sql, from));
  }

  listDelayed(
    { due, id }: Pick<MessageHead, "due" | "id">,
    limit: number,
    thinned: readonly string[] = [],
  ): MessageHead[] {
    const keys = JSON.stringify(thinned.map(escapeKey));
    // SQLite would not search by ID in `(due, id) >= (?, ?)`.
    const sql = `${DELAYED} AND due = ? AND id >= ? UNION ALL ${DELAYED} AND due > ?
      ORDER BY due, id ${LIMIT}`;
    return this.#all(sql, keys, due, id, this.#name, keys, due, limit);
  }

  listOverdueNames(time: number): string[] {
    return this.#handle.prepare(OVERDUE_NAMES).all(time, time)
      .map((raw) => decodeColumns<{ name: string }>(raw).name);
  }

  listFailed(limit: number): { count: number; latest: MessageHead[] } {
    return {
      ...this.#get<{ count: number }>(`SELECT count(*) AS count ${FAILED}`)!,
      latest: this.#all(`SELECT ${HEAD} ${FAILED} ORDER BY id DESC ${LIMIT}`, limit),
    };
  }

  listSuspicions(): (Suspicion & { key: string })[] {
    const sql = `SELECT ${selectText("key")}, attempts, retry_at AS retryAt
      FROM troupe_suspicions WHERE name = ?`;
    return this.#all(sql);
  }

  listKeys(
    prefix: string,
    after: string | undefined,
    limit: number,
    onlyFailed = false,
  ): string[] {
    const sql = onlyFailed ? NEXT_FAILED_KEY : NEXT_KEY;
    return walkKeys(after, limit, (from) => {
      const { key } = this.#get<{ key: string | null }>(sql, escapeKey(prefix), from)!;
      return key?.startsWith(prefix) ? { key } : undefined;
    }).map(({ key }) => key);
  }

  describe(key: string): KeyContents {
    const row = this.load(key);
    const entries = `SELECT collection AS name, count(*) AS entries FROM troupe_entries ${OF_KEY}
      GROUP BY collection`;
    const messages = `SELECT count(*) AS n FROM troupe_messages ${OF_KEY} AND status = +?`;
    const count = (status: string): number =>
      this.#get<{ n: number }>(messages, escapeKey(key), status)!.n;
    return {
      row,
      collections: this.#all<KeyContents["collections"][0]>(entries, escapeKey(key)),
      messages: { queued: count("queued"), delayed: count("delayed"), failed: count("failed") },
    };
  }

  /** Reads the large values of `rows`, up to the row that takes their size above `room`. */
  #complete<Column extends string, Row extends Record<Column, StoredValue> & { id: SqlValue }>(
    rows: Row[],
    column: Column,
    source: string,
    address: string[],
    room: number,
  ): Row[] {
    const sql = `SELECT ${selectText(column)}, ${source} AND id = ?`;
    return rows.filter((row) => {
      if (room < 0) return false;
      row[column] ??= this.#get<Row>(sql, ...address, row.id)![column];
      room -= row[column].length;
      return true;
    });
  }

  #get<T>(sql: string, ...values: SqlValue[]): T | undefined {
    const raw = this.#handle.prepare(sql).get(this.#name, ...values);
    return raw ? decodeColumns(raw) : undefined;
  }

  #all<T>(sql: string, ...values: SqlValue[]): T[] {
    const finite = values.map((value) => value === Infinity ? Number.MAX_SAFE_INTEGER : value);
    return this.#handle.prepare(sql).all(this.#name, ...finite).map((raw) => decodeColumns(raw));
  }
}

function selectSmall(column: string): string {
  return `CASE WHEN size <= ${MAX_INLINE_BYTES} THEN CAST(${column} AS BLOB) END AS ${column}`;
}

/** Returns one row for each key. `seek` finds the first row at or after an escaped key. */
function walkKeys<T extends { key: string }>(
  after: string | undefined,
  limit: number,
  seek: (from: string) => T | undefined,
): T[] {
  const rows: T[] = [];
  while (rows.length < limit) {
    const row = seek(after === undefined ? "" : `${escapeKey(after)}\x01`);
    if (row === undefined || row.key === after) break;
    rows.push(row);
    after = row.key;
  }
  return rows;
}
