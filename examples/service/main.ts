/**
 * An HTTP service as one would deploy it: it makes thumbnails in a pool of threads. README.md beside this file has its routes and settings.
 */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { availableParallelism } from "node:os";
import process from "node:process";
import type { ActorSystem } from "../../src/actor.ts";
import {
  child,
  createPool,
  createSystem,
  fromModule,
  moduleUrl,
  supervisor,
} from "../../src/actor.ts";
import type { Quota } from "./quota.ts";
import { quota } from "./quota.ts";
import type { Service } from "./routes.ts";
import { handle } from "./routes.ts";
import type thumbnailer from "./thumbnailer.ts";

/** A whole number from the environment. */
function setting(name: string, usual: number): number {
  const text = process.env[name] ?? String(usual);
  if (!/^\d+$/.test(text)) throw new RangeError(`${name} is "${text}", expected a whole number`);
  return Number(text);
}

const timeout = setting("TIMEOUT_MS", 5_000);
const drainMs = setting("DRAIN_MS", 10_000);

/** The service's actors. When their supervisor gives up the process ends, and whatever runs it starts it again. */
export const system: ActorSystem = await createSystem({
  root: supervisor({ intensity: 10 }, [
    child({ id: "quota", name: "quota", start: quota, args: setting("PER_SECOND", 100) }),
  ]),
  onGiveUp: "exit",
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
  answers: new Map(),
  closing: false,
};
const server = createServer((request, response) => void handle(service, request, response));
// Who sends slowly, or opens connections without end, must not keep what others need.
server.requestTimeout = server.headersTimeout = 30_000;
server.maxConnections = setting("MAX_CONNECTIONS", 1_000);
await once(server.listen(setting("PORT", 8080), process.env["HOST"] ?? "127.0.0.1"), "listening");

/** Takes no more connections, answers the requests that have begun, and then ends the threads. */
async function close(): Promise<void> {
  if (service.closing) return;
  service.closing = true;
  const end = performance.now() + drainMs;
  const late = setTimeout(() => server.closeAllConnections(), drainMs);
  await new Promise((resolve) => server.close(resolve));
  clearTimeout(late);
  await pool.stop({ drain: true, timeout: Math.max(0, end - performance.now()) });
  await system.shutdown();
}

for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, close);
console.log(`Listening on port ${(server.address() as AddressInfo).port}`);
