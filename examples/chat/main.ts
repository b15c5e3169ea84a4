/** A chat with a bot, on SQLite or as one of several replicas. See README.md in this directory. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import process from "node:process";
import {
  connectMachines,
  createSystem,
  jobQueue,
  keyed,
  postgresStorage,
  sqliteStorage,
  supervisor,
} from "troupe";
import { WebSocketServer } from "ws";
import { createRoom } from "./room.ts";
import { handleRequest, handleSocket } from "./routes.ts";

const { DATABASE_URL, PASSPHRASE, HOST = "127.0.0.1", PORT = "8080" } = process.env;

const pool = DATABASE_URL && new (await import("pg")).Pool({ connectionString: DATABASE_URL });
const storage = pool ? postgresStorage(pool) : sqliteStorage("chat.db");
// The provider's limits, for all rooms and replicas together.
const model = jobQueue({
  name: "model",
  storage,
  concurrency: 20,
  rate: { max: 600, per: 60_000 },
});
const system = await createSystem({
  root: supervisor({}, [
    model,
    keyed({ name: "room", start: createRoom(model), storage, idleTimeout: 60_000 }),
  ]),
  onGiveUp: "exit",
});
if (PASSPHRASE) await connectMachines(system, { passphrase: PASSPHRASE, listen: `${HOST}:0` });

const server = createServer((...exchange) => handleRequest(system.registry, ...exchange));
const sockets = new WebSocketServer({ server, path: "/socket", maxPayload: 16_384 });
sockets.on("connection", (socket, request) => handleSocket(system.registry, socket, request));
server.listen(Number(PORT), HOST, () => {
  console.log(`Open http://${HOST}:${(server.address() as AddressInfo).port}`);
});

await new Promise((stop) => process.on("SIGTERM", stop).on("SIGINT", stop));
// Clients can repeat every request, so the connections need no time to drain.
server.close();
server.closeAllConnections();
for (const socket of sockets.clients) socket.terminate();
// The shutdown moves this replica's keys to the others.
await system.shutdown().finally(() => pool && pool.end());
