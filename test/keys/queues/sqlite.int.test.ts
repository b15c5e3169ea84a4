import assert from "node:assert/strict";
import { test } from "node:test";
import { loadDriver } from "../../../src/keys/storage/sqlite/driver.ts";
import {
  createSystem,
  fromModule,
  jobQueue,
  keyed,
  moduleUrl,
  queueControl,
  sqliteStorage,
  supervisor,
} from "../../../src/mod.ts";
import { mailer } from "./mailer.ts";
import * as sample1 from "./sample_1.ts";
import * as sample3 from "./sample_3.ts";

function start(connection, limits, options = {}) {
  const storage = sqliteStorage(connection);
  const args = (key) => key === "ordered" ? { key, concurrency: 1 } : { key, hasGroups: true };
  const queue = jobQueue({ name: "mail", storage, ...limits });
  const mailers = keyed({ name: "mailer", start: mailer, storage, args, ...options });
  return createSystem({ root: supervisor({}, [queue, mailers]), threads: { keys: { size: 2 } } });
}

function waitForRuns(system, count) {
  const runs = [];
  return new Promise((resolve) =>
    system.on("mailer", ({ data }) => runs.push(data) === count && resolve(runs))
  );
}

async function openSample({ SAMPLE_STATE, SAMPLE_ENTRIES, SAMPLE_MESSAGES }) {
  const connection = new (loadDriver())(":memory:");
  await (await start(connection)).shutdown();
  const insert = (sql, values) => connection.prepare(sql).run(...values);
  for (const [name, key, value, alarm] of SAMPLE_STATE) {
    insert("INSERT INTO troupe_state VALUES (?, ?, ?, ?)", [
      name,
      key,
      JSON.stringify(value),
      alarm,
    ]);
  }
  const withSize = (row) => {
    const json = JSON.stringify(row.at(-1));
    return [...row.slice(0, -1), json.length, json];
  };
  for (const row of SAMPLE_ENTRIES) {
    insert("INSERT INTO troupe_entries VALUES (?, ?, ?, ?, ?, ?)", withSize(row));
  }
  for (const row of SAMPLE_MESSAGES) {
    const columns = "name, key, status, due, size, body";
    insert(`INSERT INTO troupe_messages (${columns}) VALUES (?, ?, ?, ?, ?, ?)`, withSize(row));
  }
  return connection;
}

test("a queue runs the jobs of the first stored format", async () => {
  const connection = await openSample(sample1);
  {
    await using system = await start(connection);
    const control = queueControl(system.registry, "mail");
    const finished = waitForRuns(system, 6);
    assert.equal((await control.status()).isPaused, true);
    assert.equal(await system.registry.via("mailer/ada").ask.cancel("next"), true);
    assert.equal(await system.registry.via("mailer/ada").ask.cancel("retry"), false);
    await control.resume();
    const runs = (await finished).map(({ name, attempt }) => `${name} ${attempt}`);
    assert.ok(runs.indexOf("first 1") < runs.indexOf("second 1"));
    const expected = ["delayed 1", "first 1", "retried 2", "running 1", "second 1", "waiting 1"];
    assert.deepEqual(runs.toSorted(), expected);
  }
  connection.close();
});

test("a queue runs the waiting, offered and running jobs of release 0.1.0", async () => {
  const connection = await openSample(sample3);
  {
    await using system = await start(connection, { concurrency: 2 }, { args: (key) => ({ key }) });
    const runs = await waitForRuns(system, 5);
    const expected = ["first", "offered", "running", "second", "third"];
    assert.deepEqual(runs.map(({ name }) => name).toSorted(), expected);
  }
  connection.close();
});

test("a queue orders the attempts of keys on worker threads", async () => {
  await using system = await start(
    ":memory:",
    { concurrency: 1 },
    {
      start: fromModule(moduleUrl("./mailer.ts", import.meta.url), "mailer"),
      placement: { pool: "keys" },
    },
  );
  const control = queueControl(system.registry, "mail");
  const finished = waitForRuns(system, 4);
  await control.pause();
  for (const key of ["a", "b"]) {
    const { ask } = system.registry.via(`mailer/${key}`).with({ timeout: 60_000 });
    await ask.start({ name: 1, group: key }, { name: 2, group: key });
  }
  await control.resume();
  const runs = await finished;
  for (const key of ["a", "b"]) {
    assert.deepEqual(runs.filter((run) => run.key === key).map(({ name }) => name), [1, 2]);
  }
});
