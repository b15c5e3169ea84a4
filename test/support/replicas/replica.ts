// One process of a counter service. It reads requests from stdin and replies on stdout, as lines of
// JSON. At the end of its input, it shuts down and must exit by itself.

import process from "node:process";
import { createInterface } from "node:readline";
import pg from "pg";
import {
  actor,
  type ActorContext,
  connectMachines,
  createSystem,
  type JobAttempt,
  jobQueue,
  keyed,
  postgresStorage,
  type QueueRate,
  refuse,
  supervisor,
} from "../../../src/mod.ts";
import type { Ending } from "./bank.ts";

export interface ReplicaOptions {
  /** The loopback port of PostgreSQL. */
  readonly port: number;
  /** Without these options, the process has no actors, and runs one `UPDATE` for each call. */
  readonly troupe?: TroupeOptions;
  /** The URL of the bank. With it, each `transfer` also starts a job that calls the bank. */
  readonly bank?: string | undefined;
}

export interface TroupeOptions {
  readonly ttl: number;
  /** The milliseconds for each call, and for a running method to finish before its key moves. */
  readonly timeout: number;
  readonly placement: "local" | "thread";
  /** If set, the jobs wait in the queue `bank`, which has these limits. */
  readonly queue?: QueueLimits;
}

export interface QueueLimits {
  readonly concurrency: number;
  readonly rate: QueueRate;
}

/**
 * `add` uses `set()`, and `addAfterCall` first reads the key `other`. `assignBoth` also sends to
 * `other`. `transfer` does so with a ledger entry for both keys, and `decline` then refuses.
 */
export interface Call {
  readonly key: string;
  readonly method:
    | "get"
    | "add"
    | "addSlowly"
    | "addAfterCall"
    | "assign"
    | "assignBoth"
    | "transfer"
    | "decline";
  readonly other?: string | undefined;
  /** The idempotency key. */
  readonly id?: string | undefined;
}

/** Calls that the process makes itself for `ms` milliseconds. The reply is their number. */
export interface Load {
  readonly method: Call["method"];
  readonly isIdempotent?: boolean;
  readonly keys: number;
  readonly callers: number;
  readonly ms: number;
}

/** The reply is the number of running actors of a `keyed()` child or a queue. */
export interface Census {
  readonly child: string;
}

export type Request = Call | Load | Census;

export type Reply = { readonly value: number } | {
  readonly error: string;
  readonly delivered?: string;
};

interface Service {
  call(call: Call): Promise<number>;
  countActors?(child: string): Promise<number>;
  stop?(): Promise<unknown>;
}

type Counter = Record<Call["method"] | "record", (...args: string[]) => number>;

const SLOW_METHOD_MS = 1_500;
/** Outlasts every fault of the trial. */
const IDEMPOTENT_TIMEOUT_MS = 80_000;

async function pay(id: string, { idempotencyKey, signal }: JobAttempt): Promise<string> {
  const headers = { "idempotency-key": idempotencyKey };
  const response = await fetch(`${bank}/${id}`, { method: "POST", headers, signal });
  const receipt = await response.text();
  return response.ok ? receipt : refuse("rejected");
}

