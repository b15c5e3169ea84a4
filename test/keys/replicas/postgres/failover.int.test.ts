import assert from "node:assert/strict";
import { test } from "node:test";
import { startDatabase } from "../../../support/databases/databases.ts";
import { startProxy } from "../../../support/databases/proxy.ts";
import { PostgresLane } from "../../../../src/distributed/database/postgres.ts";
import { DatabaseChanged } from "../../../../src/keys/replicas/database/database.ts";
import { Primary } from "../../../../src/keys/replicas/database/primary.ts";
import { unrefTimeout } from "../../../../src/actors/runtime/threads/clock.ts";
import { eventually } from "../../../support/eventually.ts";
import { needs } from "../../../distributed/singleton/databases/requirement.ts";
import { openService, untilShared } from "./service.ts";

/** No renewal happens during a test, so only the timeline can reveal a failover. */
const HOUR_MS = 3_600_000;

test("postgresStorage() with a standby", needs("postgres"), async (t) => {
  await using primary = await startDatabase("postgres");

  await t.test("follows a failover, also while the old primary keeps running", async () => {
    using address = await startProxy(primary.port);
    await using standby = await startDatabase("postgres", { primary });
    await using cut = await openService(primary.port, "cut");
    await using kept = await openService(primary.port, "kept");
    const options = { port: address.port, idleTimeoutMillis: 0 };
    const ahead = await cut.start({ pool: cut.createPool(options), ttl: HOUR_MS });
    const unaware = await kept.start({ pool: kept.createPool(options), ttl: 1_000 });
    await ahead.key("a/k").set(1);
    const promoted = cut.createPool({ port: standby.port });
    const read = async (schema: string) =>
      (await promoted.query(`SELECT value FROM ${schema}.troupe_state`)).rows[0]?.value;
    await eventually("replication", () => read("cut"));
    await standby.run("SELECT pg_promote()");
    await ahead.key("a/k").set(100);
    address.redirect(standby.port);
    const sessions = "FROM pg_stat_activity WHERE application_name = 'cut'";
    await eventually(
      "closed connections",
      async () => (await cut.sql(`SELECT pg_terminate_backend(pid) ${sessions}`)).length === 0,
    );

    await assert.rejects(ahead.key("a/k").add());
    assert.equal(await eventually("a reply", () => ahead.key("a/k").get()), 1);
    assert.equal(await read("cut"), "1");
    assert.match(ahead.warnings.join(), /new primary server. Recent writes may be lost/);

    await eventually("a warning", () => /new primary/.test(unaware.warnings.join()));
    await eventually("a write", () => unaware.key("a/k").set(7).then(() => true));
    assert.equal(await read("kept"), "7");
  });

  async function requireStandby(name: string): Promise<AsyncDisposable> {
    await primary.run(`ALTER SYSTEM SET synchronous_standby_names = '${name}'`);
    await primary.run("SELECT pg_reload_conf()");
    return { [Symbol.asyncDispose]: async () => void await requireStandby("") };
  }

  await t.test("acknowledges no write whose wait for the standby was cancelled", async () => {
    await using service = await openService(primary.port, "cancelled");
    const pool = service.createPool({ options: "-c client_min_messages=error" });
    const replica = await service.start({ pool, ttl: HOUR_MS });
    await replica.key("a/k").add();
    let isSettled = false;
    let added: Promise<number>;
    {
      await using _absent = await requireStandby("absent");
      const marker = service.createPool({ max: 1 });
      const cancel = async () =>
        (await service.sql(
          "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'",
        )).length;
      // The server applies the setting some time after `pg_reload_conf()` has returned.
      await eventually("waiting commits", async () => {
        if (marker.idleCount === marker.totalCount) void marker.query("SELECT lo_create(0)");
        return await cancel() > 0;
      });
      added = replica.key("a/k").add().finally(() => isSettled = true);
      let cancelled = 0;
      await eventually("retries", async () => isSettled || (cancelled += await cancel()) > 8);
      assert.equal(isSettled, false);
    }
    assert.equal(await added, 2);
    assert.match(replica.warnings.join(), /standby has not confirmed/);
  });

  await t.test("leaves few connections waiting for an absent standby", async () => {
    await using service = await openService(primary.port, "absent");
    const pool = service.createPool();
    const replica = await service.start({ pool, ttl: 1_000 });
    await untilShared([replica]);
    {
      await using _absent = await requireStandby("absent");
      await eventually("a waiting commit", async () => await service.countWaiting("SyncRep") > 0);
      let requests = 0;
      pool.on("acquire", () => requests++);
      await eventually("further attempts", () => requests > 20);
      assert.ok(await service.countWaiting("SyncRep") <= 2);
    }
    await untilShared([replica]);
  });

  await t.test("works on a server that hides its timeline", async () => {
    await using service = await openService(primary.port, "hidden");
    await service.sql(`CREATE USER app; GRANT ALL ON SCHEMA hidden TO app;
      REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn FROM PUBLIC`);
    const replica = await service.start({ pool: service.createPool({ user: "app" }) });
    await replica.addAll(1);
    assert.deepEqual(replica.warnings, []);
  });

  await t.test("repeats no request on a server that was adopted after it was sent", async () => {
    await using other = await startDatabase("postgres");
    await using former = await openService(primary.port, "former");
    await using next = await openService(other.port, "next");
    const timers = { setTimeout: unrefTimeout };
    const limits = { timeout: 30_000 };
    const pool = next.createPool();
    const lane = new PostgresLane(pool, timers);
    const server = new Primary(pool, timers, limits);
    await server.adopt(new PostgresLane(former.createPool(), timers));
    const request = server.run(lane, async (guard) => {
      await server.adopt(lane);
      return await lane.query("SELECT", [], limits, [guard]);
    });
    await assert.rejects(request, DatabaseChanged);
  });

  await t.test("keeps its keys after a restart, whatever the format of dates", async () => {
    await using service = await openService(primary.port, "restarted");
    const pool = service.createPool({ options: "-c DateStyle=SQL,DMY -c TimeZone=Asia/Kolkata" });
    const replica = await service.start({ pool, ttl: HOUR_MS });
    await replica.addAll(1);
    const { members } = await replica.status();
    await primary.restart();
    await replica.addAll(2);
    assert.doesNotMatch(replica.warnings.join(), /reloaded/);
    assert.deepEqual((await replica.status()).members, members);
  });
});
