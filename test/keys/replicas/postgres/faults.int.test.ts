import assert from "node:assert/strict";
import { it } from "node:test";
import pg from "pg";
import { startProxy } from "../../../support/databases/proxy.ts";
import { keyed, postgresStorage, supervisor } from "../../../../src/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { FORMAT_1_TABLES } from "./format_1.ts";
import { counter, describeOnServer, type Replica, type Service, untilShared } from "./service.ts";

/** For tests that wait for a time limit. They must also pass if a lease expires. */
const ttl = 3_000;

/** Asserts that `cause` appears in the status, in the error of a call, and in one warning. */
async function assertExplained(replica: Replica, cause: RegExp): Promise<void> {
  const warnings = () => replica.warnings.filter((message) => cause.test(message));
  await eventually(`the cause ${cause}`, async () => {
    assert.ok(warnings().length > 0, replica.warnings.join("\n"));
    const status = await replica.status();
    assert.match(`${status.cause}`, cause);
    await assert.rejects(replica.key("a/k", 1_000).get(), { message: cause, delivered: "no" });
    return !status.ready;
  }, { intervalMs: 100 });
  assert.equal(warnings().length, 1);
}

/** Replaces the addresses that the replicas read from the table. */
function redirectDials(service: Service, address: string): Promise<unknown> {
  return service.sql(`${FORMAT_1_TABLES};
    CREATE FUNCTION block() RETURNS trigger LANGUAGE plpgsql AS
      $$BEGIN NEW.info = NEW.info || '{"addresses": "${address}"}'; RETURN NEW; END$$;
    CREATE TRIGGER block BEFORE UPDATE ON troupe_members FOR EACH ROW EXECUTE FUNCTION block()`);
}

