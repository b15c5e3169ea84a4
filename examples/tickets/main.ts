/** A ticket shop, on SQLite or as one of several replicas. See README.md in this directory. */
import { once, setMaxListeners } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, Server } from "node:net";
import process from "node:process";
import {
  connectMachines,
  createSystem,
  keyed,
  postgresStorage,
  sqliteStorage,
  supervisor,
} from "../../src/mod.ts";
import { createBank } from "./bank.ts";
import { handle } from "./routes.ts";
import { show } from "./show.ts";
import { createWallet } from "./wallet.ts";

const DRAIN_MS = 15_000;
const { DATABASE_URL, PASSPHRASE, HOST = "127.0.0.1", PORT = "8080" } = process.env;

const wallet = createWallet(createBank(Number(process.env.BANK_FAILURE_RATE ?? 0.3)));
const pool = DATABASE_URL && new (await import("pg")).Pool({ connectionString: DATABASE_URL });
const storage = pool ? postgresStorage(pool) : sqliteStorage("tickets.db");
const system = await createSystem({
  root: supervisor({}, [
    keyed({ name: "show", start: show, storage, idleTimeout: 10_000 }),
    keyed({ name: "wallet", start: wallet, storage, idleTimeout: 10_000 }),
  ]),
  onGiveUp: "exit",
});
if (PASSPHRASE) await connectMachines(system, { passphrase: PASSPHRASE, listen: `${HOST}:0` });

const stopping = new AbortController();
setMaxListeners(Infinity, stopping.signal); // each open seat map listens
for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => stopping.abort());
const server = createServer((...exchange) => handle(system.registry, stopping.signal, ...exchange));
server.listen(Number(PORT), HOST, () => {
  console.log(`Open http://${HOST}:${(server.address() as AddressInfo).port}`);
});

await once(stopping.signal, "abort");
const late = setTimeout(() => server.closeAllConnections(), DRAIN_MS);
// Close only the listener, because `server.close()` can reset a request that is in transit.
await new Promise((resolve) => Server.prototype.close.call(server, resolve));
clearTimeout(late);
// The shutdown moves this replica's keys to the others.
await system.shutdown().finally(() => pool && pool.end());
