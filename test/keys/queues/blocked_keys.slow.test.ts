import assert from "node:assert/strict";
import { test } from "node:test";
import { named } from "./open_mailer.ts";
import { open } from "./slow_keys.ts";

const GROUPED = { hasGroups: true };
const JOBS = named(300, { group: "acme", delay: 1_000 });
const NAMES = JOBS.map(({ name }) => name);

const runsOf = ({ runs }, key) => runs.filter((run) => run.key === key).map(({ name }) => name);

for (const ms of [15_000, 45_000, 700_000]) {
  test(`the jobs of a group keep their order if their key is blocked for ${ms} ms`, async () => {
    await using app = await open({ concurrency: 1 }, GROUPED);
    await app.ask.start(...JOBS);
    app.keyOf("a").tell.block(ms);
    assert.deepEqual(await app.runsAfter(ms + 60_000), NAMES);
  });
}

test("other keys of a group pass a blocked key, whose jobs then run in order", async () => {
  await using app = await open({ concurrency: 1 }, GROUPED);
  await app.ask.start(...JOBS);
  await app.keyOf("b").ask.start({ name: "early", group: "acme", delay: 2_000 });
  app.keyOf("a").tell.block(90_000);
  assert.deepEqual(await app.runsAfter(45_000), ["early"]);
  await app.keyOf("b").ask.start({ name: "late", group: "acme" });
  assert.deepEqual(await app.runsAfter(2_000), ["early", "late"]);
  assert.deepEqual(await app.countAfter(0), { waiting: 300, running: 0 });
  assert.deepEqual(await app.countAfter(90_000), { waiting: 0, running: 0 });
  assert.deepEqual(runsOf(app, "a"), NAMES);
});

test("two blocked keys of a group catch up separately", async () => {
  await using app = await open({ concurrency: 1 }, GROUPED);
  for (const [key, ms] of [["a", 120_000], ["b", 60_000], ["c", 0]]) {
    await app.keyOf(key).ask.start(...JOBS.slice(0, 20));
    app.keyOf(key).tell.block(ms);
    await app.world.advance(10);
  }
  const counts = [];
  for (const ms of [50_000, 30_000, 60_000]) {
    await app.world.advance(ms);
    counts.push([..."abc"].map((key) => runsOf(app, key).length));
  }
  assert.deepEqual(counts, [[0, 0, 20], [0, 20, 20], [20, 20, 20]]);
  for (const key of "abc") assert.deepEqual(runsOf(app, key), NAMES.slice(0, 20));
});

test("the skipped jobs of a blocked key survive a crash of the queue", async () => {
  await using app = await open({ concurrency: 1 }, GROUPED);
  await app.ask.start(...JOBS.slice(0, 20));
  await app.keyOf("b").ask.start({ name: "other", group: "acme", delay: 2_000 });
  app.keyOf("a").tell.block(60_000);
  assert.deepEqual(await app.runsAfter(30_000), ["other"]);
  await app.world.system.kill(await app.world.registry.whereis("mail/queue"));
  await app.world.advance(90_000);
  assert.deepEqual(runsOf(app, "a"), NAMES.slice(0, 20));
});

test("a job that is cancelled while its group skips it does not run", async () => {
  await using app = await open({ concurrency: 1 }, GROUPED);
  await app.ask.start(...JOBS.slice(0, 20).map((job) => ({ ...job, id: job.name })));
  await app.keyOf("b").ask.start({ name: "other", group: "acme", delay: 2_000 });
  app.keyOf("a").tell.block(30_000);
  app.keyOf("a").tell.cancel(7);
  assert.deepEqual(await app.countAfter(60_000), { waiting: 0, running: 0 });
  assert.deepEqual(runsOf(app, "a"), NAMES.slice(0, 20).filter((name) => name !== 7));
});
