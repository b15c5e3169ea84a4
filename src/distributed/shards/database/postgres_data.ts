// The statements that read and write the data of keys. Each operation is one transaction.

import type { StateRow } from "../../../actors/durable/records.ts";
import { escapeKey, type KeyAlarm, unescapeKey } from "../../../actors/durable/table.ts";
import type { Row } from "../../database/postgres.ts";
import type { SqlValue } from "../../database/sql.ts";
import type { KeyData, RowAddress, Write } from "./key_data.ts";

/** A save waits only briefly for a locked row, because the saves of all other keys wait too. */
const ROW_LOCK_TIMEOUT_MS = 20;
const MAX_LOAD_BYTES = 4 * 2 ** 20;

// The LIMIT keeps the planner from replacing the index lookups with a scan of the table.
const LOAD = `SELECT value, alarm FROM (
    SELECT position, value, alarm, sum(octet_length(value))
      OVER (ORDER BY position ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS earlier
    FROM unnest($1::text[], $2::text[]) WITH ORDINALITY a (name, key, position)
    LEFT JOIN LATERAL (SELECT value, alarm FROM troupe_state s
      WHERE s.name = a.name AND s.key = a.key LIMIT 1) s ON true) found
  WHERE coalesce(earlier, 0) < ${MAX_LOAD_BYTES} ORDER BY position`;

const SAVE = "SELECT troupe_save($1, $2, $3, $4, $5, $6, $7) AS saved";

const ADVANCE = "UPDATE troupe_members SET generation = $2 WHERE id = $1 AND generation < $2";

const LIST_ALARMS = `SELECT key, alarm FROM troupe_state
  WHERE name = $1 AND alarm IS NOT NULL AND (alarm, key) >= ($3::bigint, $4) AND shard = ANY($2)
  ORDER BY alarm, key LIMIT $5`;

export type DataLane = "reads" | "writes";

export abstract class PostgresData implements KeyData {
  protected abstract query(
    lane: DataLane,
    sql: string,
    values: readonly SqlValue[],
    lockTimeout?: number,
  ): Promise<Row[]>;

  async load(addresses: readonly RowAddress[]): Promise<(StateRow | undefined)[]> {
    const rows = await this.query("reads", LOAD, addressColumns(addresses));
    return rows.map(({ value, alarm }) =>
      typeof value === "string" ? { value, alarm: alarm ? Number(alarm) : null } : undefined
    );
  }

  async save(id: string, generation: number, writes: readonly Write[]): Promise<boolean> {
    const [result] = await this.query("writes", SAVE, [
      id,
      generation,
      ...addressColumns(writes),
      writes.map(({ shard }) => shard),
      writes.map(({ row }) => row?.value ?? null),
      writes.map(({ row }) => row?.alarm ?? null),
    ], ROW_LOCK_TIMEOUT_MS);
    return result?.["saved"] === "t";
  }

  async advance(id: string, generation: number): Promise<void> {
    await this.query("writes", ADVANCE, [id, generation]);
  }

  async listAlarms(
    name: string,
    shards: readonly number[],
    from: KeyAlarm,
    limit: number,
  ): Promise<KeyAlarm[]> {
    const values = [escapeKey(name), shards, from.alarm, escapeKey(from.key), limit];
    const rows = await this.query("reads", LIST_ALARMS, values);
    return rows.map(({ key, alarm }) => ({
      key: unescapeKey(key as string),
      alarm: Number(alarm),
    }));
  }
}

function addressColumns(addresses: readonly RowAddress[]): string[][] {
  return [addresses.map(({ name }) => escapeKey(name)), addresses.map(({ key }) => escapeKey(key))];
}
