// Opens SQLite tables without an actor system.

import { setImmediate } from "node:timers";
import { Database } from "../../../src/actors/durable/sqlite/database.ts";
import type { SqliteSource } from "../../../src/actors/durable/sqlite/handle.ts";
import { SqliteTable } from "../../../src/actors/durable/sqlite/sqlite_table.ts";
import { escapeKey } from "../../../src/actors/durable/table.ts";
import type { Clock } from "../../../src/actors/mod.ts";

/** Each wait for a lock takes 100 ms of virtual time, and calls `onWait`. */
export function useTables(source: SqliteSource) {
  const databases: Database[] = [];
  const clock = {
    now: () => tables.now,
    setTimeout(resume: () => void) {
      setImmediate(() => {
        tables.now += 100;
        tables.onWait();
        resume();
      });
    },
  } as unknown as Clock;
  const tables = {
    now: 0,
    onWait() {},
    warnings: [] as string[],
    open: (name: string): Promise<SqliteTable> =>
      Database.open(source, clock, async (database) => {
        databases.push(database);
        database.warn = (problem) => tables.warnings.push(problem);
        const host = { clock, yield: setImmediate };
        const wasInterrupted = await database.claim(escapeKey(name));
        return new SqliteTable(database, escapeKey(name), wasInterrupted, host);
      }),
    [Symbol.dispose]: () => databases.forEach((database) => database.close()),
  };
  return tables;
}
