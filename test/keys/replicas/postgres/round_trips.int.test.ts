// The database may be far away, so the number of requests must not grow with the number of children.

import assert from "node:assert/strict";
import { it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { isAbandoned } from "../../../../src/keys/replicas/table.ts";
import { actor, createSystem, keyed, postgresStorage, supervisor } from "../../../../src/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { joinMember, ROW } from "./member.ts";
import { describeOnServer, type Service, untilShared } from "./service.ts";

const names = Array.from({ length: 20 }, (_, n) => `c${n}`);
const DELAY_MS = 30;

/** Returns a pool that delays, counts and can hold back its requests. */
function createDistantPool(service: Service) {
  const link = { requests: [] as string[], gate: undefined as Promise<void> | undefined };
  class Client extends pg.Client {
    override async query(request) {
      link.requests.push(request.text);
      await Promise.all([sleep(DELAY_MS), link.gate]);
      return await super.query(request);
    }
  }

  /** Asserts that at most `limit` requests are sent while `work` runs. */
  async function assertRequests(limit: number, work: () => Promise<unknown>): Promise<void> {
    link.requests = [];
    await work();
    assert.ok(link.requests.length <= limit, `${link.requests.length} requests`);
  }

  /** Returns a function that lets the requests pass again. */
  function hold(): () => void {
    let release!: () => void;
    link.gate = new Promise((resolve) => release = resolve);
    return release;
  }
  return { pool: service.createPool({ Client }), link, assertRequests, hold };
}

/** Names the schema, because PgBouncer may run the query on a connection without the search path. */
async function assertHandedOver({ sql, schema }: Service): Promise<void> {
  const shards = await sql(`SELECT owner, epoch FROM ${schema}.troupe_shards`);
  assert.ok(shards.length > 0);
  assert.deepEqual(shards.filter(({ owner, epoch }) => isAbandoned([owner, Number(epoch)])), []);
}

for (const kind of ["postgres", "pgbouncer"] as const) {
  describeOnServer(`a replica with 20 children on ${kind}`, (open) => {
    it("needs few requests until its first reply, and stops its children without any", async () => {
      await using service = await open();
      await (await joinMember(service)).database.read(names);
      await service.sql(`DELETE FROM ${service.schema}.troupe_members`);
      const { pool, assertRequests, hold } = createDistantPool(service);
      let replica;
      await assertRequests(21, async () => {
        replica = await service.start({ names, pool });
        assert.equal(await replica.key("c19/k").add(), 1);
      });

      const release = hold();
      const stopped = replica.system.shutdown({ timeout: 60_000 });
      // The child that stops last waits for the shards of all children.
      await eventually(
        "the stop of 19 children",
        async () => await replica.system.registry.whereis("c1") === undefined,
      ).finally(release);
      await assertRequests(10, () => stopped);
      await assertHandedOver(service);
      const members = await service.sql(`TABLE ${service.schema}.troupe_members`);
      assert.deepEqual([members, replica.warnings], [[], []]);
    });
  }, kind);
}

describeOnServer("the round trips of replicas", (open) => {
  it("are few in a failover", async () => {
    await using service = await open();
    await (await joinMember(service)).database.read(names);
    await service.sql("UPDATE troupe_shards SET owner = 'm'");
    const { pool, assertRequests } = createDistantPool(service);
    const replica = await service.start({ names, pool });
    await eventually("readiness", async () => (await replica.status("c19")).ready);
    await service.sql("UPDATE troupe_members SET expires = now() WHERE id = 'm'");
    await assertRequests(18, async () => assert.equal(await replica.key("c19/k").add(), 1));
  });

  it("are few in a shutdown with a successor", async () => {
    await using service = await open();
    const { pool, link } = createDistantPool(service);
    const leaving = await service.start({ names, pool, connect: {} });
    const staying = await service.start({ names, connect: {} });
    for (const name of names) await untilShared([leaving, staying], name);
    await staying.addAll(1, "c19");
    link.requests = [];
    await leaving.system.shutdown({ timeout: 60_000 });
    const ofMembership = link.requests.filter((text) => text.includes("troupe_members"));
    assert.ok(ofMembership.length < names.length, `${ofMembership.length} requests`);
    await assertHandedOver(service);
    await staying.addAll(2, "c19");
  });

  it("do not release a shard before the last save of its key", async () => {
    await using service = await open();
    const { pool } = createDistantPool(service);
    const storage = postgresStorage(pool, { schema: service.schema, ttl: 60_000 });
    const start = actor(async (ctx) => {
      const state = await ctx.state("running");
      ctx.onTerminate(() => sleep(10 * DELAY_MS).then(() => state.set("stopped")));
      return { open() {} };
    });
    const children = names.slice(0, 3).map((name) => keyed({ name, start, storage }));
    await using system = await createSystem({ root: supervisor({}, children) });
    for (const child of children) {
      await system.registry.via(child, "k").with({ timeout: 30_000 }).ask.open();
    }
    await system.shutdown({ timeout: 60_000 });
    const values = (await service.sql("TABLE troupe_state")).map(({ value }) => JSON.parse(value));
    assert.deepEqual(values, ["stopped", "stopped", "stopped"]);
    await assertHandedOver(service);
  });

  it("give a child that restarts during a shutdown its shards in a new epoch", async () => {
    await using service = await open();
    const { pool } = createDistantPool(service);
    const { system, key, warnings } = await service.start({ names: ["a", "b"], pool });
    const readEpoch = async () =>
      (await service.sql("SELECT min(epoch) FROM troupe_shards WHERE name = 'a'"))[0].min;
    await key("a/k").add();
    const epoch = await readEpoch();
    let outcome;
    await system.spawn(actor((ctx) => {
      ctx.onTerminate(async () => {
        const app = ctx.registry.via("app").with({ timeout: 30_000 }).ask;
        await app.terminateChild("a");
        await app.restartChild("a");
        const count = await ctx.registry.via("a/k").with({ timeout: 30_000 }).ask.add();
        outcome = { count, isNewEpoch: await readEpoch() > epoch };
      });
      return {};
    }));
    await system.shutdown({ timeout: 60_000 });
    assert.deepEqual([outcome, warnings], [{ count: 2, isNewEpoch: true }, []]);
  });

  it("let a save pass the removals of expired outcomes, and omit needless removals", async () => {
    await using service = await open();
    const { pool, link } = createDistantPool(service);
    const { database, open: openTable } = await joinMember(service, pool);
    const table = await openTable();
    await service.sql(`INSERT INTO troupe_outcomes
      SELECT 'c' || n, 'k', 'i', 'i', 1, '1' FROM generate_series(0, 9) n`);
    const countRemovals = () => link.requests.filter((text) => /WITH removed/.test(text)).length;
    const removed = Promise.all(names.map((name) => database.removeOutcomes(name, 2, 9)));
    await eventually("a removal", () => countRemovals() > 0, { intervalMs: 1 });
    const before = countRemovals();
    await table.save("k", { row: ROW });
    assert.ok(countRemovals() - before <= 2);
    assert.deepEqual(await removed, names.map((_, n) => n < 10 ? 1 : 0));
    assert.equal(countRemovals(), 10);
  });

  it("are shared by reads with different results, of which the server rejects one", async () => {
    await using service = await open();
    const { pool, assertRequests } = createDistantPool(service);
    const { database, open: openTable } = await joinMember(service, pool);
    await (await openTable()).save("k", { row: ROW });
    const readAll = () =>
      Promise.all([
        database.hasName("missing"),
        database.load([{ name: "a", key: "k" }]),
        database.listKeys("a", "", undefined, 9, false),
        database.hasName("a"),
      ]);
    const expected = [false, [ROW], ["k"], true];
    await assertRequests(1, async () => assert.deepEqual(await readAll(), expected));
    const rejected = assert.rejects(database.listFailed("a", -1), /must not be negative/);
    assert.deepEqual(await readAll(), expected);
    await rejected;
  });
});
