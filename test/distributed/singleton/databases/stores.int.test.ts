import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { connectClient } from "../../../support/databases/clients.ts";
import { startDatabase } from "../../../support/databases/databases.ts";
import { startProxy } from "../../../support/databases/proxy.ts";
import { root } from "../../../root.ts";
import { eventually } from "../../../support/eventually.ts";
import { createFree, holder, HOUR_MS, testStoreContract } from "../store_contract.ts";
import { needs } from "./requirement.ts";

/** Returns the commands that write a lease as the first release with lease stores wrote it. */
function readSample(file: string): string {
  return readFileSync(join(root(), "test/distributed/singleton/fixtures", file), "utf8").trim();
}

const SETUPS = [
  ["postgres", "pg"],
  ["pgbouncer", "pg"],
  ["redis", "redis"],
  ["redis", "ioredis"],
] as const;

for (const [kind, clientKind] of SETUPS) {
  test(`the lease store for ${kind} through ${clientKind}`, needs(kind), async (t) => {
    await using database = await startDatabase(kind);
    await using client = await connectClient(clientKind, database.port);
    const { store } = client;

    await t.test("grants a free lease to one of many processes that start together", async () => {
      const clients = await Promise.all(
        Array.from({ length: 8 }, () => connectClient(clientKind, database.port)),
      );
      await Promise.all(clients.map(({ store }) => store.read("race")));
      await createFree(store, "race");
      const epochs = await Promise.all(
        clients.map(({ store }, index) => store.claim("race", holder(`${index}`), HOUR_MS)),
      );
      await Promise.all(clients.map((client) => client[Symbol.asyncDispose]()));
      assert.equal(epochs.filter((epoch) => epoch !== undefined).length, 1);
    });

    await testStoreContract(t, store, database.wipe);

    await t.test("does not grant a held lease after a crash of the server", async () => {
      await createFree(store, "crash");
      // Redis restarts from this snapshot, in which the lease is free.
      if (kind === "redis") await database.run("SAVE");
      assert.ok(await store.claim("crash", holder("a"), HOUR_MS));
      await database.restart();
      await eventually("the reconnection", () => store.read("crash").then(() => true));
      assert.equal(await store.claim("crash", holder("b"), HOUR_MS), undefined);
      assert.equal(await store.claim("crash", holder("b"), HOUR_MS), undefined);
    });

    await t.test("continues from the stored sample", async () => {
      await database.wipe();
      const runId = kind === "redis" && /run_id:(\w+)/.exec(`${await database.run("INFO")}`)![1];
      const sample = readSample(kind === "redis" ? "leases.redis" : "leases.sql");
      await database.run(sample.replace("RUN_ID", `${runId}`));
      const [epoch, info] = [4_102_444_800_000, '{"machine":"web-1","addresses":"192.0.2.1:4711"}'];
      assert.deepEqual(await store.read("cron"), { epoch, info });
      await store.release("cron", "0b0e5a52-6f0c-4d0b-9a55-3c1f6f1f7d10");
      assert.equal(await store.claim("cron", holder("b"), HOUR_MS), epoch + 1);
    });

    await t.test("replaces a silent connection, and names a refused one", async () => {
      using link = await startProxy(database.port);
      await using own = await connectClient(clientKind, link.port);
      const read = () => own.store.read("cron", 100);
      const expected = await own.store.read("cron");
      link.hang();
      for (let count = 0; count < 3; count++) await assert.rejects(read(), /no \w+ within/);
      link.resume();
      assert.deepEqual(await eventually("a reply", read), expected);
      link[Symbol.dispose]();
      await eventually("the cause", () => read().catch((error) => /ECONNREFUSED/.test(error)));
    });

    if (kind === "pgbouncer") return;
    await t.test("names the missing permissions, and needs no others", async () => {
      const isRedis = kind === "redis";
      await database.wipe();
      await database.run(isRedis ? "ACL SETUSER app on >test" : "CREATE ROLE app LOGIN");
      await using restricted = await connectClient(clientKind, database.port, "app");
      const claim = () => restricted.store.claim("cron", holder("a"), 1);
      const needed = isRedis ? /needs the commands EVAL, / : /permission denied.*needs SELECT, /;
      await assert.rejects(claim(), needed);
      if (isRedis) await database.run("ACL SETUSER app +eval +time +hmget ~troupe:lease:*");
      else await store.read("cron");
      await assert.rejects(claim(), needed);
      await database.run(
        isRedis ? "ACL SETUSER app +hset" : "GRANT SELECT, INSERT, UPDATE ON troupe_leases TO app",
      );
      await eventually("a claim", claim);
    });
  });
}
