// The tables of durable keys. Names, keys, collections, errors and outcome IDs are escaped.

import type { SqliteConnection } from "./driver.ts";
import { attempt } from "../../../actors/util/attempt.ts";

const VERSION = 1;

/**
 * The parts of the format, by the table that holds their version. Earlier releases reject any other
 * `troupe_format`, and ignore the additions, none of which may depend on a row of `troupe_state`.
 */
const PARTS = {
  troupe_format: `
CREATE TABLE main.troupe_names (name TEXT NOT NULL PRIMARY KEY, epoch INTEGER NOT NULL);
CREATE TABLE main.troupe_state (
  name TEXT NOT NULL,
  key TEXT NOT NULL,
  value TEXT NOT NULL,
  alarm INTEGER CHECK (
    alarm IS NULL OR typeof(alarm) = 'integer' AND alarm BETWEEN 0 AND 8640000000000000
  ),
  PRIMARY KEY (name, key)
);
CREATE INDEX main.troupe_alarms ON troupe_state (name, alarm, key) WHERE alarm IS NOT NULL`,
  troupe_additions: `
CREATE TABLE main.troupe_running (name TEXT NOT NULL PRIMARY KEY);
CREATE TABLE main.troupe_entries (
  name TEXT NOT NULL, key TEXT NOT NULL, collection TEXT NOT NULL, id TEXT NOT NULL,
  size INTEGER NOT NULL, value BLOB NOT NULL, PRIMARY KEY (name, key, collection, id)
);
CREATE TABLE main.troupe_messages (
  id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT NOT NULL, key TEXT NOT NULL,
  status TEXT NOT NULL, due INTEGER NOT NULL, attempts INTEGER NOT NULL DEFAULT 0, error TEXT,
  size INTEGER NOT NULL, body TEXT NOT NULL
);
CREATE INDEX main.troupe_queues ON troupe_messages (name, status, key);
CREATE INDEX main.troupe_delayed ON troupe_messages (name, due) WHERE status = 'delayed';
CREATE INDEX main.troupe_failed ON troupe_messages (name) WHERE status = 'failed';
CREATE TABLE main.troupe_outcomes (
  name TEXT NOT NULL, key TEXT NOT NULL, id TEXT NOT NULL,
  expires INTEGER NOT NULL, outcome TEXT NOT NULL, PRIMARY KEY (name, key, id)
);
CREATE INDEX main.troupe_expiries ON troupe_outcomes (name, expires);
CREATE TABLE main.troupe_suspicions (
  name TEXT NOT NULL, key TEXT NOT NULL,
  attempts INTEGER NOT NULL, retry_at INTEGER NOT NULL, PRIMARY KEY (name, key)
)`,
};

type Part = keyof typeof PARTS;

/** Returns the parts that do not exist yet. Throws if this release cannot use the database. */
export function findMissingParts(connection: SqliteConnection): Part[] {
  const read = (sql: string): unknown => Object.values(connection.prepare(sql).all()[0] ?? {})[0];
  const missing = (Object.keys(PARTS) as Part[]).filter((part) => {
    if (!read(`SELECT 1 FROM main.sqlite_master WHERE name = '${part}'`)) return true;
    const version = Number(read(`SELECT version FROM ${part}`));
    if (version === VERSION) return false;
    const subject = part.replace("troupe_", "");
    throw new Error(`its ${subject} version is ${version}, expected ${VERSION}. Upgrade troupe.`);
  });
  if (read("PRAGMA encoding") === "UTF-8") return missing;
  throw new Error("its text encoding is not UTF-8. Use a separate database.");
}

export function prepareTables(connection: SqliteConnection): void {
  for (const part of findMissingParts(connection)) {
    connection.exec(`CREATE TABLE main.${part} (version INTEGER NOT NULL);
      INSERT INTO ${part} VALUES (${VERSION}); ${PARTS[part]}`);
  }
  // Statistics from a time when a table was nearly empty would turn its searches into scans.
  attempt(() =>
    connection.exec(`DELETE FROM main.sqlite_stat1 WHERE tbl GLOB 'troupe_*';
      ANALYZE main.sqlite_master`)
  );
}
