// The replicas of a service as actor systems in this process, on one schema of a shared server.

import assert from "node:assert/strict";
import { after, before, describe } from "node:test";
import pg from "pg";
import { type Database, startDatabase } from "../../../support/databases/databases.ts";
import {
  actor,
  child,
  connectMachines,
  type ConnectOptions,
  createSystem,
  keyed,
  keyedStatus,
  postgresStorage,
  supervisor,
} from "../../../../src/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { needs } from "../../../distributed/singleton/databases/requirement.ts";

export const KEYS = Array.from({ length: 40 }, (_, index) => `k${index}`);
/** Outlasts every wait of a test, so that no test passes or fails because a lease has expired. */
const LONG_TTL_MS = 60_000;

export const counter = actor(async (ctx) => {
  const count = await ctx.state(0);
  const add = () => count.set(count.value + 1).then(() => count.value);
  let produced = 0;
  ctx.onAlarm(add);
  return {
    add,
    /** Adds 1 and an entry in one transaction. */
    append() {
      ctx.entries("items").set(++count.value, true);
      return count.value;
    },
    get: () => count.value,
    alarm: () => count.alarm,
    set: (value: number, alarm?: number) => count.set(value, { alarm }),
    delete: () => count.delete(),
    /** Adds 1 to each of the named keys through nested calls, and then to this key. */
    async addAlong([next, ...rest]: string[]) {
      if (next) await ctx.registry.via(next).with({ timeout: 30_000 }).ask.addAlong(rest);
      return await add();
    },
    askAtStop(name: string) {
      ctx.onTerminate(async () => {
        const outcome = await ctx.registry.via(name).ask.get().catch(({ code }) => code);
        await count.set(outcome);
      });
    },
    async *numbers() {
      while (true) yield produced++;
    },
    produced: () => produced,
  };
});

interface ReplicaOptions {
  readonly names?: readonly string[];
  readonly pool?: pg.Pool | pg.Client;
  readonly ttl?: number;
  readonly callsOnly?: boolean;
  /** Default: the replica does not call `connectMachines()`. */
  readonly connect?: Partial<ConnectOptions>;
}

export type Service = Awaited<ReturnType<typeof openService>>;
export type Replica = Awaited<ReturnType<Service["start"]>>;

/** Declares concurrent tests that share a server. `open` returns a service with an empty schema. */
export function describeOnServer(
  title: string,
  declare: (open: () => Promise<Service>) => void,
  kind: "postgres" | "pgbouncer" = "postgres",
): void {
  describe(title, { ...needs(kind), concurrency: 3 }, () => {
    let server: Database;
    let schemas = 0;
    before(async () => void (server = await startDatabase(kind)));
    after(() => server[Symbol.asyncDispose]());
    declare(() => openService(server.port, `service_${++schemas}`));
  });
}

export async function openService(port: number, schema: string) {
  const login = { host: "127.0.0.1", port, user: "postgres", database: "postgres" };
  const cleanups: (() => unknown)[] = [];

  function createPool(options: pg.PoolConfig = {}): pg.Pool {
    const pool = new pg.Pool({ ...login, application_name: schema, max: 3, ...options });
    cleanups.push(() => pool.end());
    return pool.on("error", () => {});
  }

  async function connect(): Promise<pg.Client> {
    const client = new pg.Client(login).on("error", () => {});
    await client.connect();
    cleanups.push(() => client.end());
    await client.query(`SET search_path = ${schema}`);
    return client;
  }

  async function start(options: ReplicaOptions = {}) {
    const { names = ["a"], pool = createPool(), ttl = LONG_TTL_MS, callsOnly } = options;
    const storage = postgresStorage(pool, { schema, ttl, callsOnly });
    const children = names.map((name) => keyed({ name, start: counter, storage }));
    const app = child({ name: "app", id: "app", start: supervisor({}, children) });
    const warnings: string[] = [];
    const system = await createSystem({
      root: supervisor({}, [app]),
      onCrash: false,
      onEvent: ({ kind, data }) => kind === "storage.warning" && warnings.push(data.message),
    });
    cleanups.push(() => system.shutdown());
    const connection = options.connect && await connectMachines(system, {
      passphrase: "test passphrase",
      listen: "127.0.0.1:0",
      placement: "local",
      ...options.connect,
    });
    const key = (name: string, timeout = 30_000) => system.registry.via(name).with({ timeout }).ask;
    return {
      system,
      connection,
      warnings,
      key,
      status: (name = "a") => keyedStatus(system.registry, name),
      /** Adds 1 to all `KEYS` of a child, and asserts their new value. */
      async addAll(expected: number, name = "a") {
        const counts = await Promise.all(KEYS.map((each) => key(`${name}/${each}`).add()));
        assert.deepEqual(counts, KEYS.map(() => expected));
      },
    };
  }

  const admin = await connect();
  const sql = async (text: string) => (await admin.query(text)).rows;
  await sql(`CREATE SCHEMA ${schema}`);
  return {
    port,
    schema,
    createPool,
    connect,
    start,
    sql,
    /** Returns the number of this service's statements that wait for `event`. */
    countWaiting: async (event: "transactionid" | "PgSleep" | "SyncRep") =>
      (await sql(`SELECT FROM pg_stat_activity
        WHERE application_name = '${schema}' AND wait_event = '${event}'`)).length,
    async [Symbol.asyncDispose]() {
      for (const cleanup of cleanups.reverse()) await cleanup();
    },
  };
}

/** Waits until exactly these replicas share the shards of a child, and all of them know it. */
export async function untilShared(replicas: readonly Replica[], name = "a"): Promise<void> {
  await eventually(`shared shards of ${name}`, async () => {
    for (const replica of replicas) {
      const status = await replica.status(name);
      const shares = status.members.map(({ shards }) => shards).filter((count) => count > 0);
      const isEven = shares.length === replicas.length && Math.min(...shares) > 128 / shares.length;
      assert.ok(status.ready && isEven, JSON.stringify(status));
      assert.equal(shares.reduce((sum, count) => sum + count), 256);
    }
    return true;
  }, { intervalMs: 50 });
}
