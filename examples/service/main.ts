/**
 * An HTTP service that creates thumbnails in a worker pool. See README.md in this directory for its
 * routes and settings.
 */
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, Server } from "node:net";
import { availableParallelism } from "node:os";
import process from "node:process";
import type { ActorSystem } from "../../src/mod.ts";
import {
  child,
  createPool,
  createSystem,
  fromModule,
  moduleUrl,
  supervisor,
} from "../../src/mod.ts";
import { Histogram } from "./histogram.ts";
import type { Quota } from "./quota.ts";
import { quota } from "./quota.ts";
import type { Service } from "./routes.ts";
import { handle } from "./routes.ts";
import type thumbnailer from "./thumbnailer.ts";

/** Reads a non-negative integer from the environment. */
function setting(name: string, fallback: number): number {
  const text = process.env[name] ?? String(fallback);
  if (!/^\d+$/.test(text)) throw new RangeError(`${name} is "${text}", expected an integer >= 0`);
  return Number(text);
}

const timeout = setting("TIMEOUT_MS", 5_000);
const drainMs = setting("DRAIN_MS", 10_000);

/**
 * If the root supervisor gives up, the process exits so that its process manager can restart it.
 */
export const system: ActorSystem = await createSystem({
  root: supervisor({ intensity: 10 }, [
    child({ id: "quota", name: "quota", start: quota, args: setting("PER_SECOND", 100) }),
  ]),
  onGiveUp: "exit",
  // With TROUPE_OBSERVE=1, this lets `troupe crash` and `troupe watch` crash actors.
  faults: setting("FAULTS", 0) > 0,
});

const module = fromModule<typeof thumbnailer>(moduleUrl("./thumbnailer.ts", import.meta.url));
const pool = await createPool(system, module, undefined, {
  name: "thumbnails",
  size: setting("THREADS", availableParallelism()),
  maxQueue: setting("MAX_QUEUE", 100),
  heap: { oldMb: 128 },
  onState: ({ kind, cause }) =>
    console.error(`The pool is ${kind}${cause ? `: ${cause.message}` : ""}`),
});

const service: Service = {
  system,
  pool,
  quota: system.registry.via<Quota>("quota"),
  maxBytes: setting("MAX_BYTES", 4 * 2 ** 20),
  timeout,
  responses: new Map(),
  durations: new Histogram(),
  closing: false,
};
const server = createServer((request, response) => void handle(service, request, response));
// Keep slow clients and connection floods from exhausting the server.
server.requestTimeout = server.headersTimeout = 30_000;
server.maxConnections = setting("MAX_CONNECTIONS", 1_000);
await once(server.listen(setting("PORT", 8080), process.env["HOST"] ?? "127.0.0.1"), "listening");

/** Stops accepting connections, finishes the open requests, and then stops the worker threads. */
async function close(): Promise<void> {
  if (service.closing) return;
  service.closing = true;
  const end = performance.now() + drainMs;
  const late = setTimeout(() => server.closeAllConnections(), drainMs);
  // `server.close()` would also destroy idle keep-alive connections, and so reset any request that
  // is in transit. Close only the listener: each connection then closes after its next response,
  // or when its keep-alive timeout expires.
  await new Promise((resolve) => Server.prototype.close.call(server, resolve));
  clearTimeout(late);
  await pool.stop({ drain: true, timeout: Math.max(0, end - performance.now()) });
  await system.shutdown();
}

for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, close);
console.log(`Listening on port ${(server.address() as AddressInfo).port}`);
