// The format of the tables of `postgresStorage()`.

import { InvalidOptionError } from "../../../actors/mod.ts";
import { quoteIdentifier } from "../../../distributed/database/sql.ts";
import { CREATE_RECORD_TABLES, RECORD_TABLES } from "./schema_records.ts";

export const FORMAT_VERSION = 1;
export const ADD_FORMAT: string =
  `INSERT INTO troupe_format VALUES (${FORMAT_VERSION}) ON CONFLICT DO NOTHING;`;

export const BASE_TABLES: readonly string[] = ["state", "format", "members", "shards"].map((name) =>
  `troupe_${name}`
);
const NAMES = new RegExp([...BASE_TABLES, ...RECORD_TABLES, "troupe_(save|commit)"].join("|"), "g");

/** The number of shards of each name. */
export const SHARDS = 256;

// A function keeps its plans between requests, also behind a transaction pooler. The settings keep a
// plan from depending on the size that a table once had. A NULL value deletes its row.
//
// The first statement is the fence. Others can take a shard only by deleting its owner's row. Without
// the lock on that row, a save could commit after the next owner has loaded the key.
export const CREATE_SAVE: string = `CREATE OR REPLACE FUNCTION troupe_save(
  member text, sent_in bigint, names text[], keys text[], shards int[], texts text[], alarms bigint[]
) RETURNS boolean LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off AS $$
DECLARE saved int; deleted int[] = array_positions(texts, NULL); i int;
BEGIN
  PERFORM FROM troupe_members WHERE id = member AND generation <= sent_in AND (
    SELECT bool_and(member IS NOT DISTINCT FROM
      (SELECT owner FROM troupe_shards WHERE name = n AND shard = s))
    FROM unnest(names, shards) w (n, s)) FOR KEY SHARE;
  IF NOT FOUND THEN RETURN false; END IF;
  INSERT INTO troupe_state (name, key, shard, value, alarm)
  SELECT * FROM unnest(names, keys, shards, texts, alarms) w (n, k, s, v, a) WHERE v IS NOT NULL
  ON CONFLICT (name, key) DO UPDATE
  SET shard = excluded.shard, value = excluded.value, alarm = excluded.alarm;
  GET DIAGNOSTICS saved = ROW_COUNT;
  IF saved + cardinality(deleted) < cardinality(keys) THEN RAISE 'a trigger skipped the write'; END IF;
  FOREACH i IN ARRAY deleted LOOP
    DELETE FROM troupe_state WHERE name = names[i] AND key = keys[i];
    IF NOT FOUND AND EXISTS (SELECT FROM troupe_state WHERE name = names[i] AND key = keys[i])
    THEN RAISE 'a trigger or policy skipped the deletion'; END IF;
  END LOOP;
  RETURN true;
END $$;`;

// The unique constraint on `generation` makes a change of that column wait for running saves, which
// hold `FOR KEY SHARE`. A renewal changes no such column, and does not wait.
export const CREATE_TABLES: string =
  `CREATE TABLE IF NOT EXISTS troupe_format (version int PRIMARY KEY);
CREATE TABLE IF NOT EXISTS troupe_members (
  id text PRIMARY KEY, expires timestamptz NOT NULL, info jsonb NOT NULL DEFAULT '{}',
  renewal bigint NOT NULL DEFAULT 0, generation bigint NOT NULL DEFAULT 0, UNIQUE (id, generation));
CREATE TABLE IF NOT EXISTS troupe_shards (
  name text COLLATE "C", shard int, owner text REFERENCES troupe_members ON DELETE SET NULL,
  epoch bigint NOT NULL DEFAULT 0, PRIMARY KEY (name, shard));
CREATE TABLE IF NOT EXISTS troupe_state (
  name text COLLATE "C", key text COLLATE "C", shard int NOT NULL, value text NOT NULL,
  alarm bigint CHECK (alarm BETWEEN 0 AND 8640000000000000), PRIMARY KEY (name, key));
CREATE INDEX IF NOT EXISTS troupe_alarms ON troupe_state (name, alarm, key) WHERE alarm IS NOT NULL;
${CREATE_SAVE}
${revokeDataApi(BASE_TABLES)}
${ADD_FORMAT}`;

export const CREATE_ADDITIONS: string = `${CREATE_RECORD_TABLES}\n${revokeDataApi(RECORD_TABLES)}`;

/** Supabase can grant every new table to the two roles of its HTTP clients. */
function revokeDataApi(tables: readonly string[]): string {
  const statements = ["anon", "authenticated"].map((
    role,
  ) => `  IF to_regrole('${role}') IS NOT NULL AND current_user <> '${role}' THEN
    REVOKE ALL ON ${tables.join(", ")} FROM ${role};
  END IF;`);
  return `DO $$ BEGIN\n${statements.join("\n")}\nEND $$;`;
}

/** The tables in one schema. They are named in full, so that `search_path` has no effect. */
export class Schema {
  readonly quoted: string;

  /** @throws InvalidOptionError unless `name` is a non-empty string that fits in a function body */
  constructor(name: string) {
    if (typeof name !== "string" || name === "" || name.includes("$$")) {
      throw new InvalidOptionError("schema", name, 'a non-empty string without "$$"');
    }
    this.quoted = quoteIdentifier(name);
  }

  qualify(sql: string): string {
    return sql.replace(NAMES, (name) => `${this.quoted}.${name}`);
  }
}
