// A database of durable keys for simulations: the tables and statements of SQLite, in memory.

import { jobsNameOf } from "../../jobs/stored_jobs.ts";
import type { Commit } from "../records.ts";
import type { SentMessage } from "../../../actors/key_protocol/messages.ts";
import type { World } from "../../../simulation/world.ts";
import { applyCommits } from "./apply_commits.ts";
import { loadDriver, type SqliteConnection, type SqliteStatement, transact } from "./driver.ts";
import { prepareTables } from "./schema.ts";
import { SqliteRows } from "./sqlite_rows.ts";
import { escapeKey } from "../table.ts";

interface OpenDatabase {
  readonly connection: SqliteConnection;
  readonly statements: Map<string, SqliteStatement>;
}

const DELETE_ALL = [
  ...["state", "entries", "messages", "outcomes", "suspicions"].map((table) => `troupe_${table}`),
  "sqlite_sequence",
].map((table) => `DELETE FROM ${table}`).join(";");

/** Empty databases. Creating the tables and compiling the statements can cost half of a seed. */
const spareDatabases: OpenDatabase[] = [];

function openDatabase(): OpenDatabase {
  const connection = new (loadDriver())(":memory:");
  prepareTables(connection);
  return { connection, statements: new Map() };
}

/** The records of all `keyed()` children that share a database. */
export class MemoryStore {
  readonly #names = new Map<string, MemoryRows>();
  #database: OpenDatabase | undefined;

  /** @param world the simulation at whose end the records are discarded */
  constructor(world?: Pick<World, "onClose">) {
    world?.onClose(() => {
      if (this.#database === undefined) return;
      this.#database.connection.exec(DELETE_ALL);
      spareDatabases.push(this.#database);
      this.#database = undefined;
    });
  }

  #open(): OpenDatabase {
    return this.#database ??= spareDatabases.pop() ?? openDatabase();
  }

  prepare(sql: string): SqliteStatement {
    const { connection, statements } = this.#open();
    return statements.getOrInsertComputed(sql, () => connection.prepare(sql));
  }

  transact(work: () => void): void {
    transact(this.#open().connection, work);
  }

  rows(name: string): MemoryRows {
    return this.#names.getOrInsertComputed(name, () => new MemoryRows(this, name));
  }
}

/** A synchronous `StateTable`. */
export class MemoryRows extends SqliteRows {
  readonly #store: MemoryStore;
  readonly #name: string;

  constructor(store: MemoryStore = new MemoryStore(), name: string = "") {
    super(store, escapeKey(name));
    this.#store = store;
    this.#name = name;
  }

  get jobs(): MemoryRows {
    return this.#store.rows(jobsNameOf(this.#name));
  }

  /** Returns whether every message that `commit` has handled is present. */
  accepts(key: string, { erases, handled = [] }: Commit): boolean {
    const stored = this.#store.prepare(
      "SELECT 1 FROM troupe_messages WHERE name = ? AND key = ? AND id = ?",
    );
    return handled.every((id) => !erases && stored.get(escapeKey(this.#name), escapeKey(key), id));
  }

  save(key: string, commit: Commit): void {
    const commits = [{ key: escapeKey(key), commit }];
    // A simulation clears any number of entries in one commit.
    this.#store.transact(() => applyCommits(this.#store, escapeKey(this.#name), commits, Infinity));
  }

  send(message: SentMessage): void {
    this.save("", { sent: [message] });
  }
}
