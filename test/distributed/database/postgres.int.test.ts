import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { startDatabase } from "../../support/databases/databases.ts";
import { startProxy } from "../../support/databases/proxy.ts";
import { clockStart, threadClock } from "../../../src/actors/runtime/threads/mod.ts";
import { PostgresLane } from "../../../src/distributed/database/postgres.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../singleton/databases/requirement.ts";

const clock = threadClock(clockStart());
const LONG = { timeout: 20_000 };
const SHORT = { timeout: 200 };

for (const kind of ["postgres", "pgbouncer"] as const) {
  test(`a lane on ${kind}`, needs(kind), async (t) => {
    await using database = await startDatabase(kind);
    await database.run(`CREATE TABLE counter AS SELECT 0 AS n;
      ALTER ROLE postgres SET default_transaction_isolation = serializable;
      ALTER ROLE postgres SET standard_conforming_strings = off;
      ALTER ROLE postgres SET synchronous_commit = off`);
    const login = { host: "127.0.0.1", port: database.port, user: "postgres" };
    function open(options: object = {}) {
      const pool = new pg.Pool({ ...login, max: 1, ...options }).on("error", () => {});
      return { pool, lane: new PostgresLane(pool, clock), [Symbol.asyncDispose]: () => pool.end() };
    }

    await t.test("returns any value as text, whatever the pool's parsers", async () => {
      await using own = open({ binary: true, types: { getTypeParser: () => () => "parsed" } });
      const texts = [
        "",
        "NULL",
        "it's",
        "a\\",
        '{"a":"\\""}',
        "$1 $&",
        "$q$",
        "$q0",
        "$q0$q1$",
        "ü😀\n",
      ];
      for (const text of [...texts, null]) {
        const rows = await own.lane.query(`SELECT $1 AS "$2", $2::int8 AS n`, [text, -200], LONG);
        assert.deepEqual(rows, [{ $2: text, n: "-200" }]);
      }
      const rows = await own.lane.query("SELECT unnest($1::text[]) AS v", [[...texts, null]], LONG);
      assert.deepEqual(rows.map(({ v }) => v), [...texts, null]);
      await assert.rejects(own.lane.query("SELECT $1", ["\0"], LONG), { code: "22021" });
    });

    await t.test("runs one durable transaction, and leaves the session unchanged", async () => {
      await using own = open();
      const show = `SELECT concat_ws(', ', current_setting('transaction_isolation'),
        current_setting('synchronous_commit'), current_setting('statement_timeout')) AS v`;
      const before = (await own.pool.query(show)).rows;
      assert.deepEqual(await own.lane.query(show, [], LONG), [{ v: "read committed, on, 16s" }]);
      assert.deepEqual((await own.pool.query(show)).rows, before);
      const failing = own.lane.query("UPDATE counter SET n = 1; SELECT 1 / 0", [], LONG);
      await assert.rejects(failing, { code: "22012" });
      assert.deepEqual(await own.lane.query("TABLE counter", [], LONG), [{ n: "0" }]);
    });

    await t.test("leaves no statement waiting for a lock", async () => {
      await using own = open();
      await using locker = open();
      await locker.pool.query("BEGIN; LOCK counter");
      const limits = { ...LONG, lockTimeout: 10 };
      await assert.rejects(own.lane.query("TABLE counter", [], limits), { code: "55P03" });
      await assert.rejects(own.lane.query("TABLE counter", [], SHORT));
      const waiting = "SELECT FROM pg_locks WHERE NOT granted";
      await eventually("the limit", async () => (await locker.pool.query(waiting)).rowCount === 0);
    });

    await t.test("limits the wait of a check for a lock, and then runs no statement", async () => {
      await using own = open();
      await using locker = open();
      const lock = "pg_advisory_xact_lock(1)";
      await locker.pool.query(`BEGIN; SELECT ${lock}`);
      const limits = { ...LONG, lockTimeout: 10 };
      const update = own.lane.query("UPDATE counter SET n = 1", [], limits, [lock]);
      await assert.rejects(update, { code: "55P03" });
      assert.deepEqual(await own.lane.query("TABLE counter", [], LONG), [{ n: "0" }]);
    });

    await t.test("stays out of a client's transaction", async () => {
      await using own = open();
      const lane = new PostgresLane({ query: (query) => own.pool.query(query) }, clock);
      await own.pool.query("BEGIN");
      await assert.rejects(lane.query("UPDATE counter SET n = 1", [], LONG), { code: "25001" });
      await own.pool.query("COMMIT");
      assert.deepEqual(await lane.query("TABLE counter", [], LONG), [{ n: "0" }]);
    });

    if (kind === "pgbouncer") return;
    await t.test("keeps remote_apply, and always limits the wait for a lock", async () => {
      await using own = open({ options: "-c synchronous_commit=remote_apply" });
      const show = (name: string) => own.lane.query(`SHOW ${name}`, [], LONG);
      assert.deepEqual(await show("synchronous_commit"), [{ synchronous_commit: "remote_apply" }]);
      assert.deepEqual(await show("lock_timeout"), [{ lock_timeout: "16s" }]);
    });

    await t.test("rejects a native connection", async () => {
      await using own = open();
      own.pool.on("connect", (client) => Object.assign(client, { native: {} }));
      await assert.rejects(own.lane.query("SELECT", [], LONG), /pg.native is not supported/);
    });

    await t.test("closes the hung socket of a pipelined connection", async () => {
      using link = await startProxy(database.port);
      await using own = open({ port: link.port, pipeline: true });
      const client = await own.pool.connect();
      client.release();
      link.hang();
      await assert.rejects(own.lane.query("SELECT", [], SHORT), { timedOut: "reply" });
      assert.ok(client.connection.stream.destroyed);
    });

    await t.test("replaces a connection that is read-only or in a transaction", async () => {
      await using own = open();
      const faults = { "25006": "SET default_transaction_read_only = on", "25001": "BEGIN" };
      for (const [code, sql] of Object.entries(faults)) {
        await own.pool.query(sql);
        await assert.rejects(own.lane.query("TABLE counter", [], LONG), { code });
        await own.lane.query("UPDATE counter SET n = 0", [], LONG);
      }
    });

    await t.test("recovers from a hang while other lanes wait for the pool", async () => {
      using link = await startProxy(database.port);
      await using own = open({ port: link.port });
      await own.lane.query("SELECT", [], LONG);
      link.hang();
      const lanes = [own.lane, new PostgresLane(own.pool, clock), own.lane, own.lane];
      const steps = lanes.map((lane) => lane.query("SELECT", [], SHORT).catch((e) => e.timedOut));
      assert.deepEqual((await Promise.all(steps)).sort(), [
        ...Array(3).fill("connection"),
        "reply",
      ]);
      await assert.rejects(own.lane.query("SELECT", [], SHORT), { timedOut: "connection" });
      link.resume();
      await eventually("a reply", () => own.lane.query("SELECT", [], SHORT));
      assert.equal(own.pool.options.connectionTimeoutMillis, undefined);
    });
  });
}
