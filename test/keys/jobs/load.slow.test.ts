// Keys with many jobs, and many keys with jobs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, keyedStatus, sqliteStorage } from "../../../src/mod.ts";
import { MemoryRows, MemoryStore } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import { storageWith } from "../keeper/fake_storage.ts";
import { office as start } from "./office.ts";
import { openOffice, SETTINGS } from "./open_office.ts";

const createJobs = (count, script = {}) =>
  Array.from({ length: count }, (_, name) => [{ name, ...script }]);

test("a backlog is read in pages, and runs in order", async () => {
  const rows = new MemoryRows();
  const readEntries = rows.jobs.readEntries.bind(rows.jobs);
  let reads = 0;
  rows.jobs.readEntries = (key, range) => {
    reads++;
    return readEntries(key, range);
  };
  await using office = await openOffice(() => ({ start, storage: storageWith(() => ({}), rows) }));
  await office.ask.startAll(createJobs(300));
  await office.world.advance(5_000);
  assert.deepEqual(office.names("done"), [...Array(300).keys()]);
  assert.ok(reads < 30, `${reads} reads`);
});

test("jobs that end together encode their schedule together", async (t) => {
  await using office = await openOffice(SETTINGS["on SQLite"], { concurrency: 300 });
  const stringify = t.mock.method(JSON, "stringify");
  await office.ask.startAll(createJobs(300, { ms: 100, failures: 1 }));
  await office.world.advance(500);
  const schedules = stringify.mock.calls.filter((call) => call.arguments[0]?.queues);
  assert.equal(office.failures.length, 300);
  assert.ok(schedules.length < 30, `the schedule was encoded ${schedules.length} times`);
});

test("a lowered concurrency limits the jobs that have already begun", async () => {
  const seen = { running: 0, peak: 0, done: 0 };
  let concurrency = 10;
  const start = actor((ctx) => {
    const job = ctx.job("work", {
      async run(_input, { attempt }) {
        if (attempt === 1) throw Object.assign(new Error("busy"), { retryAfter: 20_000 });
        seen.peak = Math.max(seen.peak, ++seen.running);
        await ctx.sleep(1_000);
        seen.running--;
      },
      done: () => seen.done++,
      concurrency,
    });
    return { start: () => job.start(), log: () => [] };
  });
  await using office = await openOffice(() => ({ start, storage: sqliteStorage(":memory:") }));
  for (let n = 0; n < 10; n++) await office.ask.start();
  await office.world.advance(5_000);
  concurrency = 2;
  await office.world.advance(60_000);
  assert.deepEqual(seen, { running: 0, peak: 2, done: 10 });
});

for (const [where, setting] of Object.entries(SETTINGS)) {
  for (const concurrency of [1, 3]) {
    test(`a busy key ${where} with a concurrency of ${concurrency} lets other keys run`, async () => {
      await using office = await openOffice(setting, { concurrency }, { maxActive: 4 });
      const { world } = office;
      const busy = ["a", "b", "c", "d", "e", "f"];
      for (const key of busy) {
        await world.registry.via(`office/${key}`).ask.startAll(createJobs(400, { ms: 400 }));
      }
      await world.registry.via("office/small").ask.start({ name: "small" });
      await world.advance(25_000);
      const keys = new Set(office.steps("done").map(({ key }) => key));
      assert.deepEqual([...keys].sort(), [...busy, "small"]);
    });
  }
}

for (const hasCompetitor of [false, true]) {
  test(`a long job holds up no other job of its key, ${hasCompetitor ? "with" : "without"} a competitor`, async () => {
    const setting = SETTINGS["on SQLite"];
    await using office = await openOffice(setting, { concurrency: 2 }, { maxActive: 4 });
    const { world, ask } = office;
    await ask.startAll([[{ name: "long", ms: 60_000 }], ...createJobs(20, { ms: 500 })]);
    if (hasCompetitor) await world.registry.via("office/b").ask.start({ name: "other" });
    await world.advance(15_000);
    assert.equal(office.names("done").length, 20);
  });
}

function collectWarnings({ world }) {
  const warnings = [];
  world.system.on("storage.warning", ({ data }) => warnings.push(data.message));
  return warnings;
}

/** Without `watch`, the keeper polls as it does outside a simulation. */
function withPolling() {
  const rows = new MemoryStore().rows("office");
  return { start, storage: storageWith(() => ({ watch: undefined }), rows) };
}

test("the status counts a stored backlog, which is reported after a minute", async () => {
  await using office = await openOffice(withPolling, {}, { maxActive: 8 });
  const { world } = office;
  const warnings = collectWarnings(office);
  const readLate = async () => (await keyedStatus(world.registry, "office")).durable.lateJobs;
  for (let key = 0; key < 600; key++) {
    const ms = key < 2 ? 100_000 : 0;
    await world.registry.via(`office/${key}`).ask.start({ ms }, { delay: 10_000 });
  }
  await world.advance(40_000);
  const { count, examples: [oldest] } = await readLate();
  assert.deepEqual([count, oldest.key, warnings], [598, "2", []]);
  assert.ok(oldest.ms >= 30_000, `${oldest.ms} ms`);
  await world.advance(50_000);
  assert.match(warnings.join("\n"), /^keyed\("office"\): a job of "2" is 6\d s late[^\n]*$/);
  await world.advance(60_000);
  assert.deepEqual([(await readLate()).count, office.names("done").length], [0, 600]);
});

test("a job that waits only for its key's earlier jobs causes no warning", async () => {
  await using office = await openOffice(withPolling);
  const warnings = collectWarnings(office);
  await office.ask.startAll(createJobs(3, { ms: 50_000 }));
  await office.world.advance(200_000);
  assert.deepEqual([office.names("done"), warnings], [[0, 1, 2], []]);
});

test("more than 1,000 jobs that run at once cause one warning", async () => {
  await using office = await openOffice(SETTINGS["on SQLite"], { concurrency: 500 });
  const { world } = office;
  const warnings = collectWarnings(office);
  const startJobs = async (key, count) => {
    await world.registry.via(`office/${key}`).ask.startAll(createJobs(count, { ms: 10_000 }));
    await world.advance(100);
  };
  await startJobs("ended", 10);
  await world.advance(20_000);
  await startJobs("a", 510);
  await startJobs("b", 500);
  assert.deepEqual(warnings, []);
  await startJobs("c", 1);
  await startJobs("d", 1);
  assert.match(warnings.join("\n"), /^[^\n]*more than 1,000 jobs[^\n]*jobQueue\(\)[^\n]*$/);
});
