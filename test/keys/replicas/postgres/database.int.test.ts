// The simulation is only valid if its database behaves like PostgreSQL, so both share a contract.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { clockStart, threadClock } from "../../../../src/actors/runtime/threads/mod.ts";
import { VERSION } from "../../../../src/actors/util/version.ts";
import type { Write } from "../../../../src/keys/replicas/database/key_data.ts";
import type { Database } from "../../../../src/keys/replicas/database/database.ts";
import { MemoryDatabase } from "../../../../src/keys/replicas/database/memory_database.ts";
import { PostgresDatabase } from "../../../../src/keys/replicas/database/postgres_database.ts";
import { Schema } from "../../../../src/keys/replicas/database/schema.ts";
import { NEWCOMER, shardOf } from "../../../../src/keys/replicas/table.ts";
import { eventually } from "../../../support/eventually.ts";
import { describeOnServer, KEYS, type Service } from "./service.ts";

const TTL_MS = 100_000;
const NAME = "cart\\'";
const SERVING = { ...NEWCOMER, machine: "m", names: [NAME], serves: [NAME] };
const EXPIRE = "UPDATE troupe_members SET expires = now()";

function write(key: string, value?: string, alarm: number | null = null): Write {
  return {
    name: NAME,
    key,
    shard: shardOf(key, 256),
    commit: { row: value ? { value, alarm } : null },
  };
}

/** Saves that change the key `x`. */
const SAVES = {
  "a batch": [write("x", "2"), write("y", "2")],
  "a deletion": [write("x")],
};

const readShards = async (database: Database) => (await database.read([NAME])).shards.get(NAME)!;
const loadValues = async (database: Database, ...keys: string[]) =>
  (await database.load(keys.map((key) => write(key)))).map((row) => row?.value);

/** Tries to move the shard of `x`, and returns its owner afterwards. */
async function move(database: Database, id: string, to: string | null, epochOffset = 0) {
  const { shard } = write("x");
  const epoch = (await readShards(database))[shard]![1] + epochOffset;
  await database.move(id, [{ name: NAME, shard, epoch, to }]);
  return (await readShards(database))[shard]![0];
}

/** Adds the members `a` and `b`. The member `a` owns all shards, and has saved 1 for `x`. */
async function populate(database: Database): Promise<Database> {
  for (const id of ["a", "b"]) {
    await database.join(id);
    await database.renew(id, 1, SERVING);
  }
  const shards = await readShards(database);
  await database.move(
    "a",
    shards.map(([, epoch], shard) => ({ name: NAME, shard, epoch, to: "a" })),
  );
  assert.equal(await database.save("a", 0, [write("x", "1")]), true);
  return database;
}

type Case = (database: Database, expireAll: () => unknown) => Promise<void>;

