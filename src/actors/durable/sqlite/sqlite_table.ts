// The rows of one `keyed()` child in SQLite. The writes of one event loop turn share a commit.

import { decodeUtf8 } from "../../codec/json.ts";
import type { Host } from "../../host.ts";
import type { Commit, StateRow } from "../records.ts";
import { escapeKey, type KeyAlarm, type StateTable, unescapeKey } from "../table.ts";
import { errorMessage } from "../../util/is_error.ts";
import type { Database } from "./database.ts";
import { isBusy, type SqliteStatement, transact } from "./driver.ts";

/** The limits of one commit, which blocks the thread. */
const MAX_COMMIT_ROWS = 2_000;
const MAX_COMMIT_CHARS = 8 * 2 ** 20;

/** A call into the driver costs more than a row. */
const ROWS_PER_STATEMENT = 32;

function upsert(rows: number): string {
  return `INSERT INTO troupe_state (name, key, value, alarm)
    VALUES ${new Array(rows).fill("(?, ?, ?, ?)").join()}
    ON CONFLICT (name, key) DO UPDATE SET value = excluded.value, alarm = excluded.alarm`;
}

// Text is read as bytes, because drivers garble invalid UTF-8 or abort the process.
const STATEMENTS = {
  load: "SELECT CAST(value AS BLOB) AS value, alarm FROM troupe_state WHERE name = ? AND key = ?",
  save: upsert(1),
  saveMany: upsert(ROWS_PER_STATEMENT),
  delete: "DELETE FROM troupe_state WHERE name = ? AND key = ?",
  alarms: `SELECT CAST(key AS BLOB) AS bytes, alarm FROM troupe_state
    WHERE name = ? AND alarm IS NOT NULL AND (alarm, key) >= (?, ?) ORDER BY alarm, key LIMIT ?`,
  epoch: "SELECT 1 FROM troupe_names WHERE name = ? AND epoch = ?",
};

const KEY_DECODER = new TextDecoder("utf-8", { ignoreBOM: true });

/** The columns of a {@linkcode StateRow} as a driver returns them. */
export interface RawRow {
  readonly value: Uint8Array;
  readonly alarm: number | bigint | null;
}

/** @throws SyntaxError if the value is not UTF-8 */
export function decodeRow({ value, alarm }: RawRow): StateRow {
  return { value: decodeUtf8(value), alarm: alarm === null ? null : Number(alarm) };
}

interface Write {
  readonly key: string;
  readonly row: StateRow | undefined;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class SqliteTable implements StateTable {
  readonly #database: Database;
  readonly #name: string;
  readonly #epoch: number;
  readonly #host: Pick<Host, "yield">;
  #statements: Partial<Record<keyof typeof STATEMENTS, SqliteStatement>> = {};
  readonly #writes: Write[] = [];
  #isFlushing = false;

  /** @param epoch the result of `database.claim()` for the escaped `name` */
  constructor(database: Database, name: string, epoch: number, host: Pick<Host, "yield">) {
    this.#database = database;
    this.#name = name;
    this.#epoch = epoch;
    this.#host = host;
  }

  async load(key: string): Promise<StateRow | undefined> {
    const row = await this.#run(() => this.#prepare("load").get(this.#name, escapeKey(key)));
    return row ? decodeRow(row as RawRow) : undefined;
  }

  async listAlarms({ alarm, key }: KeyAlarm, limit: number): Promise<KeyAlarm[]> {
    // A long scan must not keep other work from the thread.
    await this.#yield();
    const rows = await this.#run(() =>
      this.#prepare("alarms").all(this.#name, alarm, escapeKey(key), limit)
    );
    return (rows as { bytes: Uint8Array; alarm: number | bigint }[]).map(({ bytes, alarm }) => ({
      key: unescapeKey(KEY_DECODER.decode(bytes)),
      alarm: Number(alarm),
    }));
  }

  save(key: string, { row }: Commit): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#writes.push({ key: escapeKey(key), row: row ?? undefined, resolve, reject });
      if (!this.#isFlushing) void this.#flush();
    });
  }

  async #flush(): Promise<void> {
    this.#isFlushing = true;
    while (this.#writes.length > 0) {
      await this.#yield();
      let [count, chars] = [0, 0];
      for (const { row } of this.#writes) {
        chars += row?.value.length ?? 0;
        if (++count === MAX_COMMIT_ROWS || chars >= MAX_COMMIT_CHARS) break;
      }
      await this.#commit(this.#writes.splice(0, count));
    }
    this.#isFlushing = false;
  }

  /** Settles `writes`. A failed batch is split, so that one key cannot fail the others. */
  async #commit(writes: Write[]): Promise<void> {
    try {
      await this.#run(() => transact(this.#database.connection, () => this.#apply(writes)));
      for (const { resolve } of writes) resolve();
    } catch (error) {
      if (writes.length === 1 || isBusy(error)) {
        return writes.forEach(({ reject }) => reject(error));
      }
      await this.#yield();
      await this.#commit(writes.splice(0, writes.length >> 1));
      await this.#commit(writes);
    }
  }

  #apply(writes: readonly Write[]): void {
    if (!this.#prepare("epoch").get(this.#name, this.#epoch)) {
      throw new Error("another process or system has taken over these keys");
    }
    const values: (string | number | null)[] = [];
    for (const { key, row } of writes) {
      if (row === undefined) this.#prepare("delete").run(this.#name, key);
      else values.push(this.#name, key, row.value, row.alarm);
      if (values.length === 4 * ROWS_PER_STATEMENT) {
        this.#prepare("saveMany").run(...values.splice(0));
      }
    }
    while (values.length > 0) this.#prepare("save").run(...values.splice(0, 4));
  }

  #prepare(name: keyof typeof STATEMENTS): SqliteStatement {
    return this.#statements[name] ??= this.#database.connection.prepare(STATEMENTS[name]);
  }

  #run<T>(work: () => T): Promise<T> {
    return this.#database.run(() => {
      try {
        return work();
      } catch (cause) {
        // libsql does not reset a statement that has failed, and would reuse its old parameters.
        this.#statements = {};
        throw new Error(`${errorMessage(cause)} (${this.#database.path})`, { cause });
      }
    });
  }

  #yield(): Promise<void> {
    return new Promise((resolve) => this.#host.yield(resolve));
  }
}
