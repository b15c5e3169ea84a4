// `copyStorage()`: moves the state and alarms of keys from SQLite to PostgreSQL.

import type { KeyedStorage } from "../../../actors/keyed/storage.ts";
import { InvalidOptionError, StoreError, toError } from "../../../actors/mod.ts";
import { readSqliteRows } from "../../../actors/durable/sqlite/read_rows.ts";
import { clockStart, threadClock } from "../../../actors/runtime/threads/clock.ts";
import { unescapeKey } from "../../../actors/durable/table.ts";
import { PostgresLane } from "../../database/postgres.ts";
import { PostgresStorage } from "../postgres_storage.ts";
import { shardOf } from "../table.ts";
import { SHARDS } from "./schema.ts";
import { TableSetup } from "./table_setup.ts";

const LIMITS = { timeout: 60_000 };

// A running replica would not see the new rows, and would overwrite them. The lock keeps a replica
// from starting during the statement. The last query sees only the rows that existed before.
const COPY = `LOCK troupe_shards IN SHARE MODE;
  WITH page AS (SELECT * FROM unnest($1::text[], $2::text[], $3::int[], $4::text[], $5::bigint[])
    p (name, key, shard, value, alarm)),
  running AS (SELECT name FROM troupe_shards JOIN troupe_members ON id = owner
    WHERE name IN (SELECT name FROM page) AND expires > clock_timestamp() LIMIT 1),
  copied AS (INSERT INTO troupe_state (name, key, shard, value, alarm)
    SELECT * FROM page WHERE NOT EXISTS (SELECT FROM running) ON CONFLICT DO NOTHING)
  SELECT (SELECT name FROM running) AS running,
    (SELECT name || '/' || key FROM page p WHERE (
      SELECT (s.value, s.alarm) IS DISTINCT FROM (p.value, p.alarm) FROM troupe_state s
      WHERE s.name = p.name AND s.key = p.key) LIMIT 1) AS different`;

/**
 * Copies the state and alarms of all keys from a `sqliteStorage()` to a `postgresStorage()`, and
 * returns the number of keys. Stop the service first, and start it only after the copy has
 * succeeded. No row is changed or overwritten, so an interrupted copy can be repeated.
 *
 * @throws StoreError if a process runs the keys, if PostgreSQL has different state for one of them,
 * or if either database fails
 *
 * @example
 * ```ts
 * import { copyStorage, type PostgresPool, postgresStorage, sqliteStorage } from "troupe";
 * const migrate = (pool: PostgresPool) =>
 *   copyStorage(sqliteStorage("shop.db"), postgresStorage(pool));
 * ```
 */
export async function copyStorage(from: KeyedStorage, to: KeyedStorage): Promise<number> {
  if (!(to instanceof PostgresStorage)) {
    throw new InvalidOptionError("to", undefined, "a storage", {
      message: "The second argument of copyStorage() must be the result of postgresStorage()",
    });
  }
  const { pool, schema } = to.settings;
  const lane = new PostgresLane(pool, threadClock(clockStart()));
  const fail = (cause: unknown): never => {
    throw new StoreError("save", "troupe_state", toError(cause), "database");
  };
  await new TableSetup(schema, () => {}).prepare((sql, values) =>
    lane.query(schema.qualify(sql), values, LIMITS)
  ).catch(fail);
  let count = 0;
  for await (const page of readSqliteRows(from)) {
    const [{ running, different } = {}] = await lane.query(schema.qualify(COPY), [
      page.map(({ name }) => name),
      page.map(({ key }) => key),
      page.map(({ key }) => shardOf(unescapeKey(key), SHARDS)),
      page.map(({ value }) => value),
      page.map(({ alarm }) => alarm),
    ], LIMITS).catch(fail);
    if (running) {
      fail(new Error(`a replica runs the keys of "${running}". Stop all replicas first.`));
    }
    if (different) {
      fail(
        new Error(
          `it already has different state for ${JSON.stringify(different)}. ` +
            "Delete the outdated row from either database, and repeat the copy.",
        ),
      );
    }
    count += page.length;
  }
  return count;
}
