// How long a slot is idle between two jobs, and what the shortcuts behind that must not change.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, jobQueue, keyed, queueControl, refuse, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { simulatedStorage } from "../replicas/simulated.ts";
import { named, openMailer, SETTINGS } from "./open_mailer.ts";

const [TRIP_MS, SLOTS, JOBS] = [20, 10, 400];

const BURSTS = [
  { title: "40 keys", keys: 40, pauseMs: 0 },
  { title: "a key that must read its jobs", keys: 1, pauseMs: 60_000 },
];

for (const { title, keys, pauseMs } of BURSTS) {
  test(`a slot needs two round trips for each job of ${title}`, async () => {
    const storage = simulatedStorage(1);
    const queue = jobQueue({ name: "mail", storage, concurrency: SLOTS });
    const starts: number[] = [];
    const start = actor((ctx) => {
      const run = () => void starts.push(ctx.clock.now());
      const job = ctx.job("send", { queue, concurrency: Infinity, run });
      return { launch: () => named(JOBS / keys, {}).forEach((input) => job.start(input)) };
    });
    const root = supervisor({}, [queue, keyed({ name: "c", start, storage, idleTimeout: 10_000 })]);
    await using world = await simulate({ seed: 1, root });
    for (const name of ["mail", "c"]) {
      world.faults.link([`${name}.1`], [`${name}.database`], { delay: TRIP_MS });
    }
    const control = queueControl(world.registry, queue);
    await control.pause();
    await Promise.all(
      named(keys, {}).map(({ name }) => world.registry.via(`c/${name}`).ask.launch()),
    );
    await world.advance(1_000 + pauseMs);
    await control.resume();
    await world.advance(5_000);
    assert.equal(starts.length, JOBS);
    const trips = (starts.at(-1)! - starts[0]!) / (JOBS / SLOTS - 1) / TRIP_MS;
    assert.ok(trips < 2.6, `${trips} round trips`);
  });
}

test("a queue that crashes knows the slots that it has saved with their offers", async () => {
  await using app = await openMailer(SETTINGS["on SQLite"], { concurrency: 2 });
  await app.ask.start(...named(4, { ms: 20_000 }));
  assert.deepEqual(await app.runsAfter(100), [0, 1]);
  await app.world.faults.crash("mail/queue");
  assert.deepEqual(await app.runsAfter(19_000), [0, 1]);
  assert.deepEqual(await app.runsAfter(2_000), [0, 1, 2, 3]);
});

const UNUSED_OFFERS = [
  { title: "a late offer", limits: {}, crashAtMs: 600 },
  { title: "a new offer with holdAborted", limits: { holdAborted: 60_000 }, crashAtMs: 100 },
];

for (const { title, limits, crashAtMs } of UNUSED_OFFERS) {
  test(`${title} holds no slot after a crash of the queue`, async () => {
    await using app = await openMailer(SETTINGS["on SQLite"], { concurrency: 1, ...limits });
    await app.control.pause();
    await app.ask.start({ name: "blocked" });
    app.keyOf("a").tell.block(30_000);
    await app.control.resume();
    await app.world.advance(crashAtMs);
    await app.world.faults.crash("mail/queue");
    await app.keyOf("b").ask.start({ name: "other" });
    assert.deepEqual(await app.runsAfter(3_000), ["other"]);
  });
}

test("a job that a replica's crash has interrupted returns to a paused queue", async () => {
  await using app = await openMailer(SETTINGS["on replicas"]);
  await app.ask.start({ name: "x", ms: 60_000 });
  assert.deepEqual(await app.runsAfter(1_000), ["x"]);
  await app.control.pause();
  const { thread } = app.world.faults.actors().find(({ name }) => name === "mailer/a");
  await app.world.faults.crash(thread, { for: 1_000 });
  assert.deepEqual(await app.countAfter(40_000), { waiting: 1, running: 0 });
  const [{ waiting, begun }] = (await app.stored.get("a")).jobs;
  assert.deepEqual({ waiting, begun }, { waiting: 1, begun: [] });
});

for (const cause of ["stop", "crash"]) {
  test(`a job that a ${cause} of its keyed() child has interrupted returns to a paused queue`, async () => {
    await using app = await openMailer(SETTINGS["on SQLite"]);
    await app.ask.start({ name: "x", ms: 600_000 });
    assert.deepEqual(await app.runsAfter(1_000), ["x"]);
    await app.control.pause();
    if (cause === "crash") await app.world.faults.crash("mailer");
    else {
      const root = app.world.registry.via("troupe.root").with({ timeout: 130_000 }).ask;
      await root.terminateChild("mailer");
      await root.restartChild("mailer");
    }
    assert.deepEqual(await app.countAfter(40_000), { waiting: 1, running: 0 });
    const [{ waiting, begun }] = (await app.stored.get("a")).jobs;
    assert.deepEqual({ waiting, begun }, { waiting: 1, begun: [] });
  });
}

test("an interrupted job returns to a paused queue although a call has restarted its key", async () => {
  await using app = await openMailer(SETTINGS["on SQLite"]);
  await app.ask.start({ name: "x", ms: 60_000 });
  assert.deepEqual(await app.runsAfter(1_000), ["x"]);
  await app.control.pause();
  const root = app.world.registry.via("troupe.root").with({ timeout: 30_000 }).ask;
  // Without the queue, the release of the slot is lost.
  await root.terminateChild("mail");
  await app.world.faults.crash("mailer");
  await app.world.advance(11_000);
  const blocked = app.ask.block(8_000);
  await root.restartChild("mail");
  await blocked;
  await app.world.advance(1_000);
  const [{ waiting, begun }] = (await app.stored.get("a")).jobs;
  assert.deepEqual({ waiting, begun }, { waiting: 1, begun: [] });
});

test("an offered job has the input of its latest saved replacement", async () => {
  const storage = simulatedStorage(1);
  const queue = jobQueue({ name: "mail", storage });
  const runs: string[] = [];
  const start = actor((ctx) => {
    const run = (input: string) => void runs.push(input.trim());
    const job = ctx.job("send", { queue, concurrency: Infinity, run });
    return {
      put(id: string, input: string, isUndone = false) {
        job.start(input, { id });
        if (isUndone) return ctx.sleep(100).then(() => refuse("undone"));
      },
    };
  });
  const root = supervisor({}, [queue, keyed({ name: "c", start, storage })]);
  await using world = await simulate({ seed: 1, root });
  const control = queueControl(world.registry, queue);
  const { ask } = world.registry.via("c/k");
  await control.pause();
  for (const id of ["a", "b", "c"]) await ask.put(id, `old ${id}`);
  await ask.put("a", "large a".padEnd(100_000));
  await assert.rejects(ask.put("b", "undone b", true), /undone/);
  // These jobs move the first records to the cache's older generation.
  for (let n = 0; n < 150; n++) await ask.put("filler", "filler".padEnd(15_000));
  await ask.put("c", "large c".padEnd(100_000));
  await control.resume();
  await world.advance(5_000);
  assert.deepEqual(runs, ["large a", "old b", "large c", "filler"]);
});
