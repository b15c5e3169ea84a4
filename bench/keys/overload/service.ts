// A counter service with default options. It prints its peak rate, makes a call for each line of its
// input, and prints a sample as JSON every second.

import process from "node:process";
import { createInterface } from "node:readline";
import pg from "pg";
import {
  type ActorError,
  createSystem,
  fromModule,
  keyed,
  moduleUrl,
  postgresStorage,
  sqliteStorage,
  supervisor,
} from "../../../src/mod.ts";
import type counter from "./counter.ts";

export interface ServiceOptions {
  /** The path of an SQLite file, or the loopback port of PostgreSQL. */
  readonly database: string | number;
  readonly keys: number;
  readonly method: "set" | "assign";
  readonly hasThread: boolean;
}

/** The totals since the load began, and the current memory. */
export interface Sample {
  readonly ms: number;
  readonly succeeded: number;
  readonly undelivered: number;
  readonly uncertain: number;
  readonly rss: number;
}

const PEAK_MS = 2_000;

const { database, keys, method, hasThread }: ServiceOptions = JSON.parse(process.argv[2]!);
const storage = typeof database === "string" ? sqliteStorage(database) : postgresStorage(
  new pg.Pool({ host: "127.0.0.1", port: database, user: "postgres", database: "postgres" }),
);
const start = fromModule<typeof counter>(moduleUrl("./counter.ts", import.meta.url));
const placement = hasThread ? { pool: "keys" } : "local";
const { registry } = await createSystem({
  root: supervisor({}, [keyed({ name: "counter", start, storage, placement })]),
  threads: hasThread ? { keys: { size: 1 } } : {},
});

function call(key: number): Promise<void> {
  return registry.via<Record<typeof method, () => void>>(`counter/${key}`).ask[method]();
}

async function measureRate(): Promise<number> {
  const startedAt = performance.now();
  let calls = 0;
  await Promise.all(Array.from({ length: keys === 1 ? 64 : 1_000 }, async () => {
    while (performance.now() < startedAt + PEAK_MS) await call(calls++ % keys);
  }));
  return calls * 1_000 / (performance.now() - startedAt);
}

console.log(Math.max(await measureRate(), await measureRate(), await measureRate()));
const startedAt = performance.now();
const totals = { succeeded: 0, undelivered: 0, uncertain: 0 };
setInterval(() => {
  const { rss } = process.memoryUsage();
  console.log(JSON.stringify({ ms: performance.now() - startedAt, rss, ...totals }));
}, 1_000);
createInterface({ input: process.stdin }).on("close", () => process.exit()).on(
  "line",
  (key) =>
    call(Number(key)).then(
      () => totals.succeeded++,
      ({ delivered }: ActorError) => totals[delivered === "no" ? "undelivered" : "uncertain"]++,
    ),
);
