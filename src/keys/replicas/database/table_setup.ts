// Creates the tables, and finds out which of them this role can safely use.

import { PostgresFailure, type Row, SQLSTATE } from "../../../distributed/database/postgres.ts";
import type { SqlValue } from "../../../distributed/database/sql.ts";
import { classifyFailure } from "./database.ts";
import {
  ADD_FORMAT,
  BASE_TABLES,
  CREATE_ADDITIONS,
  CREATE_SAVE,
  CREATE_TABLES,
  FORMAT_VERSION,
  type Schema,
} from "./schema.ts";
import { RECORD_TABLES } from "./schema_records.ts";

/** Runs `sql` as one transaction, after adding the schema to its names. */
export type Query = (sql: string, values: readonly SqlValue[]) => Promise<Row[]>;
export type Warn = (kind: string, problem: string) => void;

const ADDITIONS = [...RECORD_TABLES, "troupe_commit"];
const ALL_NAMES = [...BASE_TABLES, "troupe_save", ...ADDITIONS];

/** The codes of the commands in `pg_policy`. */
const POLICY_CODES = { SELECT: "r", INSERT: "a", UPDATE: "w", DELETE: "d" };
type Command = keyof typeof POLICY_CODES;

/**
 * Without a policy, a command can skip rows silently. A table needs a policy for every command,
 * except those that troupe never runs on it, and those whose effect `troupe_save` checks.
 */
const OPTIONAL_POLICIES: Readonly<Record<string, readonly Command[]>> = {
  troupe_format: ["INSERT", "UPDATE", "DELETE"],
  troupe_state: ["INSERT", "UPDATE", "DELETE"],
  troupe_shards: ["DELETE"],
  troupe_suspicions: ["UPDATE"],
};

// Reading the catalog cannot fail, so a role without privileges leaves no errors in the server's log.
const INSPECT = `SELECT relname AS name, c.oid,
    (SELECT bool_and(has_table_privilege(c.oid, p))
      FROM unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) p) AS granted,
    CASE WHEN row_security_active(c.oid) THEN (SELECT coalesce(string_agg(polcmd::text, ''), '')
      FROM pg_policy, unnest(polroles) r WHERE polrelid = c.oid AND polpermissive
        AND CASE r WHEN 0 THEN true ELSE pg_has_role(r, 'USAGE') END) END AS policies,
    (SELECT string_agg(rolname, ', ') FROM pg_roles r WHERE rolname IN ('anon', 'authenticated')
      AND NOT relrowsecurity AND has_schema_privilege(r.oid, relnamespace, 'USAGE')
      AND has_table_privilege(r.oid, c.oid, 'SELECT, INSERT, UPDATE, DELETE')) AS exposed
  FROM pg_class c WHERE relnamespace = to_regnamespace($1) AND relname = ANY($2)
  UNION ALL SELECT proname, NULL, has_function_privilege(oid, 'EXECUTE'), NULL, NULL
  FROM pg_proc WHERE pronamespace = to_regnamespace($1) AND proname = ANY($2)`;

const LOCK = "SELECT pg_advisory_xact_lock(hashtext('troupe'));";
const READ_FORMAT = `SELECT max(version) AS version, current_setting('server_encoding') AS encoding
  FROM troupe_format`;
const REMOVE_BATCHES = `DELETE FROM troupe_batches WHERE id IN (SELECT id FROM troupe_batches
  WHERE id NOT IN (SELECT id FROM troupe_members) FOR UPDATE SKIP LOCKED)`;

export class TableSetup {
  /** Whether the additions were usable at the latest inspection. */
  hasRecords = false;
  readonly #schema: Schema;
  readonly #warn: Warn;
  #found = new Map<string, Row>();

  constructor(schema: Schema, warn: Warn) {
    this.#schema = schema;
    this.#warn = warn;
  }

