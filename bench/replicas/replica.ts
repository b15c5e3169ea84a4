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
  keyed,
  postgresStorage,
  supervisor,
} from "../../src/mod.ts";

export interface ReplicaOptions {
  /** The loopback port of PostgreSQL. */
  readonly port: number;
  /** Without these options, the process has no actors, and runs one `UPDATE` for each call. */
  readonly troupe?: TroupeOptions;
}

export interface TroupeOptions {
  readonly ttl: number;
  /** The timeout of each call in milliseconds. */
  readonly timeout: number;
  readonly placement: "local" | "thread";
}

/** `addAfterCall` first reads the key `other`. `addTogether` is an interleaving method. */
export interface Call {
  readonly key: string;
  readonly method: "get" | "add" | "addSlowly" | "addAfterCall" | "addTogether";
  readonly other?: string;
}

/** Calls that the process makes itself for `ms` milliseconds. The reply is their number. */
export interface Load {
  readonly method: Call["method"];
  readonly keys: number;
  readonly callers: number;
  readonly ms: number;
}

export type Reply = { readonly value: number } | {
  readonly error: string;
  readonly delivered?: string;
};

interface Service {
  call(call: Call): Promise<number>;
  stop?(): Promise<unknown>;
}

type Counter = Record<Call["method"], (other?: string) => number>;

const SLOW_METHOD_MS = 1_500;

async function startTroupe(
  pool: pg.Pool,
  { ttl, timeout, placement }: TroupeOptions,
): Promise<Service> {
  const start = actor(async (ctx: ActorContext) => {
    const count = await ctx.state(0);
    let latest = count.value;
    const add = (): Promise<number> => count.set(++latest).then(() => count.value);
    return {
      get: () => count.value,
      add,
      addTogether: add,
      addSlowly: () => ctx.sleep(SLOW_METHOD_MS).then(add),
      addAfterCall: (other: string) =>
        ctx.registry.via<Counter>(`counter/${other}`).with({ timeout }).ask.get().then(add),
    };
  }, { interleaving: ["addTogether"] });
  const counters = keyed({ name: "counter", start, storage: postgresStorage(pool, { ttl }) });
  const system = await createSystem({ root: supervisor({}, [counters]) });
  await connectMachines(system, {
    passphrase: "trial passphrase",
    listen: "127.0.0.1:0",
    placement,
  });
  return {
    call: ({ key, method, other }) =>
      system.registry.via<Counter>(`counter/${key}`).with({ timeout }).ask[method](other),
    stop: () => system.shutdown(),
  };
}

function startPlain(pool: pg.Pool): Service {
  const update = "UPDATE plain SET count = count + 1 WHERE key = $1 RETURNING count";
  return { call: async ({ key }) => (await pool.query(update, [key])).rows[0].count };
}

async function runLoad(service: Service, { method, keys, callers, ms }: Load): Promise<number> {
  const end = performance.now() + ms;
  let calls = 0;
  await Promise.all(Array.from({ length: callers }, async () => {
    for (; performance.now() < end; calls++) {
      await service.call({ key: `k${Math.floor(Math.random() * keys)}`, method });
    }
  }));
  return calls;
}

const { port, troupe }: ReplicaOptions = JSON.parse(process.argv[2]!);
const login = { host: "127.0.0.1", port, user: "postgres", database: "postgres" };
const pool = new pg.Pool({ ...login, max: troupe ? 3 : 10, idleTimeoutMillis: 0 });
const service = troupe ? await startTroupe(pool, troupe) : startPlain(pool);
for await (const line of createInterface({ input: process.stdin })) {
  const [id, request]: [number, Call | Load] = JSON.parse(line);
  void ("key" in request ? service.call(request) : runLoad(service, request))
    .then((value) => ({ value }), ({ message, delivered }) => ({ error: message, delivered }))
    .then((reply: Reply) => console.log(JSON.stringify([id, reply])));
}
await service.stop?.();
await pool.end();
