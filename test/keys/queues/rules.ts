// The short tests of the rules of a queue. The quick tier runs them on SQLite.

import assert from "node:assert/strict";
import { it } from "node:test";
import { costly } from "../../support/costly.ts";
import { named, openMailer, SETTINGS } from "./open_mailer.ts";

const countMostWithin = (ms, runs) =>
  Math.max(...runs.map((a) => runs.filter((b) => b.time >= a.time && b.time < a.time + ms).length));

export function testRules(where) {
  const open = (...options) => openMailer(SETTINGS[where], ...options);

  it("limits the attempts of all keys, keeps waiting keys inactive, and leaves no job stored", async () => {
    await using app = await open({ concurrency: 2 });
    for (const key of "abcd") await app.keyOf(key).ask.start({ name: key, ms: 20_000 });
    assert.deepEqual(await app.countAfter(15_000), { waiting: 2, running: 2 });
    assert.deepEqual(await app.runsAfter(0), ["a", "b"]);
    assert.equal(await app.world.registry.whereis("mailer/d"), undefined);
    assert.ok(Math.abs((await app.control.status()).oldestWaitMs - 15_000) < 1_000);
    assert.deepEqual(await app.countAfter(30_000), { waiting: 0, running: 0 });
    assert.deepEqual(await app.keyOf("d").ask.log(), ["d"]);
    assert.deepEqual((await app.stored.get("d")).jobs, []);
  });

  it("counts retries toward its rate, and does not count waiting toward the timeout", async () => {
    await using app = await open({ rate: { max: 3, per: 10_000 } }, { timeout: 1_000 });
    await app.ask.start(...named(6, { failures: 1, ms: 10 }));
    assert.equal((await app.runsAfter(32_000)).length, 12);
    assert.equal(countMostWithin(9_950, app.runs), 3);
    assert.deepEqual((await app.ask.log()).toSorted(), [0, 1, 2, 3, 4, 5]);
  });

  it("limits the cost, also across a crash, and rejects a job above its budget", async () => {
    await using app = await open({ budget: { max: 100, per: 60_000 } });
    await app.ask.start({ name: "x", cost: 60 }, { name: "y", cost: 60 }, { name: "z", cost: 1 });
    assert.deepEqual(await app.runsAfter(5_000), ["x"]);
    await assert.rejects(app.world.registry.via("mail/queue").ask.update(null, null));
    assert.deepEqual(await app.runsAfter(50_000), ["x"]);
    assert.deepEqual(await app.runsAfter(7_000), ["x", "y", "z"]);
    await assert.rejects(
      app.ask.start({ cost: 101 }),
      /101 exceeds the budget of the queue "mail"/,
    );
    await assert.rejects(app.ask.start({ cost: "1" }), /cost/);
  });

  it("lets independent jobs pass a retry, but not ordered jobs", async () => {
    for (const [concurrency, log] of [[Infinity, ["y", "z", "x"]], [1, ["x", "y", "z"]]]) {
      await using app = await open({ concurrency: 1 }, { concurrency });
      await app.ask.start({ name: "x", failures: 1, error: { retryAfter: 30_000 } });
      await app.ask.start({ name: "z", delay: 5_000 }, { name: "y" });
      await app.world.advance(20_000);
      assert.equal(await app.world.registry.whereis("mailer/a"), undefined);
      await app.world.advance(20_000);
      assert.deepEqual(await app.ask.log(), log);
    }
  });

  it("wakes a key for its delayed ordered jobs", async () => {
    await using app = await open({}, { concurrency: 2 });
    await app.ask.start({ name: "late", delay: 50_000 }, { name: "gone", id: 1, delay: 10_000 });
    await app.ask.start({ name: "early", delay: 20_000 }, { name: "now" });
    assert.equal(await app.ask.cancel(1), true);
    assert.deepEqual(await app.runsAfter(19_000), ["now"]);
    assert.deepEqual(await app.runsAfter(2_000), ["now", "early"]);
    assert.deepEqual(await app.runsAfter(30_000), ["now", "early", "late"]);
  });

  it("lets groups take turns, within their own limits", async () => {
    const perGroup = { concurrency: 1, rate: { max: 2, per: 60_000 } };
    await using app = await open({ concurrency: 1, perGroup }, { hasGroups: true });
    await app.ask.start(..."aaabbb".split("").map((group) => ({ name: group, group, ms: 100 })));
    assert.equal((await app.runsAfter(50_000)).join(""), "abab");
    assert.equal((await app.runsAfter(15_000)).join(""), "ababab");
    await assert.rejects(app.ask.start({}), /group/);
  });

  it("replaces or cancels a waiting job, and a replacement keeps the position in line", async () => {
    await using app = await open({ concurrency: 1 });
    await app.control.pause();
    await app.ask.start({ name: "old", id: "x" }, { name: "gone", id: "y" }, { name: "last" });
    await app.world.advance(1_000);
    await app.ask.start({ name: "new", id: "x", ms: 5_000 });
    assert.equal(await app.ask.cancel("y"), true);
    await assert.rejects(app.ask.undo({ name: "undone" }), /undone/);
    assert.deepEqual(await app.countAfter(1_000), { waiting: 2, running: 0 });
    await app.control.resume();
    await app.world.advance(1_000);
    assert.equal(await app.ask.cancel("x"), false);
    await app.ask.start({ name: "again", id: "x" });
    assert.deepEqual(await app.runsAfter(10_000), ["new", "last", "again"]);
  });

  it("aborts a job that runs or waits for a retry", async () => {
    await using app = await open();
    const error = { retryAfter: 10_000 };
    await app.ask.start({ id: 1, name: 1, ms: 9_000 }, { id: 2, name: 2, failures: 1, error });
    await app.world.advance(1_000);
    assert.equal(await app.ask.cancel(2), false);
    for (const id of [1, 2]) assert.equal(await app.ask.cancel(id, { abort: true }), true);
    assert.deepEqual(await app.countAfter(1_000), { waiting: 0, running: 0 });
    assert.deepEqual(await app.runsAfter(20_000), [1, 2]);
    assert.deepEqual(await app.stored.list(), []);
  });

  it("keeps the slot of a timed-out attempt until run settles, for at most five seconds", async () => {
    await using app = await open({ concurrency: 1 }, { timeout: 1_000, maxAttempts: 1 });
    const stubborn = { ignoresSignal: true };
    await app.ask.start({ ms: 3_000, ...stubborn }, { ms: 99_000, ...stubborn }, {});
    await app.world.advance(20_000);
    const [first, second, third] = app.runs.map(({ time }) => time);
    assert.deepEqual([second - first, third - second].map((ms) => Math.floor(ms / 1_000)), [
      3,
      6,
    ]);
  });

  it("keeps the slot of a crashed key's attempt until run settles", async () => {
    await using app = await open({ concurrency: 1 });
    await app.ask.start({ name: "open", ms: 8_500, ignoresSignal: true });
    await app.world.advance(4_000);
    await app.keyOf("b").ask.start({ name: "other" });
    await assert.rejects(app.ask.crash());
    await app.ask.log();
    assert.deepEqual(await app.runsAfter(4_000), ["open"]);
    assert.ok((await app.runsAfter(30_000)).includes("other"));
  });

  costly.test("loses no release of another key if a key stops in done", async () => {
    await using app = await open({ holdAborted: 60_000 });
    await app.control.pause();
    const keys = Array.from({ length: 40 }, (_, n) => `k${n}`);
    for (const [n, key] of keys.entries()) {
      await app.keyOf(key).ask.start({ name: key, stops: n % 2 === 0 });
    }
    await app.world.advance(1_000);
    await app.control.resume();
    assert.deepEqual((await app.runsAfter(1_000)).toSorted(), keys.toSorted());
    assert.deepEqual(await app.countAfter(0), { waiting: 0, running: 0 });
  });

  it("applies holdAborted to the slot of a crashed key, but not of a failure", async () => {
    await using app = await open({ concurrency: 1, holdAborted: 20_000 });
    await app.ask.start({ name: "x", ms: 1_000, failures: 1 });
    await app.world.advance(500);
    await assert.rejects(app.ask.crash());
    assert.deepEqual(await app.runsAfter(19_000), ["x"]);
    assert.deepEqual(await app.runsAfter(15_000), ["x", "x", "x"]);
    assert.deepEqual(await app.ask.log(), ["x"]);
    assert.deepEqual(await app.countAfter(0), { waiting: 0, running: 0 });
  });

  it("holds back the queue or the group after a retryAfter", async () => {
    for (const [retryAfterPauses, early] of [["queue", ["x"]], ["group", ["x", "other"]]]) {
      await using app = await open({ concurrency: 1, retryAfterPauses }, { hasGroups: true });
      const failing = { name: "x", group: 1, failures: 1, error: { retryAfter: 30_000 } };
      await app.ask.start(failing, { name: "same", group: 1 }, { name: "other", group: 2 });
      assert.deepEqual(await app.runsAfter(29_000), early);
      assert.equal((await app.runsAfter(3_000)).length, 4);
    }
  });

  it("stays paused across a crash, and lets a running attempt finish", async () => {
    await using app = await open({ concurrency: 1 });
    await app.ask.start({ name: "x", ms: 20_000 }, { name: "y" });
    await app.world.advance(1_000);
    await app.control.pause();
    await assert.rejects(app.world.registry.via("mail/queue").ask.update(null, null));
    assert.deepEqual(await app.countAfter(15_000), { waiting: 1, running: 1 });
    assert.deepEqual(await app.runsAfter(60_000), ["x"]);
    assert.equal((await app.control.status()).isPaused, true);
    await app.control.resume();
    assert.deepEqual(await app.runsAfter(1_000), ["x", "y"]);
  });

  it("counts the repetition after a crash of the key, and frees its slot", async () => {
    await using app = await open({ rate: { max: 1, per: 30_000 } });
    await app.ask.start({ name: "x", ms: 5_000 });
    await app.world.advance(1_000);
    await assert.rejects(app.ask.crash());
    assert.deepEqual(await app.countAfter(20_000), { waiting: 1, running: 0 });
    await app.world.advance(20_000);
    assert.deepEqual(app.runs.map(({ attempt }) => attempt), [1, 1]);
    assert.deepEqual(await app.ask.log(), ["x"]);
  });

  it("loses no slot to a deleted key, a blocked key or a key that cannot start", async () => {
    const options = {};
    await using app = await open({ concurrency: 1 }, options);
    await app.control.pause();
    for (const key of ["deleted", "blocked", "broken"]) {
      await app.keyOf(key).ask.start({ name: key }, { name: key });
    }
    await app.ask.start({ name: "healthy" });
    await app.stored.delete("deleted");
    app.keyOf("blocked").tell.block(100_000);
    app.ask.block(1_000).catch(() => {});
    await app.world.advance(500);
    const active = app.keyOf("a").ask.block(3_000);
    options.failsToStart = true;
    await app.control.resume();
    await active;
    await app.world.advance(5_000);
    options.failsToStart = false;
    assert.ok((await app.runsAfter(40_000)).includes("healthy"));
    const all = (await app.runsAfter(200_000)).toSorted();
    assert.deepEqual(all, ["blocked", "blocked", "broken", "broken", "healthy"]);
    assert.deepEqual(await app.countAfter(0), { waiting: 0, running: 0 });
  });

  it("fails a job that keeps killing its key, but no job beside it", async () => {
    await using app = await open({ concurrency: 4 });
    await app.ask.start({ name: "fatal", ms: 500, kills: true }, ...named(3, { ms: 1_000 }));
    await app.world.advance(400_000);
    assert.deepEqual((await app.ask.log()).toSorted(), [0, 1, 2, "failed fatal"]);
    assert.deepEqual(await app.countAfter(0), { waiting: 0, running: 0 });
  });

  it("can cancel a job whose offer a pause has taken back", async () => {
    await using app = await open();
    await app.control.pause();
    await app.ask.start({ name: "x", id: "x" });
    app.keyOf("a").tell.block(3_000);
    await app.world.advance(500);
    await app.control.resume();
    await app.world.advance(500);
    await app.control.pause();
    assert.deepEqual(await app.countAfter(5_000), { waiting: 1, running: 0 });
    assert.equal(await app.ask.cancel("x"), true);
    assert.deepEqual(await app.countAfter(1_000), { waiting: 0, running: 0 });
  });

  it("keeps both jobs if a pause takes back an offer after a newer job has taken the ID", async () => {
    await using app = await open({ concurrency: 1 });
    await app.control.pause();
    await app.ask.start({ name: "offered", id: "x" });
    app.keyOf("a").tell.block(3_000);
    await app.world.advance(500);
    await app.control.resume();
    await app.world.advance(500);
    await app.control.pause();
    await app.ask.start({ name: "replaced", id: "x" });
    await app.world.advance(1_000);
    await app.ask.start({ name: "newest", id: "x" });
    await app.control.resume();
    assert.deepEqual(await app.runsAfter(5_000), ["offered", "newest"]);
  });

  it("passes meta on, and keeps a failed job, whose retry waits for a slot", async () => {
    await using app = await open({}, { keepsFailed: true });
    const meta = { trace: "1" };
    await app.keyOf("a").with({ meta }).ask.start({ name: "x", refuses: true });
    await app.world.advance(2_000);
    await app.control.pause();
    assert.equal(await app.stored.retry("a"), 1);
    assert.deepEqual(await app.countAfter(5_000), { waiting: 1, running: 0 });
    await app.control.resume();
    await app.world.advance(2_000);
    assert.deepEqual(app.runs.map((run) => run.meta), [meta, meta]);
  });

  it("frees the slot of a key that stops in done", async () => {
    await using app = await open({ concurrency: 1 });
    let starts = 0;
    await app.ask.start({ name: "x", stops: true, ms: 50 });
    assert.deepEqual(await app.countAfter(1_000), { waiting: 0, running: 0 });
    app.world.system.on("actor.started", () => starts++);
    await app.world.advance(30_000);
    assert.equal(starts, 0);
  });

  it("makes a key fail to start if its queue is missing or its options are incomplete", async () => {
    for (
      const [options, message] of [
        [
          { queue: "absent" },
          /The queue "absent" of the job "deliver" is not part of the system/,
        ],
        [{ concurrency: undefined }, /must set its own concurrency/],
        [{ queue: null, concurrency: Infinity }, /Infinity needs a queue/],
      ]
    ) {
      await using app = await open({}, options);
      await assert.rejects(app.ask.log(), message);
    }
  });
}
