// The records of one `keyed()` child in SQLite, with the waits for other transactions.

import type { Host } from "../../../actors/host.ts";
import { jobsNameOf } from "../../jobs/stored_jobs.ts";
import type { Commit } from "../records.ts";
import type { SentMessage } from "../../../actors/key_protocol/messages.ts";
import { escapeKey, type StateTable } from "../table.ts";
import type { Database } from "./database.ts";
import { isRejection } from "./driver.ts";
import { SqliteClears } from "./sqlite_clears.ts";
import { SqliteRows } from "./sqlite_rows.ts";
import { Writer } from "./writer.ts";

type Reader<M extends keyof SqliteRows> = (
  ...args: Parameters<SqliteRows[M]>
) => Promise<ReturnType<SqliteRows[M]>>;

export class SqliteTable implements StateTable {
  readonly wasInterrupted: boolean;
  readonly clears: SqliteClears;
  readonly #database: Database;
  readonly #name: string;
  readonly #host: Pick<Host, "yield" | "clock">;
  readonly #writer: Writer;
  readonly #rows: SqliteRows;
  #jobs: SqliteTable | undefined;

  /** @param wasInterrupted the result of `database.claim()` for the escaped `name` */
  constructor(
    database: Database,
    name: string,
    wasInterrupted: boolean,
    host: Pick<Host, "yield" | "clock">,
  ) {
    this.wasInterrupted = wasInterrupted;
    this.clears = new SqliteClears(database, name, host);
    this.#database = database;
    this.#name = name;
    this.#host = host;
    this.#rows = new SqliteRows(database.handle, name);
    this.#writer = new Writer(database, name, host);
  }

  get jobs(): SqliteTable {
    return this.#jobs ??= new SqliteTable(
      this.#database,
      jobsNameOf(this.#name),
      false,
      this.#host,
    );
  }

  readStatus(): Writer["totals"] & { problem: string | undefined } {
    return { ...this.#writer.totals, problem: this.#database.problem ?? this.#writer.problem };
  }

  save(key: string, commit: Commit): Promise<void> {
    return this.#writer.write(escapeKey(key), commit);
  }

  isRejection(error: unknown): boolean {
    return isRejection(Object(error).cause);
  }

  send(message: SentMessage): Promise<void> {
    return this.#writer.write("", { sent: [message] });
  }

  removeOutcomes(time: number, limit: number): Promise<number> {
    return this.#scan(() =>
      this.#rows.removeOutcomes(time, limit, (work) => this.#database.commit(work))
    );
  }

  identifyDatabase(): Promise<object> {
    return Promise.resolve(this.#database.handle);
  }

  hasName(name: string): Promise<boolean> {
    const sql = "SELECT 1 FROM troupe_names WHERE name = ?";
    return this.#run(() => Boolean(this.#database.handle.prepare(sql).get(escapeKey(name))));
  }

  readonly load: Reader<"load"> = (...args) => this.#run(() => this.#rows.load(...args));
  readonly readOutcome: Reader<"readOutcome"> = (...args) =>
    this.#run(() => this.#rows.readOutcome(...args));
  readonly readOutcomeIds: Reader<"readOutcomeIds"> = (...args) =>
    this.#run(() => this.#rows.readOutcomeIds(...args));
  readonly readEntries: Reader<"readEntries"> = (...args) =>
    this.#run(() => this.#rows.readEntries(...args));
  readonly listSuspicions: Reader<"listSuspicions"> = (...args) =>
    this.#run(() => this.#rows.listSuspicions(...args));
  readonly listAlarms: Reader<"listAlarms"> = (...args) =>
    this.#scan(() => this.#rows.listAlarms(...args));
  readonly listQueues: Reader<"listQueues"> = (...args) =>
    this.#scan(() => this.#rows.listQueues(...args));
  readonly listDelayed: Reader<"listDelayed"> = (...args) =>
    this.#scan(() => this.#rows.listDelayed(...args));
  readonly listOverdueNames: Reader<"listOverdueNames"> = (...args) =>
    this.#scan(() => this.#rows.listOverdueNames(...args));
  readonly listFailed: Reader<"listFailed"> = (...args) =>
    this.#scan(() => this.#rows.listFailed(...args));
  readonly listKeys: Reader<"listKeys"> = (...args) =>
    this.#scan(() => this.#rows.listKeys(...args));
  readonly describe: Reader<"describe"> = (...args) =>
    this.#scan(() => this.#rows.describe(...args));
  readonly readMessages: Reader<"readMessages"> = (...args) =>
    this.#run(() => {
      this.#database.handle.checkMessagesAreCommitted();
      return this.#rows.readMessages(...args);
    });

  #run<T>(work: () => T): Promise<T> {
    return this.#database.run(work).catch((error) => {
      throw error instanceof SyntaxError ? error : this.#database.explain(error);
    });
  }

  /** A scan of many pages must not keep other work from the thread, nor find uncommitted messages. */
  async #scan<T>(work: () => T): Promise<T> {
    await new Promise<void>((resolve) => this.#host.yield(resolve));
    return await this.#run(() => {
      this.#database.handle.checkMessagesAreCommitted();
      return work();
    });
  }
}