const CONTRACT: Record<string, Case> = {
  async "ignores a delayed renewal, and the renewal of a removed member"(database) {
    assert.equal(await database.renew("a", 3, SERVING), true);
    assert.equal(await database.renew("a", 2, NEWCOMER), false);
    await database.remove("b");
    assert.equal(await database.renew("b", 2, SERVING), false);
    const [{ leftMs, ...member }, ...others] = (await database.read([])).members;
    assert.deepEqual([member, others], [{ id: "a", ...SERVING }, []]);
    assert.ok(leftMs > TTL_MS / 2 && leftMs <= TTL_MS);
  },
  async "removes only expired members, and frees their shards"(database, expireAll) {
    assert.equal(await database.remove(null), false);
    await expireAll();
    await database.renew("b", 2, SERVING);
    assert.equal(await database.remove(null), true);
    assert.deepEqual((await database.read([])).members.map(({ id }) => id), ["b"]);
    assert.ok((await readShards(database)).every(([owner]) => owner === null));
  },
  async "moves an own or free shard, in its epoch, to a member that accepts it"(database) {
    const [, epoch] = (await readShards(database))[write("x").shard]!;
    assert.equal(await move(database, "b", "b"), "a");
    assert.equal(await move(database, "a", "b", -1), "a");
    assert.equal(await move(database, "a", "b"), "b");
    await database.renew("a", 2, NEWCOMER);
    assert.equal(await move(database, "b", "a"), null);
    assert.equal(await move(database, "removed", "removed"), null);
    assert.equal(await move(database, "a", "a"), "a");
    assert.ok((await readShards(database))[write("x").shard]![1] >= epoch + 4);
  },
  async "saves and deletes in one batch, and loads in the requested order"(database) {
    assert.equal(await database.save("a", 0, [write("y", "2"), write("x"), write("z", "3")]), true);
    assert.deepEqual(await loadValues(database, "z", "x", "y", "z"), ["3", undefined, "2", "3"]);
  },
  async "lists the alarms of some shards in pages"(database) {
    const alarms = { p: 5, q: 5, r: 5, s: 0, t: null, u: 9, foreign: 6 };
    const writes = Object.entries(alarms).map(([key, alarm]) => write(key, "1", alarm));
    await database.save("a", 0, writes);
    const shards = writes.slice(0, -1).map(({ shard }) => shard);
    const list = async (alarm: number, key: string, limit: number) =>
      (await database.listAlarms(NAME, shards, { alarm, key }, limit)).map(({ key }) => key);
    assert.deepEqual(await list(0, "", 3), ["s", "p", "q"]);
    assert.deepEqual(await list(5, "q", 9), ["q", "r", "u"]);
    assert.deepEqual(await database.load([write("s")]), [{ value: "1", alarm: 0 }]);
  },
  "rejects the saves of a removed member": rejectsSavesAfter((database) => database.remove("a")),
  "rejects the saves of a former owner": rejectsSavesAfter((database) => move(database, "a", "b")),
  "rejects the saves of an earlier generation": rejectsSavesAfter(async (database) => {
    await database.advance("a", 1);
    await database.advance("a", 0);
    assert.equal(await database.save("a", 1, [write("z", "1")]), true);
  }),
};

function rejectsSavesAfter(change: (database: Database) => Promise<unknown>): Case {
  return async (database) => {
    await change(database);
    for (const writes of Object.values(SAVES)) {
      assert.equal(await database.save("a", 0, writes), false);
      assert.deepEqual(await loadValues(database, "x", "y"), ["1", undefined]);
    }
  };
}

describe("MemoryDatabase", () => {
  for (const [title, run] of Object.entries(CONTRACT)) {
    it(title, async () => {
      let now = 0;
      const database = new MemoryDatabase(256, TTL_MS).serve({ wall: () => now });
      await run(await populate(database), () => now += TTL_MS);
    });
  }
});

function connect(service: Service, pool = service.createPool()): Database {
  const settings = { pool, schema: new Schema(service.schema), ttl: TTL_MS };
  return new PostgresDatabase(settings, threadClock(clockStart()));
}

