// Kills processes that send in SQL transactions, and checks that the rows and the keys agree.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { loadDriver } from "../../../src/keys/storage/sqlite/driver.ts";
import { CREATE_ADDITIONS, CREATE_TABLES } from "../../../src/keys/replicas/database/schema.ts";
import { moduleUrl } from "../../../src/mod.ts";
import { RUNTIME } from "../../../src/actors/runtime/mod.ts";
import { waitFor } from "../../../test/support/replicas/replica_process.ts";
import type { Row } from "../../harness/section.ts";
import { startDatabase } from "../../../test/support/databases/databases.ts";
import { tempFolder } from "../../support/temp_folder.ts";
import type { BillerOptions } from "./biller.ts";

const CUSTOMERS = 50;
const KILLS_PER_PROCESS = 10;
/** Each process is killed at a random time within this period after its first transaction. */
const MAX_LIFETIME_MS = 6_000;

const CREATE_CUSTOMERS = "CREATE TABLE customers " +
  "(id int PRIMARY KEY, payments int NOT NULL DEFAULT 0, paid int NOT NULL DEFAULT 0)";
const READ_CUSTOMERS = `SELECT id, payments, paid, value FROM customers
  LEFT JOIN troupe_state ON name = 'customer' AND key = CAST(id AS text)`;

interface Customer {
  readonly id: number;
  readonly payments: number;
  readonly paid: number;
  readonly value: string | null;
}

interface Setup {
  readonly label: string;
  readonly database: BillerOptions["database"];
  readonly processes: number;
  query(sql: string): Promise<unknown> | unknown;
}

export async function killOnSqlite(): Promise<Row[]> {
  await using folder = await tempFolder();
  const database = join(folder.path, "billing.db");
  const db = new (loadDriver())(database);
  try {
    db.exec("PRAGMA journal_mode = WAL; PRAGMA busy_timeout = 5000");
    const query = (sql: string): unknown =>
      sql.startsWith("SELECT") ? db.prepare(sql).all() : db.exec(sql);
    return await killBillers({ label: "SQLite", database, processes: 1, query });
  } finally {
    db.close();
  }
}

export async function killOnPostgres(): Promise<Row[]> {
  await using server = await startDatabase("postgres", { fsync: true });
  // On a busy machine, creating the tables can take longer than a first message waits.
  await server.run(CREATE_TABLES + CREATE_ADDITIONS);
  const setup = { label: "PostgreSQL", database: server.port, processes: 2, query: server.run };
  return await killBillers(setup);
}

/** @throws Error if a key disagrees with its row */
async function killBillers({ label, database, processes, query }: Setup): Promise<Row[]> {
  await query(CREATE_CUSTOMERS);
  const ids = Array.from({ length: CUSTOMERS }, (_, id) => `(${id})`);
  await query(`INSERT INTO customers (id) VALUES ${ids}`);
  let rollbacks = 0;
  await Promise.all(Array.from({ length: processes }, async () => {
    for (let kills = 0; kills < KILLS_PER_PROCESS; kills++) {
      await using biller = startBiller({ database, customers: CUSTOMERS });
      await waitFor("a first transaction", () => biller.readOutcomes().length > 0);
      await sleep(Math.random() * MAX_LIFETIME_MS);
      rollbacks += biller.readOutcomes().filter((outcome) => outcome === "rolled back").length;
    }
  }));

  await using _deliverer = startBiller({ database, customers: 0 });
  await waitFor("all sent messages to be handled", async () => {
    return (await query("SELECT 1 FROM troupe_messages LIMIT 1") as unknown[]).length === 0;
  });
  const customers = await query(READ_CUSTOMERS) as Customer[];
  const wrong = customers.filter(({ payments, paid, value }) =>
    payments === 0 ? value !== null : value !== JSON.stringify({ payments, paid })
  );
  if (wrong.length > 0) {
    throw new Error(`${label}: ${wrong.length} keys disagree, such as ${JSON.stringify(wrong[0])}`);
  }
  const kills = processes * KILLS_PER_PROCESS;
  return [{
    name: `${label}: commits that took effect once, with ${rollbacks} rollbacks and ${kills} kills`,
    value: customers.reduce((sum, { payments }) => sum + payments, 0),
    unit: "",
  }];
}

/** Disposal kills the process with SIGKILL. `readOutcomes()` throws if it has exited by itself. */
function startBiller(options: BillerOptions): AsyncDisposable & { readOutcomes(): string[] } {
  const child = spawn(process.execPath, [
    ...(RUNTIME === "deno" ? ["run", "-A", "--no-check"] : []),
    fileURLToPath(moduleUrl("./biller.ts", import.meta.url)),
    JSON.stringify(options),
  ]);
  const closed = once(child, "close");
  const outcomes: string[] = [];
  let stderr = "";
  child.stderr.on("data", (chunk) => stderr = (stderr + chunk).slice(-2_000));
  createInterface({ input: child.stdout }).on("line", (line) => outcomes.push(line));
  return {
    readOutcomes() {
      if (child.exitCode === null) return outcomes;
      throw new Error(`A process exited with ${child.exitCode}. ${stderr}`);
    },
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await closed;
    },
  };
}
