import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sqliteStorage } from "../../../../src/actor.ts";
import { MemoryRows } from "../../../../src/actors/durable/memory_rows.ts";
import { storageWith } from "./fake_storage.ts";
import { openInboxes, STORAGES } from "./inbox.ts";

const YEAR_MS = 365 * 24 * 3_600_000;
const range = (length) => Array.from({ length }, (_, n) => n);
const failOnBad = (item) => assert.notEqual(item, "bad", "bad item");

for (const [title, storage] of Object.entries(STORAGES)) {
  describe(`sent messages on ${title}`, () => {
    test("start without a poll, keep their order and share commits", async () => {
      await using app = await openInboxes(storage());
      await app.post("a", range(300));
      assert.deepEqual(await app.readAfter(1_000, "a"), range(300));
      assert.ok((await app.statusAt("a")).storage.commits < 40);
    });

    test("from outside a key keep their order and meta", async () => {
      const traces = new Set();
      const onRun = (_item, ctx) => traces.add(ctx.request.meta.trace);
      await using app = await openInboxes(storage(), { onRun });
      await Promise.all(
        range(50).map((n) => app.via("a").with({ meta: { trace: "t" } }).send.add(n)),
      );
      assert.deepEqual([await app.readAfter(1_000, "a"), ...traces], [range(50), "t"]);
    });

    test("wait behind a failing message until it is kept as failed", async () => {
      await using app = await openInboxes(storage(), { onRun: failOnBad, maxAttempts: 4 });
      await app.post("a", [1, 2, "bad", 3]);
      await app.post("b", [4]);
      assert.deepEqual([await app.readAfter(5_000, "a"), await app.readAfter(0, "b")], [[1, 2], [
        4,
      ]]);
      const [{ key, attempts, error }] = (await app.statusAt("a")).failingMessages.examples;
      assert.deepEqual([key, attempts, /bad item/.test(error)], ["a", 3, true]);
      assert.deepEqual(await app.readAfter(3_000, "a"), [1, 2, 3]);
      assert.deepEqual(app.failures.map(({ delay }) => delay), [1_000, 2_000, 4_000, undefined]);
      const { failingMessages, failedMessages } = await app.statusAt("a");
      assert.deepEqual([failingMessages.count, failedMessages.count], [0, 1]);
    });

    test("fail at once after a refusal, succeed with ctx.stop(), and retry an unknown method", async () => {
      await using app = await openInboxes(storage());
      await app.post("a", [1, 2, "refuse", 3, "stop", 4]);
      await app.via("a").send.missing();
      assert.deepEqual(await app.readAfter(800, "a"), [1, 2, 3, "stop", 4]);
      assert.deepEqual(app.failures.map(({ method, delay }) => `${method} ${delay}`), [
        "add undefined",
        "missing 1000",
      ]);
    });

    test("with a delay are not early, and neither wait for nor hold up another", async () => {
      await using app = await openInboxes(storage(), { onRun: failOnBad });
      await app.post("a", ["bad"], 100);
      await app.post("a", range(30), 2_000);
      await app.world.advance(500);
      await app.post("a", ["now", "bad"]);
      assert.deepEqual(await app.readAfter(1_300, "a"), ["now"]);
      assert.equal((await app.readAfter(600, "a")).length, 31);
    });

    test("that are slow leave room for calls to their key", async () => {
      await using app = await openInboxes(storage(), { onRun: (_item, ctx) => ctx.sleep(300) });
      await app.post("a", range(100));
      assert.ok((await app.readAfter(2_000, "a")).length < 12);
    });

    test("lose no attempt to a full mailbox", async () => {
      const onRun = (item, ctx) => item === "slow" && ctx.sleep(3_000);
      await using app = await openInboxes(storage(), {
        onRun,
        maxAttempts: 1,
        mailbox: { capacity: 1 },
      });
      for (const item of ["slow", "told"]) {
        app.via("a").tell.add(item);
        await app.world.advance(100);
      }
      await app.post("a", [1, 2]);
      assert.deepEqual([await app.readAfter(5_000, "a"), app.failures], [
        ["slow", "told", 1, 2],
        [],
      ]);
    });

    test("reach a sibling child, even a stopped one, but no other database", async () => {
      const shared = storage();
      const others = { mail: shared, foreign: sqliteStorage("other.db") };
      await using app = await openInboxes(shared, { others });
      await app.via("a").ask.post("mail/a", [1]);
      assert.deepEqual(await app.readAfter(300, "a", "mail"), [1]);
      await app.world.system.root.ask.terminateChild("mail");
      await app.via("a").ask.post("mail/a", [2]);
      await app.world.system.root.ask.restartChild("mail");
      assert.deepEqual(await app.readAfter(1_000, "a", "mail"), [1, 2]);
      await assert.rejects(app.via("a").ask.post("foreign/a", [1]), /database/);
    });
  });
}

