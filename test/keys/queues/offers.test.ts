// A key that is slow, blocked or not admitted neither starves nor holds up the other keys of its queue.

import assert from "node:assert/strict";
import { test } from "node:test";
import { costly } from "../../support/costly.ts";
import { openMailer, SETTINGS } from "./open_mailer.ts";
import { keepBusy, open } from "./slow_keys.ts";

const repeat = (length, job) => Array.from({ length }, () => job);
const keys = (length) => Array.from({ length }, (_, n) => `k${n}`);
const count = (names, name) => names.filter((each) => each === name).length;

for (const [where, replicas] of [["on SQLite", 1], ["on replicas", 3]]) {
  costly.testIf(replicas > 1)(
    `waiting jobs ${where} start no keys beyond their part of maxActive`,
    async () => {
      await using app = await openMailer(() => ({ ...SETTINGS[where](), maxActive: 4 }));
      await app.control.pause();
      for (const key of keys(15)) await app.keyOf(key).ask.start({ name: key, ms: 60_000 });
      await app.world.advance(500);
      let starts = 0;
      app.world.system.on("actor.started", () => starts++);
      await app.control.resume();
      assert.equal((await app.runsAfter(3_000)).length, replicas);
      assert.equal(starts, replicas);
      assert.equal((await app.control.status()).limitedBy, "keys");
      assert.deepEqual(await app.keyOf("visitor").ask.log(), []);
    },
  );
}

costly.test("keys that wait long for an admission all run their jobs", async () => {
  await using app = await openMailer(() => ({ ...SETTINGS["on SQLite"](), maxActive: 4 }), {
    rate: { max: 1, per: 2_000 },
  });
  for (const key of "ab") await app.keyOf(key).ask.start(...repeat(5, { name: key, ms: 12_000 }));
  await app.keyOf("c").ask.start({ name: "c" });
  assert.ok((await app.runsAfter(50_000)).includes("c"));
});

test("offers to keys with a slow, failing init leave room for calls", async () => {
  const options = {};
  await using app = await openMailer(
    () => ({ ...SETTINGS["on SQLite"](), maxActive: 4 }),
    {},
    options,
  );
  for (const key of keys(6)) await app.keyOf(key).ask.start({ name: key, delay: 1_000 });
  await app.world.advance(500);
  Object.assign(options, { startMs: 4_000, failsToStart: true });
  await app.world.advance(1_000);
  Object.assign(options, { startMs: 0, failsToStart: false });
  assert.deepEqual(await app.keyOf("visitor").ask.log(), []);
  assert.equal((await app.runsAfter(10_000)).length, 6);
});

test("a key with a long mailbox runs its job before the backlog that has overtaken it", async () => {
  await using app = await open({ concurrency: 1 });
  await app.ask.start({ name: "busy", delay: 1_000 });
  await app.keyOf("b").ask.start(...repeat(30, { name: "other", ms: 2_000, delay: 1_100 }));
  using _busy = keepBusy(app, "a", 12_000);
  assert.ok(count(await app.runsAfter(10_000), "other") >= 4);
  assert.ok((await app.runsAfter(20_000)).includes("busy"));
});

costly.test("a ready key stops if no slot becomes free, and its next offer waits for it", async () => {
  await using app = await open({ rate: { max: 1, per: 60_000 } }, { startMs: 1_000 });
  await app.control.pause();
  for (const key of "abc") await app.keyOf(key).ask.start({ name: key });
  await app.world.advance(500);
  await app.control.resume();
  assert.equal((await app.runsAfter(35_000)).length, 1);
  for (const key of "abc") assert.ok(!await app.world.registry.whereis(`mailer/${key}`));
  assert.deepEqual((await app.runsAfter(90_000)).toSorted(), ["a", "b", "c"]);
});

test("a job runs although each call to its busy key replaces it", async () => {
  await using app = await open();
  const replace = () => app.keyOf("a").tell.start({ name: "sync", id: "sync" });
  using _busy = keepBusy(app, "a", 4_000, replace);
  assert.ok((await app.runsAfter(15_000)).includes("sync"));
});

for (const group of ["its own", "the same"]) {
  costly.test(`a blocked key in ${group} group leaves the rate to the other keys`, async () => {
    await using app = await open({ rate: { max: 1, per: 500 } }, { hasGroups: true });
    await app.ask.start(...repeat(20, { name: "blocked", group, delay: 100 }));
    app.keyOf("a").tell.block(100_000);
    await app.keyOf("b").ask.start(
      ...repeat(8, { name: "healthy", group: "the same", delay: 200 }),
    );
    assert.equal((await app.runsAfter(group === "the same" ? 15_000 : 5_000)).length, 8);
    assert.equal((await app.control.status()).limitedBy ?? "keys", "keys");
  });
}

test("the jobs of a key that was blocked for a moment begin in order, without further delay", async () => {
  await using app = await open({ concurrency: 1 }, { hasGroups: true });
  await app.ask.start(...[0, 1, 2, 3].map((name) => ({ name, group: "g", delay: 100 })));
  app.keyOf("a").tell.block(2_000);
  assert.deepEqual(await app.runsAfter(2_500), [0, 1, 2, 3]);
});

costly.test("new jobs do not wait for suspects, even in the key of a suspect", async () => {
  await using app = await open({ rate: { max: 1, per: 120 } });
  const suspects = keys(8);
  for (const key of suspects) await app.keyOf(key).ask.start({ name: "old", ms: 120_000 });
  for (const runs of [8, 16]) {
    await app.world.until("the attempts", () => app.runs.length >= runs);
    for (const key of suspects) {
      await app.world.system.kill(await app.world.registry.whereis(`mailer/${key}`));
    }
  }
  await app.world.advance(15_000);
  for (const key of [...suspects, "fresh"]) await app.keyOf(key).ask.start({ name: "new" });
  assert.equal(count(await app.runsAfter(2_000), "new"), 9);
});

test("groups whose attempts fail slowly leave half of the slots to the others", async () => {
  await using app = await open({ concurrency: 2 });
  const failing = { ms: 2_000, failures: 99, error: { retryAfter: 0 } };
  for (const key of keys(3)) await app.keyOf(key).ask.start(failing);
  assert.deepEqual(await app.countAfter(7_000), { waiting: 2, running: 1 });
  assert.equal((await app.control.status()).limitedBy, "slowGroups");
  await app.ask.start({ name: "healthy" });
  assert.ok((await app.runsAfter(100)).includes("healthy"));
});

costly.test("the newsletter's concurrency sustains its rate while every request hangs", async () => {
  // As in the guide, the concurrency is twice the number of attempts that begin within one timeout.
  const limits = { rate: { max: 1, per: 200 }, concurrency: 12 };
  await using app = await open(limits, { timeout: 1_200 });
  await app.ask.start(...repeat(40, { ms: 60_000 }));
  assert.ok((await app.runsAfter(6_000)).length >= 28);
});
