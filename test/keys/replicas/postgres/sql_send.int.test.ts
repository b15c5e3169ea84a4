import assert from "node:assert/strict";
import { test } from "node:test";
import type pg from "pg";
import {
  type CallOptions,
  connectMachines,
  createSystem,
  fromModule,
  keyed,
  moduleUrl,
  postgresStorage,
  type SqlTransaction,
  supervisor,
} from "../../../../src/mod.ts";
import { simulate } from "../../../../src/testing.ts";
import { cart, type clerk } from "../../storage/sql_send_actors.ts";
import { eventually } from "../../../support/eventually.ts";
import { describeOnServer, type Service } from "./service.ts";

async function start(service: Service, callsOnly = false, pool: pg.Pool = service.createPool()) {
  const storage = postgresStorage(pool, { schema: service.schema, ttl: 60_000, callsOnly });
  const carts = keyed({ name: "cart", start: cart, storage });
  const system = await createSystem({ root: supervisor({}, [carts]), onCrash: false });
  const of = (key = "ada") => system.registry.via(carts, key).with({ timeout: 30_000 });
  return {
    system,
    of,
    send: (transaction: SqlTransaction, item: string, options?: CallOptions) =>
      of().with({ transaction, ...options }).send.add(item),
    /** Waits until no committed message is left, and returns the items of the key. */
    async settle(key?: string) {
      const left = () => service.sql(`SELECT FROM ${service.schema}.troupe_messages`);
      await eventually("the delivery of all messages", async () => (await left()).length === 0);
      return await of(key).ask.list();
    },
    [Symbol.asyncDispose]: async () => void await system.shutdown(),
  };
}

async function begin(service: Service): Promise<pg.Client> {
  const client = await service.connect();
  await client.query("BEGIN");
  return client;
}

for (const kind of ["postgres", "pgbouncer"] as const) {
  describeOnServer(`send in a transaction on ${kind}`, (open) => {
    test("takes effect only after a commit, even right after the first start", async () => {
      await using service = await open();
      const client = await begin(service);
      await using app = await start(service);
      await app.send(client, "rolled back");
      await client.query("ROLLBACK; BEGIN");
      await app.send(client, "first");
      await client.query("SAVEPOINT attempt");
      await app.send(client, "undone");
      await client.query("ROLLBACK TO attempt");
      await app.send(client, "second");
      await client.query("COMMIT");
      assert.deepEqual(await app.settle(), ["first", "second"]);
    });

    test("a transaction that outlasts a poll and a later commit loses nothing", async () => {
      await using service = await open();
      await using app = await start(service);
      // Without a connection to the owner, only a poll can deliver the messages of this process.
      await using sender = await start(service, true);
      await app.of().ask.list();
      const [slow, quick] = [await begin(service), await begin(service)];
      await sender.send(slow, "slow");
      await sender.send(quick, "quick");
      await quick.query("COMMIT");
      assert.deepEqual(await app.settle(), ["quick"]);
      await slow.query("COMMIT");
      await sender.system.shutdown();
      assert.deepEqual(await app.settle(), ["quick", "slow"]);
    });
  }, kind);
}

