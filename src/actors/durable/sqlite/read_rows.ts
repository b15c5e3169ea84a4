// Reads all rows of a `sqliteStorage()`, so that they can be copied to another database.

import { statSync } from "node:fs";
import type { KeyedStorage } from "../../keyed/storage.ts";
import { InvalidOptionError, StoreError, toError } from "../../mod.ts";
import type { StateRow } from "../records.ts";
import { clockStart, threadClock } from "../../runtime/threads/clock.ts";
import { Database } from "./database.ts";
import { SqliteStorage } from "./sqlite_storage.ts";
import { decodeRow, type RawRow } from "./sqlite_table.ts";

const MAX_PAGE_ROWS = 1_000;
const MAX_PAGE_BYTES = 8 * 2 ** 20;

const NEXT_ROW = `SELECT name, key, CAST(value AS BLOB) AS value, alarm FROM troupe_state
  WHERE (name, key) > (?, ?) ORDER BY name, key LIMIT 1`;

/** A row of `troupe_state`, whose name and key are escaped. */
export interface StoredRow extends StateRow {
  readonly name: string;
  readonly key: string;
}

/**
 * Yields the rows in non-empty pages. Every name stays locked until the iteration ends.
 *
 * @throws StoreError if a process runs any of the keys, or the file has no tables of troupe
 */
export async function* readSqliteRows(storage: KeyedStorage): AsyncGenerator<StoredRow[], void> {
  if (!(storage instanceof SqliteStorage)) {
    throw new InvalidOptionError("storage", typeof storage, "the result of sqliteStorage()");
  }
  const { source } = storage;
  if (typeof source === "string" && statSync(source, { throwIfNoEntry: false }) === undefined) {
    throw new StoreError("open", source, new Error("the file does not exist"), "database");
  }
  const database = await Database.open(source, threadClock(clockStart()), lockAllNames);
  try {
    const next = database.connection.prepare(NEXT_ROW);
    let [page, bytes, name, key] = [[] as StoredRow[], 0, "", ""];
    for (let raw; (raw = next.get(name, key) as RawRow & { name: string; key: string });) {
      ({ name, key } = raw);
      try {
        page.push({ name, key, ...decodeRow(raw) });
      } catch (error) {
        throw new StoreError("load", `${name}/${key}`, toError(error), "state");
      }
      bytes += raw.value.byteLength;
      if (page.length < MAX_PAGE_ROWS && bytes < MAX_PAGE_BYTES) continue;
      yield page;
      [page, bytes] = [[], 0];
    }
    if (page.length > 0) yield page;
  } finally {
    database.close();
  }
}

async function lockAllNames(database: Database): Promise<Database> {
  if (!database.checkFormat()) throw new Error("no keyed() child has used it");
  const names = database.connection.prepare("SELECT name FROM troupe_names").all();
  for (const { name } of names as { name: string }[]) await database.lock(name);
  return database;
}
