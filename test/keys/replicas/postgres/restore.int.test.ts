import assert from "node:assert/strict";
import { it, test } from "node:test";
import { startDatabase } from "../../../support/databases/databases.ts";
import { startProxy } from "../../../support/databases/proxy.ts";
import { eventually } from "../../../support/eventually.ts";
import { needs } from "../../../distributed/singleton/databases/requirement.ts";
import { describeOnServer, openService, type Service, untilShared } from "./service.ts";

/** No regular renewal happens during a test, so only a save can reveal a restore. */
const HOUR_MS = 3_600_000;

/** Returns a function that restores the current rows. Like a disk snapshot, it keeps the timeline. */
async function takeSnapshot({ sql }: Service): Promise<() => Promise<unknown>> {
  const tables = ["members", "shards", "state", "entries", "batches"];
  const forEach = (write: (table: string) => string) => sql(tables.map(write).join(";"));
  await forEach((table) => `CREATE TABLE saved_${table} AS TABLE troupe_${table}`);
  return () =>
    forEach((table) =>
      `DELETE FROM troupe_${table}; INSERT INTO troupe_${table} TABLE saved_${table}`
    );
}

describeOnServer("postgresStorage() after a restore", (open) => {
  for (const method of ["append", "add"]) {
    it(`does not apply ${method}() to a snapshot that lacks an entry`, async () => {
      await using service = await open();
      const replica = await service.start({ ttl: HOUR_MS });
      const key = replica.key("a/k");
      await key.append();
      const restore = await takeSnapshot(service);
      assert.equal(await key.append(), 2);
      await restore();

      await assert.rejects(key[method]());
      assert.match(replica.warnings.join(), /lost confirmed writes.*all keys are reloaded/);
      assert.equal(await eventually("a reply", () => key.get()), 1);
      assert.equal(await key.append(), 2);
      assert.equal((await service.sql("TABLE troupe_entries")).length, 2);
    });
  }

  for (const method of ["append", "add"]) {
    it(`does not apply ${method}() to a snapshot that lacks a renewal`, async () => {
      await using service = await open();
      const replica = await service.start({ ttl: HOUR_MS });
      const key = replica.key("a/k");
      await key.set(5);
      await service.sql(
        "UPDATE troupe_state SET value = '1'; UPDATE troupe_members SET renewal = 0",
      );
      await assert.rejects(key[method]());
      assert.equal(await eventually("a reply", () => key.get()), 1);
    });
  }

  it("creates the functions that a dump of the tables omits", async () => {
    await using service = await open();
    const { sql, schema } = service;
    const first = await service.start();
    await first.key("a/k").append();
    await first.system.shutdown();
    await sql(`DROP FUNCTION troupe_save, troupe_commit; CREATE USER ${schema};
      GRANT USAGE ON SCHEMA ${schema} TO ${schema};
      GRANT ALL ON ALL TABLES IN SCHEMA ${schema} TO ${schema}`);

    const restricted = await service.start({ pool: service.createPool({ user: schema }) });
    const advice = /troupe_save is missing.*postgres_tables\.md/;
    await eventually("advice", async () => advice.test(`${(await restricted.status()).cause}`));
    await restricted.system.shutdown();

    const owner = await service.start();
    assert.equal(await owner.key("a/k").append(), 2);
  });
});

test("postgresStorage() follows a cutover to another installation", needs("postgres"), async () => {
  await using former = await startDatabase("postgres");
  await using next = await startDatabase("postgres");
  using address = await startProxy(former.port);
  await using target = await openService(next.port, "cutover");
  await using source = await openService(former.port, "cutover");
  const pool = source.createPool({ port: address.port, idleTimeoutMillis: 0 });
  await Promise.all([1, 2, 3].map(() => pool.query("SELECT pg_sleep(0.1)")));
  const replica = await source.start({ pool, ttl: 1_000 });
  await untilShared([replica]);

  address.redirect(next.port);
  await eventually("a warning", () => /new primary/.test(replica.warnings.join()));
  await eventually("a write", () => replica.key("a/k").set(7).then(() => true));
  assert.deepEqual(await target.sql("SELECT value FROM troupe_state"), [{ value: "7" }]);
});