  /** Creates missing tables, but the additions only if it may. Throws for another format. */
  async prepare(query: Query): Promise<void> {
    await this.inspect(query);
    const isNew = !this.#found.has("troupe_format");
    if (isNew) await query(LOCK + CREATE_TABLES, []);
    const [{ version, encoding } = {}] = await query(READ_FORMAT, []);
    await this.#checkFormat(query, version);
    if (!isNew && !this.#found.has("troupe_save")) await this.#restoreFunction(query);
    if (!ADDITIONS.every((name) => this.#found.has(name))) {
      await query(LOCK + CREATE_ADDITIONS, []).catch((error) => {
        if (!["denied", "rejected"].includes(classifyFailure(error))) throw error;
      });
    }
    if (!ALL_NAMES.every((name) => this.#found.has(name))) await this.inspect(query);
    if (this.hasRecords) await query(REMOVE_BATCHES, []);
    this.#checkEncoding(encoding);
    const exposed = [...this.#found.values()].filter((row) => row["exposed"]);
    if (exposed.length === 0) return;
    const tables = this.#schema.qualify(exposed.map(({ name }) => name).join(", "));
    const fix = `REVOKE ALL ON ${tables} FROM PUBLIC, ${exposed[0]!["exposed"]}`;
    this.#warn("grants", `the clients of a data API may have access to all keys. Run: ${fix}`);
  }

  #checkEncoding(encoding: Row[string] | undefined): void {
    // SQL_ASCII stores any bytes.
    if (encoding === "UTF8" || encoding === "SQL_ASCII") return;
    const problem = `the database's encoding is ${encoding}, so it rejects keys, values and ` +
      "messages with characters outside that encoding. Use a database with the encoding UTF8";
    this.#warn("encoding", problem);
  }

  async #checkFormat(query: Query, version: Row[string] | undefined): Promise<void> {
    if (version === null) {
      await query(ADD_FORMAT, []).catch((error) => {
        if (classifyFailure(error) !== "denied") throw error;
        throw new Error(`troupe_format is empty. Run: ${this.#schema.qualify(ADD_FORMAT)}`);
      });
    } else if (Number(version) !== FORMAT_VERSION) {
      throw new Error(
        `the tables have format ${version}, expected ${FORMAT_VERSION}. Upgrade troupe`,
      );
    }
  }

  /** A dump of selected tables contains no functions. */
  async #restoreFunction(query: Query): Promise<void> {
    await query(LOCK + CREATE_SAVE, []).catch((error) => {
      if (classifyFailure(error) !== "denied") throw error;
      throw new Error(
        "the function troupe_save is missing, and this role cannot create it. As an administrator, " +
          'run the SQL under "Format 1" and "Additions" in docs/reference/postgres_tables.md',
      );
    });
  }

  /** Updates and returns `hasRecords`. Throws if stored state would appear to be missing. */
  async inspect(query: Query): Promise<boolean> {
    const rows = await query(INSPECT, [this.#schema.quoted, ALL_NAMES]);
    const found = new Map(rows.map((row) => [row["name"]!, row]));
    const lost = [...this.#found].filter(([name, { oid }]) =>
      oid && found.get(name)?.["oid"] !== oid
    );
    this.#found = found;
    if (lost.length > 0) {
      const problem =
        `tables were dropped, and their stored state is gone unless it was restored: ` +
        `${lost.map(([name]) => name).join(", ")}. Use a schema that no migration tool manages`;
      this.#warn("dropped", problem);
    }
    const listDenied = (name: string): string[] =>
      listDeniedCommands(name, found.get(name)?.["policies"]);
    const isHidden = (name: string): boolean => listDenied(name).length > 0;
    this.hasRecords = ADDITIONS.every((name) =>
      found.get(name)?.["granted"] === "t" && !isHidden(name)
    );
    const hidden = BASE_TABLES.find(isHidden);
    if (hidden === undefined) return this.hasRecords;
    throw new PostgresFailure(
      `row-level security hides the rows of ${hidden} from ${listDenied(hidden).join(", ")}. ` +
        "Disable it, or add a policy for this role",
      { code: SQLSTATE.insufficientPrivilege },
    );
  }

  /** Throws an error that fails only the keys that need the additions. */
  readonly rejectUse = (): never => {
    const grants =
      `GRANT SELECT, INSERT, UPDATE, DELETE ON ${RECORD_TABLES.join(", ")} TO <role>; ` +
      "GRANT EXECUTE ON FUNCTION troupe_commit TO <role>";
    throw new PostgresFailure(
      "entries, jobs, send and idempotencyKey need tables that are missing, not granted, or hidden by " +
        "row-level security, which needs policies for all four commands. " +
        'As an administrator, run the SQL under "Additions" in ' +
        `docs/reference/postgres_tables.md, and then: ${this.#schema.qualify(grants)}`,
      { code: "P0001" },
    );
  };
}

/** @param policies the codes of the role's policies, or nothing if row-level security is off */
function listDeniedCommands(table: string, policies: string | null | undefined): Command[] {
  if (typeof policies !== "string" || policies.includes("*")) return [];
  return (Object.keys(POLICY_CODES) as Command[]).filter((command) =>
    !policies.includes(POLICY_CODES[command]) && !OPTIONAL_POLICIES[table]?.includes(command)
  );
}