describeOnServer("the call option transaction on PostgreSQL", (open) => {
  test("supports delay, idempotencyKey, meta and any text", async () => {
    await using service = await open();
    await using app = await start(service);
    const client = await begin(service);
    const text = "\0 \\ \ud800 ' \" $1 ? é";
    await app.send(client, "once", { idempotencyKey: "id" });
    await app.send(client, "once", { idempotencyKey: "id" });
    await app.send(client, "meta", { meta: { suffix: "!" } });
    await app.of(text).with({ transaction: client }).send.add(text);
    await app.of("late").with({ transaction: client, delay: 100 }).send.add("delayed");
    const delayed = await client.query("SELECT key FROM troupe_messages WHERE status = 'delayed'");
    assert.deepEqual(delayed.rows, [{ key: "late" }]);
    await client.query("COMMIT");
    assert.deepEqual(await app.settle(), ["once", "meta!"]);
    assert.deepEqual(await app.settle(text), [text]);
    assert.deepEqual(await app.settle("late"), ["delayed"]);
  });

  test("reaches the keys of another replica", async () => {
    await using service = await open();
    await using first = await start(service);
    await using second = await start(service);
    for (const [machine, { system }] of Object.entries({ first, second })) {
      const listen = "127.0.0.1:0";
      await connectMachines(system, {
        machine,
        passphrase: "test passphrase",
        listen,
        placement: "local",
      });
    }
    await eventually("two owners", async () => {
      return (await service.sql("SELECT DISTINCT owner FROM troupe_shards WHERE owner IS NOT NULL"))
        .length === 2;
    });
    const keys = Array.from({ length: 20 }, (_, n) => `k${n}`);
    const client = await begin(service);
    for (const key of keys) await first.of(key).with({ transaction: client }).send.add(key);
    await client.query("COMMIT");
    for (const key of keys) assert.deepEqual(await first.settle(key), [key]);
  });

  test("runs its statements at once, needs only INSERT, and never retries", async () => {
    await using service = await open();
    await using app = await start(service);
    const client = await begin(service);
    await app.send(client, "first");
    const role = `${service.schema}_sender`;
    await client.query(`CREATE ROLE ${role}; GRANT USAGE ON SCHEMA ${service.schema} TO ${role};
      GRANT INSERT ON troupe_messages TO ${role}; SET LOCAL ROLE ${role}`);
    await app.send({ query: (text, values) => client.query(text, values) }, "ORM");
    await Promise.all([app.send(client, "not awaited"), client.query("COMMIT")]);
    const calls: [string, string[]][] = [];
    const conflict = Object.assign(new Error("could not serialize access"), { code: "40001" });
    const query = (text: string, values: string[]) => {
      calls.push([text, values]);
      return Promise.reject(conflict);
    };
    const failed = app.send({ query }, "failed");
    assert.equal(calls.length, 2);
    await assert.rejects(failed, (error) => error === conflict);
    const shapes = calls.map(([text, values]) => [text.match(/[$?]\d*/g), values.length]);
    assert.deepEqual(shapes, [[["$1"], 1], [["$1"], 1]]);
    assert.deepEqual(await app.settle(), ["first", "ORM", "not awaited"]);
  });

  test("a callsOnly process sends while its own pool cannot connect", async () => {
    await using service = await open();
    await using app = await start(service);
    await app.of().ask.list();
    await using sender = await start(service, true, service.createPool({ user: "unknown" }));
    const client = await begin(service);
    await sender.send(client, "no lease");
    await client.query("COMMIT");
    assert.deepEqual(await app.settle(), ["no lease"]);
  });

  test("a callsOnly process without a connection gets no warning, but its asks fail", async () => {
    await using service = await open();
    const owner = await service.start();
    await owner.key("a/k").add();
    const sender = await service.start({ callsOnly: true, ttl: 3_000 });
    await assert.rejects(sender.key("a/k", 8_000).get(), /must call connectMachines\(\)/);
    assert.deepEqual(sender.warnings.filter((warning) => /unreachable/.test(warning)), []);
  });

  test("a worker thread can send, but must await", async () => {
    await using service = await open();
    await using app = await start(service);
    const url = moduleUrl("../../storage/sql_send_actors.ts", import.meta.url);
    const worker = await app.system.spawn(fromModule<typeof clerk>(url, "clerk"), undefined, {
      placement: "thread",
    });
    const { sendOnPostgres } = worker.with({ timeout: 30_000 }).ask;
    assert.equal(await sendOnPostgres(service.port, "rolled back", "ROLLBACK", true), "stored");
    assert.match(await sendOnPostgres(service.port, "forgotten", "ROLLBACK", false), /not awaited/);
    assert.equal(await sendOnPostgres(service.port, "committed", "COMMIT", true), "stored");
    assert.deepEqual(await app.settle(), ["committed"]);
  });

  test("rejects each misuse with advice", async () => {
    await using service = await open();
    await using app = await start(service);
    await app.of().ask.list();
    assert.throws(() => app.send(service.createPool(), "x"), /is a pool.*pool\.connect\(\)/);
    const idle = await service.connect();
    assert.throws(() => app.send(idle, "x"), /no open transaction.*BEGIN/);
    const unknown = app.system.registry.via("typo/a").with({ transaction: await begin(service) });
    await assert.rejects(unknown.send.add("x"), /no keyed\(\) child.*Start the child first/);
    const foreign = await service.createPool({ database: "template1" }).connect();
    await foreign.query("BEGIN");
    await assert.rejects(app.send(foreign, "x"), /no table troupe_messages.*same database/)
      .finally(() => foreign.release(true));
    assert.deepEqual(await app.settle(), []);
  });

  test("rejects a query function that does not run its statement", async () => {
    await using service = await open();
    await using app = await start(service);
    const client = await begin(service);
    const build = (text, values) => ({ then: (...all) => client.query(text, values).then(...all) });
    const mistakes = [
      (text, values) => void build(text, values),
      (text, values) => Promise.resolve().then(() => void build(text, values)),
      (text, values) => ({ execute: () => build(text, values) }),
    ];
    for (const query of mistakes) await assert.rejects(app.send({ query }, "lost"), /Add return/);
    await app.send({ query: build }, "returned");
    await app.send({ query: async (text, values) => void await build(text, values) }, "awaited");
    await client.query("COMMIT");
    assert.deepEqual(await app.settle(), ["returned", "awaited"]);
  });

  test("a query function stores nothing outside the transaction", async () => {
    await using service = await open();
    await using app = await start(service);
    await app.of().ask.list();
    const [client, pool] = [await begin(service), service.createPool({ max: 1 })];
    const through = (target): SqlTransaction => ({
      query: (text, values) => target.query(text, values),
    });
    const outside = { name: "TransactionError", message: /outside a transaction.*await send/ };
    await assert.rejects(app.send(through(pool), "on the pool"), outside);
    await Promise.all([app.send(through(client), "first"), app.send(through(client), "second")]);
    await client.query("COMMIT");
    await assert.rejects(app.send(through(client), "after the commit"), outside);
    assert.deepEqual(await app.settle(), ["first", "second"]);
  });

  test("a query function may reject rows, like none() of pg-promise", async () => {
    await using service = await open();
    await using app = await start(service);
    const client = await begin(service);
    async function query(text: string, values: string[]): Promise<null> {
      const { rows } = await client.query(text, values);
      assert.deepEqual(rows, []);
      return null;
    }
    await app.send({ query }, "stored");
    await client.query("COMMIT");
    assert.deepEqual(await app.settle(), ["stored"]);
  });

  test("an unawaited send through a query function ends with its transaction", async () => {
    await using service = await open();
    await using app = await start(service);
    await app.of().ask.list();
    const client = await service.connect();
    const query = (text: string, values: string[]) => client.query(text, values);
    for (const end of ["ROLLBACK", "COMMIT"]) {
      await client.query("BEGIN");
      await Promise.all([app.send({ query }, end), client.query(end)]);
    }
    assert.deepEqual(await app.settle(), ["COMMIT"]);
  });

  test("an ORM's error that quotes the statement reaches the caller unchanged", async () => {
    await using service = await open();
    await using app = await start(service);
    const query = (text: string) =>
      text.startsWith("INSERT")
        ? Promise.reject(new Error(`Failed: ${text}`))
        : Promise.resolve([]);
    await assert.rejects(app.send({ query }, "x"), { message: /^Failed: INSERT/ });
  });

  test("the first send does not wait for the connection that its transaction holds", async () => {
    await using service = await open();
    await using app = await start(service);
    await app.of().ask.list();
    const pool = service.createPool({ max: 1 });
    const client = await pool.connect();
    await client.query("BEGIN");
    await using sender = await start(service, true, pool);
    // The setup gives up only after 18 seconds.
    await sender.of().with({ transaction: client, timeout: 10_000 }).send.add("first")
      .then(() => client.query("COMMIT")).finally(() => client.release());
    assert.deepEqual(await app.settle(), ["first"]);
  });

  test("rejects the client on which troupe runs its own statements", async () => {
    await using service = await open();
    const pool = service.createPool();
    const shared = { query: pool.query.bind(pool) };
    await using app = await start(service, false, shared as pg.Pool);
    assert.throws(() => app.send(shared, "x"), /passed to postgresStorage\(\)/);
  });
});

test("simulated replicas store the message without calling the client", async () => {
  const query = () => assert.fail("the database was called");
  const carts = keyed({ name: "cart", start: cart, storage: postgresStorage({ query }) });
  await using world = await simulate({ seed: 1, root: supervisor({}, [carts]) });
  const ada = world.registry.via(carts, "ada");
  await ada.with({ transaction: { query } }).send.add("simulated");
  await world.advance(1_000);
  assert.deepEqual(await ada.ask.list(), ["simulated"]);
});