describeOnServer("postgresStorage() with a fault", (open) => {
  it("explains a missing grant, and recovers", async () => {
    await using service = await open();
    await service.sql(`${FORMAT_1_TABLES}; CREATE USER reader;
      GRANT USAGE ON SCHEMA ${service.schema} TO reader;
      GRANT ALL ON ALL TABLES IN SCHEMA ${service.schema} TO reader;
      REVOKE UPDATE ON troupe_state FROM reader`);
    const replica = await service.start({ pool: service.createPool({ user: "reader" }) });
    await assertExplained(replica, /permission denied for table troupe_state.*grant/);
    await service.sql("GRANT UPDATE ON troupe_state TO reader");
    await replica.addAll(1);
    await service.sql("REVOKE UPDATE ON troupe_state FROM reader");
    await assert.rejects(replica.key("a/k").add(), /permission denied/);
    await eventually(
      "not ready",
      async () => /permission denied/.test((await replica.status()).cause),
    );
    await service.sql("GRANT UPDATE ON troupe_state TO reader");
    await untilShared([replica]);
    await replica.addAll(2);
    assert.equal(replica.warnings.length, 1);
  });

  it("warns if connectMachines() was called before the child started", async () => {
    await using service = await open();
    const { system, warnings } = await service.start({ names: [], connect: {} });
    const storage = postgresStorage(service.createPool(), { schema: service.schema, ttl: 60_000 });
    await system.spawn(supervisor({}, [keyed({ name: "a", start: counter, storage })]));
    await eventually("a warning", () => /Call connectMachines\(\) after/.test(warnings.join()));
    await system.shutdown();
  });

  for (
    const [fault, connect, cause] of [
      ["a wrong passphrase", { passphrase: "another passphrase" }, /passphrase/],
      ["a missing connectMachines()", undefined, /call connectMachines\(\)/],
    ] as const
  ) {
    it(`explains ${fault}`, async () => {
      await using service = await open();
      const first = await service.start({ connect: {} });
      await untilShared([first]);
      await assertExplained(await service.start({ ttl, connect }), cause);
      await first.addAll(1);
    });
  }

  it("explains a blocked port, and then a wrong passphrase", async () => {
    await using service = await open();
    using firewall = await startProxy(service.port);
    firewall.hang();
    const address = `127.0.0.1:${firewall.port}`;
    await redirectDials(service, address);
    const first = await service.start({ connect: {} });
    await untilShared([first]);
    const blocked = await service.start({ ttl, connect: { passphrase: "another passphrase" } });
    await assertExplained(blocked, new RegExp(address));
    await service.sql("DROP TRIGGER block ON troupe_members");
    await service.sql(
      `UPDATE troupe_members SET info = info || '{"addresses": "${
        first.connection!.place.addresses[0]
      }"}'`,
    );
    await assertExplained(blocked, /passphrase/);
  });

  it("explains a pool that has no free connection, and recovers", async () => {
    await using service = await open();
    const pool = service.createPool();
    const taken = await Promise.all([pool.connect(), pool.connect(), pool.connect()]);
    const replica = await service.start({ pool, ttl });
    await assertExplained(replica, /the pool is full \(max: 3\)/)
      .finally(() => taken.forEach((client) => client.release()));
    await untilShared([replica]);
  });

  it("explains a Client that has never connected", async () => {
    await using service = await open();
    const pool = new pg.Client({ host: "127.0.0.1", port: service.port });
    await assertExplained(await service.start({ pool, ttl }), /A Client does not connect/);
  });

  it("warns once about a small pool, and serves several children with it", async () => {
    await using service = await open();
    const replica = await service.start({
      pool: service.createPool({ max: 1 }),
      names: ["a", "b"],
    });
    await Promise.all([replica.addAll(1, "a"), replica.addAll(1, "b")]);
    assert.match(replica.warnings.join("\n"), /^.*the pool is too small \(max: 1\).*$/);
  });

  it("moves the shards of a member that the others cannot reach", async () => {
    await using service = await open();
    const isolated = await service.start({ ttl });
    await untilShared([isolated]);
    const others = [await service.start({ connect: {} }), await service.start({ connect: {} })];
    await untilShared(others);
    await others[0]!.addAll(1);
    await assertExplained(isolated, /is unreachable/);
  });

  it("fails only the writes that the database rejects or skips", async () => {
    await using service = await open();
    const replica = await service.start();
    await replica.key("a/kept").add();
    await service.sql(`ALTER TABLE troupe_state ADD CHECK (key <> 'invalid');
      CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
      CREATE TRIGGER skip BEFORE INSERT ON troupe_state
        FOR EACH ROW WHEN (NEW.key = 'skipped') EXECUTE FUNCTION skip();
      CREATE TRIGGER keep BEFORE DELETE ON troupe_state FOR EACH ROW EXECUTE FUNCTION skip()`);
    await Promise.all([
      assert.rejects(replica.key("a/invalid").add(), /check constraint/),
      assert.rejects(replica.key("a/skipped").add(), /skipped the write/),
      assert.rejects(replica.key("a/kept").delete(), /skipped the deletion/),
      replica.key("a/absent").delete(),
      replica.addAll(1),
    ]);
    assert.deepEqual(replica.warnings, []);
  });

  it("acknowledges no write inside a transaction of the application", async () => {
    await using service = await open();
    const client = await service.connect();
    const replica = await service.start({ pool: client });
    await replica.key("a/k").add();
    await client.query("BEGIN");
    const added = replica.key("a/k").add();
    await eventually("a warning", () => /open transaction/.test(replica.warnings.join()));
    await client.query("ROLLBACK");
    assert.equal(await added, 2);
    assert.deepEqual(await service.sql("SELECT value FROM troupe_state"), [{ value: "2" }]);
  });

  it("serves and moves other keys while a row is locked", async () => {
    await using service = await open();
    const replica = await service.start({ connect: {} });
    await Promise.all([replica.key("a/locked").add(), replica.addAll(1)]);
    const locker = await service.connect();
    await locker.query("BEGIN; SELECT FROM troupe_state WHERE key = 'locked' FOR UPDATE");
    const added = replica.key("a/locked", 60_000).add();
    await replica.addAll(2);
    await eventually("a warning", () => /lock timeout/.test(replica.warnings.join()));
    assert.ok(await service.countWaiting("transactionid") <= 1);
    await untilShared([replica, await service.start({ connect: {} })]);
    await locker.query("ROLLBACK");
    assert.equal(await added, 2);
    await replica.addAll(3);
  });

  it("recovers after hung connection attempts", async () => {
    await using service = await open();
    using proxy = await startProxy(service.port);
    proxy.hang();
    const replica = await service.start({
      ttl,
      pool: service.createPool({ port: proxy.port, max: 1 }),
    });
    await assertExplained(replica, /the database failed/);
    proxy.resume();
    await untilShared([replica]);
    await replica.system.shutdown();
  });

  it("does not bring back a deleted row when a save arrives late", async () => {
    await using service = await open();
    const pool = service.createPool();
    let deliverLate: (() => Promise<unknown>) | undefined;
    const query = (request: { text: string }) => {
      if (deliverLate !== undefined || !request.text.includes("-123456")) {
        return pool.query(request);
      }
      deliverLate = () => pool.query(request);
      return Promise.reject(new Error("Connection terminated unexpectedly"));
    };
    const key = (await service.start({ pool: { query } })).key("a/k");
    await key.set(-123_456);
    await key.delete();
    await deliverLate!();
    assert.deepEqual(await service.sql("TABLE troupe_state"), []);
    assert.equal(await key.add(), 1);
  });
});
