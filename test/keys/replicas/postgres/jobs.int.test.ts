import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { join } from "node:path";
import { it } from "node:test";
import { shardOf } from "../../../../src/keys/replicas/table.ts";
import {
  actor,
  copyStorage,
  createSystem,
  jobQueue,
  keyed,
  postgresStorage,
  queueControl,
  sqliteStorage,
  storedKeys,
  supervisor,
} from "../../../../src/mod.ts";
import { SAMPLE_ENTRIES, SAMPLE_FAILED } from "../../jobs/sample_1.ts";
import { COUNT_ROWS, describeJobs, ODD_KEY, startOffice } from "../../jobs/storage_contract.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDir } from "../../../support/temp_dir.ts";
import { FORMAT_1_TABLES } from "./format_1.ts";
import { describeOnServer } from "./service.ts";

const SHARD = shardOf("ada", 256);
const INSERT_SAMPLE = SAMPLE_ENTRIES.map((
  { collection, id, value },
) => `INSERT INTO troupe_entries VALUES ('/jobs/office', 'ada', sha256('/jobs/office/ada'),
    '${collection}', '\\x${id}', ${value.length}, '${value}');`).join("") +
  `INSERT INTO troupe_messages (name, key, shard, status, due, body) VALUES
  ('/jobs/office', 'ada', ${SHARD}, 'delayed', 1000, '{}'),
  ('office', 'ada', ${SHARD}, 'failed', 0, '${SAMPLE_FAILED}')`;

describeOnServer("jobs on PostgreSQL", (open) => {
  async function openStorage() {
    const service = await open();
    return {
      ...service,
      storage: postgresStorage(service.createPool(), { schema: service.schema, ttl: 60_000 }),
      countRows: async () => Number((await service.sql(COUNT_ROWS))[0].count),
      insertSample: () => service.sql(INSERT_SAMPLE),
    };
  }

  describeJobs(openStorage);

  it("sends no statement in a caller's async context, where a tracer would export it", async () => {
    await using service = await open();
    const request = new AsyncLocalStorage();
    const seen = new Set();
    const pool = service.createPool().on("connect", (client) => {
      const query = client.query.bind(client);
      client.query = (...args) => (seen.add(request.getStore()), query(...args));
    });
    await using app = await startOffice(postgresStorage(pool, { schema: service.schema }));
    await request.run("traced", () => app.ask.start({ name: "x" }));
    await request.run("traced", () => app.logOf(1));
    assert.deepEqual([...seen], [undefined]);
  });

  it("starts a stopped key for its queued job, but not a deleted key", async () => {
    await using service = await openStorage();
    const { storage } = service;
    const queue = jobQueue({ name: "mail", storage });
    const mailed = [];
    const start = actor(async (ctx, key) => {
      const starts = await ctx.state(0);
      starts.value++;
      const run = () => void mailed.push(key);
      const mail = ctx.job("mail", { queue, concurrency: Infinity, group: () => key, run });
      return { signUp: () => mail.start(null) };
    });
    const users = keyed({ name: "user", start, storage });
    await using system = await createSystem({ root: supervisor({}, [queue, users]) });
    const control = queueControl(system.registry, queue);
    const stored = storedKeys(system.registry, users);
    await control.pause();
    for (const key of ["deleted", "stopped"]) {
      await system.registry.via(users, key).with({ timeout: 60_000 }).ask.signUp();
    }
    await eventually("both tickets", async () => (await control.status()).waiting === 2);
    await stored.delete("deleted");
    await stored.set("stopped", 0);
    await control.resume();
    await eventually("an empty queue", async () => {
      const { waiting, running } = await control.status();
      return waiting + running === 0;
    });
    assert.deepEqual([mailed, await stored.list()], [["stopped"], ["stopped"]]);
  });

  it("receives the jobs from copyStorage()", async () => {
    await using service = await openStorage();
    await using folder = await tempDir();
    const from = sqliteStorage(join(folder.path, "state.db"));
    {
      await using app = await startOffice(from);
      await app.ask.startAll([[{ ms: 1e9 }, { id: 1 }], [{}, { id: 2 }], [{ name: "copied" }]]);
    }
    await copyStorage(from, service.storage);
    await using app = await startOffice(service.storage);
    assert.deepEqual(await app.ask.abortAll([2, 1]), [true, true]);
    assert.deepEqual(await app.logOf(1), ["done copied"]);
  });

  it("names the missing SQL if the role cannot create tables", async () => {
    await using service = await open();
    await service.sql(`${FORMAT_1_TABLES}; CREATE USER plain;
      GRANT USAGE ON SCHEMA ${service.schema} TO plain;
      GRANT ALL ON ALL TABLES IN SCHEMA ${service.schema} TO plain`);
    const pool = service.createPool({ user: "plain" });
    await using app = await startOffice(postgresStorage(pool, { schema: service.schema }));
    await assert.rejects(app.ask.start({}), /jobs.* run the SQL under "Additions"/);
    await app.ask.note("saved");
    assert.deepEqual((await app.stored.get(ODD_KEY)).value, ["saved"]);
    assert.equal(await app.stored.delete(ODD_KEY), true);
  });
});
