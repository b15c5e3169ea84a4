// One process of a service that updates a row and sends to a key in each transaction. It prints
// `committed` or `rolled back` after each transaction, and runs until it is killed.

import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { loadDriver } from "../../../src/keys/storage/sqlite/driver.ts";
import {
  actor,
  type ActorContext,
  connectMachines,
  createSystem,
  keyed,
  type KeyedStorage,
  postgresStorage,
  sqliteStorage,
  type SqlTransaction,
  supervisor,
} from "../../../src/mod.ts";

export interface BillerOptions {
  /** The path of a SQLite database, or the loopback port of PostgreSQL. */
  readonly database: string | number;
  /** The number of rows in the table `customers`. With 0, the process only delivers messages. */
  readonly customers: number;
}

interface Session {
  readonly storage: KeyedStorage;
  readonly transaction: SqlTransaction;
  run(sql: string): unknown;
}

const TTL_MS = 3_000;
const MAX_PAUSE_MS = 15;

const randomBelow = (limit: number): number => Math.floor(Math.random() * limit);

async function openSession(database: string | number): Promise<Session> {
  if (typeof database === "string") {
    const db = new (loadDriver())(database);
    return { storage: sqliteStorage(db), transaction: db, run: (sql) => db.exec(sql) };
  }
  const pool = new pg.Pool({ host: "127.0.0.1", port: database, user: "postgres" });
  const client = await pool.connect();
  const storage = postgresStorage(pool, { ttl: TTL_MS });
  return { storage, transaction: client, run: (sql) => client.query(sql) };
}

const customer = actor(async (ctx: ActorContext) => {
  const totals = await ctx.state({ payments: 0, paid: 0 });
  return {
    pay(amount: number): void {
      totals.value = { payments: totals.value.payments + 1, paid: totals.value.paid + amount };
    },
  };
});

const options: BillerOptions = JSON.parse(process.argv[2]!);
const { storage, transaction, run } = await openSession(options.database);
const customers = keyed({ name: "customer", start: customer, storage });
const system = await createSystem({ root: supervisor({}, [customers]) });
if (typeof options.database === "number") {
  const listen = "127.0.0.1:0";
  await connectMachines(system, { passphrase: "trial passphrase", listen, placement: "local" });
}
process.stdin.on("end", () => process.exit()).resume();

let id = 0;
while (options.customers > 0) {
  const amount = 1 + randomBelow(1_000);
  await run("BEGIN");
  await run(
    `UPDATE customers SET payments = payments + 1, paid = paid + ${amount} WHERE id = ${id}`,
  );
  await system.registry.via(customers, String(id)).with({ transaction }).send.pay(amount);
  // Hints and kills must also arrive while a transaction is open.
  if (Math.random() < 0.5) await sleep(randomBelow(MAX_PAUSE_MS));
  const commits = Math.random() >= 1 / 3;
  await run(commits ? "COMMIT" : "ROLLBACK");
  console.log(commits ? "committed" : "rolled back");
  // On SQLite, an immediate retry gives the key a message with the ID of the rolled-back message.
  if (!commits) continue;
  id = randomBelow(options.customers);
  await sleep(randomBelow(MAX_PAUSE_MS));
}
