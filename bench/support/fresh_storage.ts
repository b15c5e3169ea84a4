import { join } from "node:path";
import pg from "pg";
import { type KeyedStorage, postgresStorage, sqliteStorage } from "../../src/mod.ts";
import { type Database, startDatabase } from "../../test/support/databases/databases.ts";
import { tempFolder } from "./temp_folder.ts";

export type StorageKind = "SQLite" | "PostgreSQL";

/** An empty database that is deleted on disposal. */
export interface FreshStorage extends AsyncDisposable {
  /** The PostgreSQL server, which flushes its commits. */
  readonly server?: Database;
  open(): KeyedStorage;
}

export async function createFreshStorage(kind: StorageKind): Promise<FreshStorage> {
  if (kind === "SQLite") {
    const folder = await tempFolder();
    return {
      open: () => sqliteStorage(join(folder.path, "state.db")),
      [Symbol.asyncDispose]: () => folder[Symbol.asyncDispose](),
    };
  }
  const server = await startDatabase("postgres", { fsync: true });
  const pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
  return {
    server,
    open: () => postgresStorage(pool),
    async [Symbol.asyncDispose]() {
      await pool.end();
      await server[Symbol.asyncDispose]();
    },
  };
}
