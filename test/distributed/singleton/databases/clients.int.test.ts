// Lease stores on clients and servers that differ from the guide's.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Redis } from "ioredis";
import pg from "pg";
import { createClient } from "redis";
import { connectClient } from "../../../support/databases/clients.ts";
import { startDatabase } from "../../../support/databases/databases.ts";
import { startProxy } from "../../../support/databases/proxy.ts";
import { postgresLeases, type PostgresPool, redisLeases } from "../../../../src/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { startReplica } from "../replica.ts";
import { createFree, holder, HOUR_MS, testStoreContract } from "../store_contract.ts";
import { needs } from "./requirement.ts";

const host = "127.0.0.1";

const WRAPPERS: Record<string, (client: pg.Client) => PostgresPool> = {
  "a Client": (client) => client,
  "an object with only query": (client) => ({
    query: ({ text, values }) => client.query(text, values),
  }),
  "an adapter that returns only rows": (client) => ({
    query: async (query) => ({ rows: (await client.query(query)).rows }),
  }),
};

test("postgresLeases()", needs("postgres"), async (t) => {
  await using database = await startDatabase("postgres");
  async function connect(setting: string) {
    const options = { host, port: database.port, user: "postgres", binary: true };
    const client = new pg.Client({ ...options, options: `-c ${setting}` });
    await client.connect();
    return Object.assign(client, { [Symbol.asyncDispose]: () => client.end() });
  }

  for (const [kind, wrap] of Object.entries(WRAPPERS)) {
    await t.test(`on ${kind}, with binary results and serializable transactions`, async (t) => {
      await using client = await connect("default_transaction_isolation=serializable");
      const store = postgresLeases(wrap(client));
      await testStoreContract(t, store, database.wipe);
      await createFree(store, "job");
      const claim = (ttl = HOUR_MS) => store.claim("job", holder("a"), ttl);

      await t.test("does not count a claim in a transaction that begins at any moment", async () => {
        const query = client.query.bind(client);
        client.query = async (...args) => {
          if (/INSERT/.test(args[0].text ?? args[0])) await query("BEGIN");
          return await query(...args);
        };
        await assert.rejects(claim(), /inside an open transaction/);
        client.query = query;
        await client.query("ROLLBACK");
      });

      await t.test("waits for a concurrent update, but not for long", async () => {
        await using locker = await connect("application_name=locker");
        await locker.query("BEGIN; UPDATE troupe_leases SET info = info");
        await eventually("the limit", () => claim(100).catch(({ code }) => code === "55P03"));
        const claimed = claim();
        const waiting = "SELECT FROM pg_locks WHERE NOT granted";
        await eventually("the wait", async () => (await locker.query(waiting)).rowCount === 1);
        await locker.query("COMMIT");
        assert.ok(await claimed);
      });
      await database.wipe();
    });
  }

  await t.test("warns if another schema has a live lease of the same name", async () => {
    await database.run('CREATE SCHEMA "App$1"');
    await using inApp = await connect('search_path="App$1"');
    await using inPublic = await connect("search_path=public");
    const other = postgresLeases(inApp);
    await createFree(other, "cron");
    await other.claim("cron", holder("a"), HOUR_MS);
    await using replica = await startReplica(postgresLeases(inPublic));
    await replica.warning(/second instance.*"App\$1".troupe_leases.*search_path/);
  });
});

test("redisLeases() without the INFO command", needs("redis"), async (t) => {
  await using database = await startDatabase("redis");
  await database.run("ACL SETUSER app on >test ~* +@all -@dangerous");
  await using client = await connectClient("redis", database.port, "app");
  await testStoreContract(t, client.store, database.wipe);
});

for (const kind of ["redis", "ioredis"]) {
  test(
    `redisLeases() on ${kind} follows a failover, in the selected database`,
    needs("redis"),
    async () => {
      await using old = await startDatabase("redis");
      await using primary = await startDatabase("redis");
      using link = await startProxy(old.port);
      const socket = { host, port: link.port };
      const client = kind === "redis"
        ? await createClient({ url: `redis://${host}:${link.port}/1` }).connect()
        : new Redis(socket);
      {
        using _closer = { [Symbol.dispose]: () => void client.disconnect() };
        await client.select(3);
        const store = redisLeases(client);
        await createFree(store, "job");
        await old.run(`REPLICAOF ${host} ${primary.port}`);
        link.redirect(primary.port);
        await assert.rejects(store.claim("job", holder("a"), HOUR_MS), /READONLY/);
        await createFree(store, "job");
        assert.match(`${await primary.run("INFO keyspace")}`, /db3:keys=1/);
      }
      const isClosed = async () => !/cmd=eval/.test(`${await primary.run("CLIENT LIST")}`);
      await eventually("the duplicate to close", isClosed, { timeoutMs: 10_000 });
    },
  );
}
