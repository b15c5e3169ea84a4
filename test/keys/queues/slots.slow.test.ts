import assert from "node:assert/strict";
import { test } from "node:test";
import { openMailer, SETTINGS } from "./open_mailer.ts";

const open = (...options) => openMailer(SETTINGS["on SQLite"], ...options);

test("a key's jobs begin in order if the queue sends their offers in different steps", async () => {
  await using app = await open({ concurrency: 2_000 });
  await app.control.pause();
  // One step makes 1,000 offers, so only the last job of the last key is left for the next step.
  for (let key = 0; key < 100; key++) {
    const jobs = Array.from({ length: key === 99 ? 11 : 10 }, (_, name) => ({ name }));
    await app.keyOf(`k${key}`).ask.start(...jobs);
  }
  await app.world.advance(1_000);
  await app.control.resume();
  await app.world.advance(1_000);
  const names = app.runs.filter(({ key }) => key === "k99").map(({ name }) => name);
  assert.deepEqual(names, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
});

test("a retryAfter holds back other jobs, whenever the queue crashes", async () => {
  for (const [retryAfterPauses, maxAttempts] of [["queue", 5], ["group", 1]]) {
    for (let crashAfter = 0; crashAfter <= 5; crashAfter += 0.5) {
      await using app = await open({ retryAfterPauses }, { hasGroups: true, maxAttempts });
      const failing = { name: "x", group: 1, ms: 100, failures: 1, error: { retryAfter: 30_000 } };
      await app.ask.start(failing);
      await app.world.until("the attempt", () => app.runs.length > 0);
      await app.world.advance(100 + crashAfter);
      await app.world.faults.crash("mail/queue");
      await app.world.advance(5_000);
      await app.ask.start({ name: "y", group: 1 });
      assert.deepEqual(await app.runsAfter(24_000), ["x"], `a crash after ${crashAfter} ms`);
      assert.ok((await app.runsAfter(3_000)).includes("y"));
    }
  }
});

test("resume() ends a retryAfter permanently, even if a crash has delayed its report", async () => {
  for (let crashAfter = 2; crashAfter <= 4; crashAfter += 0.5) {
    await using app = await open({ retryAfterPauses: "queue" }, { maxAttempts: 1 });
    await app.ask.start({ name: "x", ms: 100, failures: 1, error: { retryAfter: 30_000 } });
    await app.world.until("the attempt", () => app.runs.length > 0);
    await app.world.advance(100 + crashAfter);
    await app.world.faults.crash("mail/queue");
    await app.world.advance(100);
    await app.control.resume();
    await app.ask.start({ name: "y", delay: 5_000 });
    assert.deepEqual(await app.runsAfter(6_000), ["x", "y"], `a crash after ${crashAfter} ms`);
  }
});

test("each group keeps its rate if there are more groups than the queue holds in memory", async () => {
  await using app = await open(
    { perGroup: { rate: { max: 1, per: 60_000 } } },
    { hasGroups: true },
  );
  const jobs = Array.from({ length: 1_100 }, (_, group) => ({ name: group, group }));
  await app.ask.start(...jobs);
  assert.equal((await app.runsAfter(10_000)).length, 1_100);
  await app.ask.start(jobs[0], jobs.at(-1));
  assert.equal((await app.runsAfter(40_000)).length, 1_100);
  assert.deepEqual((await app.runsAfter(30_000)).slice(1_100), [0, 1_099]);
});

test("a fatal job remains a suspect if a pause takes back its offer between its crashes", async () => {
  async function countCrashes(takesBackOffers) {
    await using app = await open();
    await app.ask.start({ name: "fatal", ms: 500, kills: true });
    for (let round = 0; round < 12; round++) {
      await app.world.advance(400);
      await app.control.pause();
      await app.world.advance(60_000);
      if (takesBackOffers) {
        app.keyOf("a").tell.block(2_000);
        await app.control.resume();
        await app.world.advance(500);
        await app.control.pause();
        await app.world.advance(60_000);
      }
      await app.control.resume();
    }
    assert.deepEqual(await app.ask.log(), ["failed fatal"]);
    return app.runs.length;
  }
  assert.equal(await countCrashes(true), await countCrashes(false));
});

test("a job waits for its due time on its key's clock, and is not offered in a loop", async () => {
  const setting = () => ({ ...SETTINGS["on threads"](), idleTimeout: Infinity });
  await using app = await openMailer(setting);
  await app.ask.start({ name: "x", delay: 10_000 });
  app.world.faults.clock("mailer/a", { skew: -5_000 });
  assert.deepEqual(await app.runsAfter(14_000), []);
  assert.deepEqual(await app.runsAfter(3_000), ["x"]);
  const flatten = (tree) => tree.flatMap((actor) => [actor, ...flatten(actor.children)]);
  const { handled } = flatten((await app.world.inspect()).tree).find(({ name }) =>
    name === "mailer/a"
  );
  assert.ok(handled < 40, `the key handled ${handled} messages`);
});

test("a job that is cancelled at the end of a long backlog stops counting as waiting", async () => {
  await using app = await open();
  await app.control.pause();
  await app.ask.start(...Array.from({ length: 300 }, (_, id) => ({ id })));
  await app.world.advance(1_000);
  assert.equal(await app.ask.cancel(299), true);
  assert.deepEqual(await app.countAfter(1_000), { waiting: 299, running: 0 });
});
