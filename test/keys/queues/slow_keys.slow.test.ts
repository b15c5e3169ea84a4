import assert from "node:assert/strict";
import { test } from "node:test";
import { named } from "./open_mailer.ts";
import {
  countColdStarts,
  keepBusy,
  measureBytesPerJob,
  measureWaitBesideSlowStarts,
  measureWaitUnderMaxActive,
  open,
} from "./slow_keys.ts";

test("groups, job names and queues take turns while their keys wait for maxActive", async () => {
  for (const options of [{}, { jobName: "reset" }, { queue: "spare" }]) {
    const ms = await measureWaitUnderMaxActive(options);
    assert.ok(ms <= 6_000, `the quiet job waited ${ms} ms`);
  }
});

test("a queue with many groups gets no extra turns while its keys wait for maxActive", async () => {
  const ms = await measureWaitUnderMaxActive({ queue: "spare" }, (n) => `tenant ${n}`);
  assert.ok(ms <= 6_000, `the quiet job waited ${ms} ms`);
});

test("a group whose keys start slowly does not overtake a quiet group", async () => {
  const ms = await measureWaitBesideSlowStarts(true);
  assert.ok(ms <= 6_000, `the quiet job waited ${ms} ms`);
});

test("keys that must first start do not lower the rate", async () => {
  const count = await countColdStarts({ rate: { max: 1, per: 120 } });
  assert.ok(count >= 20, `${count} jobs began`);
});

test("the writes for a busy key's job do not grow with the number of its groups", async () => {
  const [few, many] = [await measureBytesPerJob(30, 400), await measureBytesPerJob(300, 400)];
  assert.ok(many <= 2 * few, `the bytes per job grew from ${few} to ${many}`);
});

test("a busy key runs its job although it is always ready during a pause", async () => {
  await using app = await open({ concurrency: 2, retryAfterPauses: "queue" });
  const rejected = { ms: 20, failures: 99, error: { retryAfter: 2_000 } };
  await app.keyOf("bulk").ask.start(...named(10, rejected));
  using _busy = keepBusy(app, "a", 600);
  await app.ask.start({ name: "busy" });
  assert.ok((await app.runsAfter(10_000)).includes("busy"));
});

test("three hung keys do not use up the offers of a wide queue", async () => {
  await using app = await open({ concurrency: 500 });
  for (const key of "xyz") {
    await app.keyOf(key).ask.start(...named(500, { delay: 100 }));
    app.keyOf(key).tell.block(3_600_000);
    await app.world.advance(1_000);
  }
  await app.ask.start({ name: "healthy" });
  assert.deepEqual(await app.runsAfter(11_000), ["healthy"]);
});

test("the jobs of a busy key begin in order", async () => {
  for (const limits of [{ concurrency: 4 }, { rate: { max: 1, per: 120 } }]) {
    await using app = await open(limits, { hasGroups: true });
    const jobs = named(20, { group: "g", ms: 10, delay: 500 });
    await app.ask.start(...jobs);
    using _busy = keepBusy(app, "a", 1_000);
    assert.deepEqual(await app.runsAfter(30_000), jobs.map(({ name }) => name));
  }
});