async function startTroupe(
  pool: pg.Pool,
  { ttl, timeout, placement, queue: limits }: TroupeOptions,
): Promise<Service> {
  const storage = postgresStorage(pool, { ttl });
  const queue = limits && jobQueue({ name: "bank", storage, ...limits });
  const start = actor(async (ctx: ActorContext) => {
    const count = await ctx.state(0);
    const add = (): Promise<number> => count.set(count.value + 1).then(() => count.value);
    // With a new ID for each entry, a job that ends twice leaves two.
    const end = (...ending: Ending): void =>
      ctx.entries("endings").set(crypto.randomUUID(), ending);
    const payment = ctx.job("payment", {
      run: pay,
      done: (receipt, id) => end(id, receipt),
      failed: (_error, id) => end(id, null),
      queue,
      concurrency: queue === undefined ? 16 : Infinity,
    });
    function record(id: string): number {
      ctx.entries<string>("ledger").set(++count.value, id);
      return count.value;
    }
    function transfer(other: string, id: string): number {
      ctx.registry.via<Counter>(`counter/${other}`).send.record(id);
      if (bank !== undefined) payment.start(id);
      return record(id);
    }
    return {
      get: () => count.value,
      add,
      assign: () => ++count.value,
      assignBoth(other: string): number {
        ctx.registry.via<Counter>(`counter/${other}`).send.assign();
        return ++count.value;
      },
      record,
      transfer,
      decline(other: string, id: string): never {
        transfer(other, id);
        refuse("declined");
      },
      addSlowly: () => ctx.sleep(SLOW_METHOD_MS).then(add),
      addAfterCall: (other: string) =>
        ctx.registry.via<Counter>(`counter/${other}`).with({ timeout }).ask.get().then(add),
    };
  });
  const counters = keyed({ name: "counter", start, storage, shutdown: timeout });
  const system = await createSystem({
    root: supervisor({}, queue ? [queue, counters] : [counters]),
  });
  await connectMachines(system, {
    passphrase: "trial passphrase",
    listen: "127.0.0.1:0",
    placement,
  });
  return {
    call: ({ key, method, other = "", id = "" }) =>
      system.registry.via<Counter>(`counter/${key}`)
        .with(id ? { timeout: IDEMPOTENT_TIMEOUT_MS, idempotencyKey: id } : { timeout })
        .ask[method](other, id),
    countActors: async (child) =>
      (await system.inspect()).nodes.flatMap(({ actors }) => actors).filter(({ keyed }) =>
        keyed === child
      ).length,
    stop: () => system.shutdown(),
  };
}

function startPlain(pool: pg.Pool): Service {
  const update = "UPDATE plain SET count = count + 1 WHERE key = $1 RETURNING count";
  const once =
    `WITH request AS (INSERT INTO requests VALUES ($2) ON CONFLICT DO NOTHING RETURNING id)
    UPDATE plain SET count = count + 1 WHERE key = $1 AND EXISTS (TABLE request) RETURNING count`;
  // Locking in a fixed order avoids deadlocks.
  const both = `WITH locked AS (SELECT key FROM plain WHERE key IN ($1, $2) ORDER BY key FOR UPDATE)
    UPDATE plain SET count = count + 1 + ($1 = $2)::int
    WHERE key = ANY(ARRAY(TABLE locked)) RETURNING count`;
  function toQuery({ key, method, other, id }: Call): pg.QueryConfig {
    if (id) return { name: "once", text: once, values: [key, id] };
    if (other) return { name: "both", text: both, values: [key, other] };
    return { ...method === "assign" && { name: "update" }, text: update, values: [key] };
  }
  return { call: async (call) => (await pool.query(toQuery(call))).rows[0].count };
}

async function runLoad(service: Service, load: Load): Promise<number> {
  const { method, isIdempotent, keys, callers, ms } = load;
  const chooseKey = (): string => `k${Math.floor(Math.random() * keys)}`;
  const end = performance.now() + ms;
  let calls = 0;
  await Promise.all(Array.from({ length: callers }, async () => {
    for (; performance.now() < end; calls++) {
      const other = method === "assignBoth" ? chooseKey() : undefined;
      const id = isIdempotent ? crypto.randomUUID() : undefined;
      await service.call({ key: chooseKey(), method, other, id });
    }
  }));
  return calls;
}

function serve(service: Service, request: Request): Promise<number> {
  if ("child" in request) return service.countActors!(request.child);
  return "key" in request ? service.call(request) : runLoad(service, request);
}

const { port, troupe, bank }: ReplicaOptions = JSON.parse(process.argv[2]!);
const login = { host: "127.0.0.1", port, user: "postgres", database: "postgres" };
const pool = new pg.Pool({ ...login, max: troupe ? 3 : 10, idleTimeoutMillis: 0 });
const service = troupe ? await startTroupe(pool, troupe) : startPlain(pool);
for await (const line of createInterface({ input: process.stdin })) {
  const [id, request]: [number, Request] = JSON.parse(line);
  void serve(service, request)
    .then((value) => ({ value }), ({ message, delivered }) => ({ error: message, delivered }))
    .then((reply: Reply) => console.log(JSON.stringify([id, reply])));
}
await service.stop?.();
await pool.end();