test("a message reaches a child with another storage object for the same file", async () => {
  await using app = await openInboxes(STORAGES.SQLite(), { others: { mail: STORAGES.SQLite() } });
  await app.via("a").ask.post("mail/a", [1]);
  assert.deepEqual(await app.readAfter(300, "a", "mail"), [1]);
});

test("a message a year ahead survives a restart, and the simulation then settles", async () => {
  await using app = await openInboxes(STORAGES.SQLite());
  await app.post("a", [1], YEAR_MS);
  await app.world.faults.restart("inbox");
  assert.deepEqual(await app.readAfter(YEAR_MS - 5_000, "a"), []);
  await app.world.world.settle();
  assert.deepEqual(await app.via("a").ask.read(), [1]);
});

test("a failed save is not an attempt", async () => {
  const rows = new MemoryRows();
  let outages = 3;
  const save = (key, commit) =>
    commit.handled?.length && outages-- > 0
      ? Promise.reject(new Error("down"))
      : Promise.resolve(rows.save(key, commit));
  const body = JSON.stringify({ method: "add", args: [1] });
  rows.send({ name: "", key: "a", body, status: "queued", due: 0 });
  await using app = await openInboxes(storageWith(() => ({ save }), rows), { maxAttempts: 1 });
  assert.deepEqual(await app.readAfter(8_000, "a"), [1]);
});

test("expired outcomes are removed although their keys never start", async () => {
  const rows = new MemoryRows();
  for (const n of range(2_500)) {
    rows.save(`${n}`, { outcomes: [{ id: "x", outcome: "1", expires: n === 7 ? 8e15 : 0 }] });
  }
  await using app = await openInboxes(storageWith(() => ({}), rows));
  await app.world.advance(100);
  assert.deepEqual(rows.listKeys("", undefined, 10), ["7"]);
});

test("hanging alarms leave half of maxActive for calls, and late ones cause one warning", async () => {
  const onRun = (_item, ctx) => ctx.sleep(50_000);
  await using app = await openInboxes(STORAGES.SQLite(), { onRun, maxActive: 8 });
  for (const key of range(40)) await app.via(key).ask.remind(5_000);
  await app.world.advance(185_000);
  assert.equal(Math.round((await app.statusAt("customer")).alarmDelayMs / 60_000), 3);
  assert.deepEqual(app.warnings.map((text) => /the alarm of "\d+" is \d+ s late/.test(text)), [
    true,
  ]);
});

test("values above 1 MiB cause one warning, and are listed until they shrink", async () => {
  await using app = await openInboxes(STORAGES.SQLite());
  await app.via("a").ask.add("é".repeat(600_000));
  await app.via("b").ask.add("x".repeat(2_000_000));
  const listLarge = async () => (await app.statusAt("c")).largeValues.map(({ key }) => key);
  assert.deepEqual(await listLarge(), ["b", "a"]);
  await app.via("b").ask.clear();
  assert.deepEqual(await listLarge(), ["a"]);
  assert.deepEqual(app.warnings.map((text) => /"a" has 1.1 MiB/.test(text)), [true]);
});
