// A queue that crashes or moves loses no job, whatever the state of its offers.
// These tests never ask for the queue's status, because any call would start a queue that has failed
// to set its alarm.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openMailer, SETTINGS } from "./open_mailer.ts";

test("a queue wakes after a crash although its only job waits for a late key", async () => {
  const options = {};
  await using app = await openMailer(SETTINGS["on SQLite"], {}, options);
  await app.ask.start({ name: "late", delay: 1_000 });
  await app.world.advance(500);
  Object.assign(options, { startMs: 20_000, failsToStart: true });
  await app.world.advance(15_000);
  Object.assign(options, { startMs: 0, failsToStart: false });
  await app.world.faults.crash("mail/queue");
  assert.deepEqual(await app.runsAfter(30_000), ["late"]);
});

test("ready keys that wait for a slot do not delay the move of their queue", async () => {
  await using app = await openMailer(
    SETTINGS["on replicas"],
    { rate: { max: 1, per: 12_000 } },
    { startMs: 1_000 },
  );
  const { world } = app;
  const keys = [..."abcd"];
  await app.control.pause();
  for (const key of keys) await app.keyOf(key).ask.start({ name: key });
  await world.advance(500);
  await app.control.resume();
  assert.equal((await app.runsAfter(4_000)).length, 1);
  const { thread } = world.faults.actors().find(({ name }) => name === "mail/queue");
  const began = world.now;
  await world.faults.restart(thread);
  const ms = world.now - began;
  assert.ok(ms < 3_000, `moved after ${ms} ms`);
  assert.deepEqual((await app.runsAfter(40_000)).toSorted(), keys);
});
