// Reads all rows of a `sqliteStorage()`, so that they can be copied to another database.

import { statSync } from "node:fs";
import type { KeyedStorage } from "../../router/storage.ts";
import { InvalidOptionError, StoreError, toError } from "../../../actors/mod.ts";
import type { StateRow, StoredId, StoredMessage, StoredOutcome, StoredValue } from "../records.ts";
import { clockStart, threadClock } from "../../../actors/runtime/threads/clock.ts";
import { decodeColumns, IS_BINARY, selectText } from "./columns.ts";
import { Database } from "./database.ts";
import { findMissingParts } from "./schema.ts";
import { SqliteStorage } from "./sqlite_storage.ts";

const MAX_PAGE_ROWS = 1_000;
const MAX_PAGE_BYTES = 8 * 2 ** 20;

const COLUMNS = {
  state: `${selectText("value")}, alarm`,
  entries: `collection, id, ${selectText("value")}, ${IS_BINARY}`,
  outcomes: `id, ${selectText("outcome")}, expires`,
  messages: `id, status, due, attempts, error, ${selectText("body")}`,
};

interface Page<Table, Row> {
  readonly table: Table;
  readonly rows: (Row & { readonly name: string; readonly key: string })[];
}

/** Rows of one table. Names, keys, collections, errors and outcome IDs are escaped. */
export type StoredPage =
  | Page<"state", StateRow>
  | Page<"entries", { collection: string; id: StoredId; value: StoredValue }>
  | Page<"outcomes", StoredOutcome>
  | Page<"messages", StoredMessage>;

/**
 * Yields non-empty pages, with messages in order. Every name stays locked until the iteration ends.
 *
 * @throws StoreError if a process runs any of the keys, or the file has no tables of troupe
 */
export async function* readSqlitePages(storage: KeyedStorage): AsyncGenerator<StoredPage, void> {
  if (!(storage instanceof SqliteStorage)) {
    throw new InvalidOptionError("storage", typeof storage, "the result of sqliteStorage()");
  }
  const { source } = storage;
  if (typeof source === "string" && statSync(source, { throwIfNoEntry: false }) === undefined) {
    throw new StoreError("open", source, new Error("the file does not exist"), "database");
  }
  const database = await Database.open(source, threadClock(clockStart()), lockAllNames);
  try {
    yield* readTable(database, "state");
    if (findMissingParts(database.handle.connection).length > 0) return;
    for (const table of ["entries", "outcomes", "messages"] as const) {
      yield* readTable(database, table);
    }
  } finally {
    database.close();
  }
}

function* readTable({ handle }: Database, table: StoredPage["table"]): Generator<StoredPage> {
  const next = handle.prepare(`SELECT rowid AS _position, name, key, ${COLUMNS[table]}
    FROM troupe_${table} WHERE rowid > ? ORDER BY rowid LIMIT 1`);
  let rows: never[] = [];
  let bytes = 0;
  let position = -Infinity;
  while (true) {
    const raw = next.get(position) as Record<string, unknown> | undefined;
    if (!raw) break;
    position = Number(raw["_position"]);
    try {
      rows.push(decodeColumns(raw, (escaped) => escaped));
    } catch (error) {
      throw new StoreError("load", `${raw["name"]}/${raw["key"]}`, toError(error), "state");
    }
    bytes += ((raw["value"] ?? raw["outcome"] ?? raw["body"]) as Uint8Array).byteLength;
    if (rows.length < MAX_PAGE_ROWS && bytes < MAX_PAGE_BYTES) continue;
    yield { table, rows };
    rows = [];
    bytes = 0;
  }
  if (rows.length > 0) yield { table, rows };
}

async function lockAllNames(database: Database): Promise<Database> {
  const missing = await database.run(() => findMissingParts(database.handle.connection));
  if (missing.includes("troupe_format")) throw new Error("no keyed() child has used it");
  const names = database.handle.prepare("SELECT name FROM troupe_names").all();
  for (const { name } of names as { name: string }[]) await database.lock(name);
  return database;
}