describeOnServer("PostgresDatabase", (open) => {
  for (const [title, run] of Object.entries(CONTRACT)) {
    it(title, async () => {
      await using service = await open();
      await run(await populate(connect(service)), () => service.sql(EXPIRE));
    });
  }

  for (const [form, writes] of Object.entries(SAVES)) {
    it(`holds the fence until the commit of ${form}, without blocking a renewal`, async () => {
      await using service = await open();
      const [owner, other] = [await populate(connect(service)), connect(service)];
      await service.sql(`CREATE TABLE resumed ();
        CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS
          'BEGIN WHILE NOT EXISTS (TABLE resumed) LOOP PERFORM pg_sleep(0.02); END LOOP; RETURN NULL; END';
        CREATE TRIGGER pause AFTER UPDATE OR DELETE ON troupe_state EXECUTE FUNCTION pause()`);
      const saved = owner.save("a", 0, writes);
      let advanced;
      try {
        await eventually("the paused save", async () => await service.countWaiting("PgSleep") > 0);
        assert.equal(await owner.renew("a", 2, SERVING), true);
        await service.sql(`${EXPIRE} WHERE id = 'a'`);
        assert.equal(await other.remove(null), false);
        advanced = other.advance("a", 1);
        await eventually("the lock", async () => await service.countWaiting("transactionid") > 0);
      } finally {
        await service.sql("INSERT INTO resumed DEFAULT VALUES");
      }
      await advanced;
      assert.deepEqual(await loadValues(other, "x"), [writes[0]!.commit.row?.value]);
      assert.deepEqual([await saved, await other.remove(null)], [true, true]);
    });
  }

  it("frees the shards of removed members while foreign keys are disabled", async () => {
    await using service = await open();
    const pool = service.createPool({ options: "-c session_replication_role=replica" });
    const database = await populate(connect(service, pool));
    assert.equal(await move(database, "a", "b"), "b");
    await database.remove("b");
    assert.equal((await readShards(database))[write("x").shard]![0], null);
    assert.equal(await move(database, "a", "a"), "a");
    await service.sql(EXPIRE);
    assert.equal(await database.remove(null), true);
    assert.ok((await readShards(database)).every(([owner]) => owner === null));
  });

  it("lets a replica take the shards of a member that is missing, and announce its release", async () => {
    await using service = await open();
    const first = await service.start();
    await first.addAll(1);
    await first.system.shutdown();
    await service.sql(`SET session_replication_role = replica;
      UPDATE troupe_shards SET owner = 'crashed.1'`);
    await (await service.start()).addAll(2);
    const members = await service.sql("SELECT info ->> 'release' AS release FROM troupe_members");
    assert.deepEqual(members, [{ release: VERSION }]);
  });

  it("rejects saves to shards whose rows are missing, as after a restore", async () => {
    await using service = await open();
    const database = await populate(connect(service));
    await rejectsSavesAfter(() => service.sql("DELETE FROM troupe_shards"))(database, () => {});
  });

  it("limits a load by the size of its values", async () => {
    await using service = await open();
    const database = await populate(connect(service));
    await service.sql(`INSERT INTO troupe_state
      SELECT name, n, 0, repeat('1', 3000000) FROM troupe_state, generate_series(1, 3) n`);
    const values = await loadValues(database, "missing", "1", "2", "3");
    assert.deepEqual(values.map((value) => value?.length), [undefined, 3e6, 3e6]);
  });

  it("reads few rows of a table that has outgrown its statistics and plans", async () => {
    await using service = await open();
    const pool = service.createPool({ max: 1 });
    const database = await populate(connect(service, pool));
    async function countRowsRead(): Promise<number> {
      await database.save("a", 0, [write("x", "1")]);
      await database.save("a", 0, KEYS.map((key) => write(key, "1")));
      await loadValues(database, ...KEYS);
      await database.save("a", 0, KEYS.map((key) => write(key)));
      await database.listAlarms(NAME, [0, 1], { alarm: 0, key: "" }, 9);
      await pool.query("SELECT pg_stat_force_next_flush()");
      const [{ count }] = await service.sql(`SELECT seq_tup_read + idx_tup_fetch AS count
        FROM pg_stat_user_tables WHERE relid = 'troupe_state'::regclass`);
      return Number(count);
    }
    await service.sql(
      "ALTER TABLE troupe_state SET (autovacuum_enabled = off); ANALYZE troupe_state",
    );
    for (let round = 0; round < 8; round++) await countRowsRead();
    const shards = Array.from({ length: 50_000 }, (_, index) => write(`${index + 1}`).shard);
    await service.sql(`INSERT INTO troupe_state SELECT name, n, s, '1', n
      FROM troupe_state, unnest('{${shards}}'::int[]) WITH ORDINALITY w (s, n)`);
    const count = await countRowsRead();
    assert.ok(count < 25_000, `${count} rows`);
  });
});
