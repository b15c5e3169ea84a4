import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { actor, child, keyed, sqliteStorage, storedKeys, supervisor } from "../../../src/mod.ts";
import { MemoryRows, MemoryStore } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import { simulate } from "../../../src/testing.ts";
import { storageWith } from "./fake_storage.ts";
import { openInboxes, STORAGES } from "./inbox.ts";
import { assertRetryDelays } from "./retry_delays.ts";

const YEAR_MS = 365 * 24 * 3_600_000;
const range = (length) => Array.from({ length }, (_, n) => n);
const failOnBad = (item) => assert.notEqual(item, "bad", "bad item");
const ENDLESS_WAITS = {
  "heed the signal": ({ signal }) =>
    new Promise((_, reject) => signal.addEventListener("abort", () => reject(new Error("abort")))),
  "ignore the signal": () => new Promise(() => {}),
};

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
      assert.deepEqual(
        [await app.readAfter(5_000, "a"), await app.readAfter(0, "b")],
        [[1, 2], [4]],
      );
      const [{ key, attempts, error }] = (await app.statusAt("a")).failingMessages.examples;
      assert.deepEqual([key, attempts, /bad item/.test(error)], ["a", 3, true]);
      assert.deepEqual(await app.readAfter(3_000, "a"), [1, 2, 3]);
      const delays = app.failures.map(({ delay }) => delay);
      assert.equal(delays.pop(), undefined);
      assertRetryDelays(delays, [1_000, 2_000, 4_000]);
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

    test("that form an endless chain do not hold up a stop", async () => {
      const onRun = (item, ctx) => ctx.registry.via("inbox/a").send.add(item + 1);
      await using app = await openInboxes(storage(), { onRun });
      await app.post("a", [0]);
      const before = await app.readAfter(100, "a");
      const began = app.world.now;
      await app.tree.terminateChild("inbox");
      assert.ok(app.world.now - began < 1_000, `${app.world.now - began} ms`);
      await app.tree.restartChild("inbox");
      const log = await app.readAfter(100, "a");
      assert.ok(log.length > before.length);
      assert.deepEqual([log, app.failures], [range(log.length), []]);
    });

    test("run at once when their key is repaired, and not after it is deleted", async () => {
      let isBroken = true;
      await using app = await openInboxes(storage(), { onRun: () => assert.ok(!isBroken) });
      for (const key of ["a", "b"]) await Promise.all([app.post(key, [1]), app.post(key, [1], 10)]);
      await app.world.advance(20_000);
      isBroken = false;
      const stored = storedKeys(app.world.registry, "inbox");
      await Promise.all([stored.set("a", [0]), stored.delete("b")]);
      assert.deepEqual(await app.readAfter(500, "a"), [0, 1, 1]);
      assert.equal((await app.statusAt("b")).failingMessages.count, 0);
      assert.deepEqual(await app.readAfter(20_000, "b"), []);
    });

    test("can be discarded by their IDs while they wait", async () => {
      await using app = await openInboxes(storage(), { onRun: failOnBad });
      await app.post("a", ["bad", 1]);
      await app.post("a", [2], 30_000);
      await app.world.advance(20_000);
      const stored = storedKeys(app.world.registry, "inbox");
      const [bad, , delayed] = (await stored.get("a")).messages;
      assert.equal(await stored.discard("a"), 0);
      for (const { id } of [bad, delayed]) assert.equal(await stored.discard("a", id), 1);
      assert.deepEqual(await app.readAfter(1_500, "a"), [1]);
      assert.deepEqual(await app.readAfter(20_000, "a"), [1]);
    });

    for (const [behavior, wait] of Object.entries(ENDLESS_WAITS)) {
      test(`lose no attempt to a repair, if they ${behavior}`, async () => {
        let runs = 0;
        const onRun = (_item, ctx) => ++runs === 1 && wait(ctx);
        await using app = await openInboxes(storage(), { onRun, maxAttempts: 1 });
        await app.post("a", [1]);
        await app.world.advance(100);
        await storedKeys(app.world.registry, "inbox").set("a", [0]);
        assert.deepEqual([await app.readAfter(2_000, "a"), app.failures], [[0, 1], []]);
      });
    }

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
      assert.deepEqual(
        [await app.readAfter(5_000, "a"), app.failures],
        [["slow", "told", 1, 2], []],
      );
    });

    test("reach a sibling child, even a stopped one, but no other database", async () => {
      const shared = storage();
      const others = { mail: shared, foreign: sqliteStorage("other.db") };
      await using app = await openInboxes(shared, { others });
      await app.via("a").ask.post("mail/a", [1]);
      assert.deepEqual(await app.readAfter(300, "a", "mail"), [1]);
      await app.tree.terminateChild("mail");
      await app.via("a").ask.post("mail/a", [2]);
      await app.tree.restartChild("mail");
      assert.deepEqual(await app.readAfter(1_000, "a", "mail"), [1, 2]);
      await assert.rejects(app.via("a").ask.post("foreign/a", [1]), /database/);
    });
  });
}

test("a message loses no attempt to a move, even while its shard waits for another key", async () => {
  let isMoving = true;
  const onRun = (item, ctx) => {
    if (item === "slow") ctx.onTerminate(() => new Promise(() => {}));
    return isMoving && ENDLESS_WAITS["heed the signal"](ctx);
  };
  const options = { onRun, maxAttempts: 1, shutdown: 1_000 };
  await using app = await openInboxes(STORAGES.replicas(), options);
  for (const key of range(40)) await app.post(key, [key % 2 ? "slow" : "quick"]);
  await app.world.advance(100);
  isMoving = false;
  await app.world.registry.via("tree").with({ timeout: 60_000 }).ask.terminateChild("inbox");
  await app.tree.restartChild("inbox");
  await app.world.advance(10_000);
  for (const key of range(40)) assert.equal((await app.via(key).ask.read()).length, 1);
});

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

test("thousands of slow delayed messages to one key hold up neither calls nor other keys", async () => {
  let [jobMs, jobs] = [1_000, 0];
  const onRun = (item, ctx) => item === "unlogged" && ++jobs && jobMs > 0 && ctx.sleep(jobMs);
  await using app = await openInboxes(STORAGES.SQLite(), { onRun });
  await app.post("a", new Array(4_200).fill("unlogged"), 100);
  await app.post("b", [1], 200);
  assert.deepEqual(await app.readAfter(1_000, "b"), [1]);
  await app.via("a").ask.read();
  jobMs = 0;
  await app.world.advance(4_000);
  assert.equal(jobs, 4_200);
});

test("one key's backlog of delayed messages is not read again for other keys", async () => {
  const rows = new MemoryStore().rows("inbox");
  const body = JSON.stringify({ method: "add", args: ["unlogged"] });
  for (const _ of range(20_000)) {
    rows.send({ name: "inbox", key: "a", body, status: "delayed", due: 1 });
  }
  const storage = storageWith((ctx) => ({
    watch: undefined,
    async listDelayed(...page) {
      const heads = rows.listDelayed(...page);
      await ctx.sleep(heads.length);
      return heads;
    },
  }), rows);
  const onRun = (item, ctx) => item === "unlogged" && ctx.sleep(100);
  await using app = await openInboxes(storage, { onRun });
  await app.world.advance(6_000);
  for (const n of range(30)) {
    await app.post("b", [n], 100);
    assert.equal((await app.readAfter(200, "b")).at(-1), n);
  }
});

test("timers fire while a key's backlog passes its future messages", async () => {
  const rows = new MemoryStore().rows("inbox");
  const body = JSON.stringify({ method: "add", args: ["unlogged"] });
  for (const n of range(10_000)) {
    rows.send({ name: "inbox", key: "a", body, status: "delayed", due: n < 4_200 ? 1 : 8e15 });
  }
  let futurePages = 0;
  let pagesBeforeTimer;
  // Like SQLite, this table replies without yielding to the event loop.
  const storage = storageWith((ctx) => ({
    readMessages(...range) {
      const page = rows.readMessages(...range);
      if (page[0]?.due > 1 && ++futurePages === 1) {
        ctx.clock.setTimeout(() => pagesBeforeTimer = futurePages, 0);
      }
      return Promise.resolve(page);
    },
  }), rows);
  await using app = await openInboxes(storage, { onRun: (_item, ctx) => ctx.sleep(1) });
  await app.world.advance(10_000);
  assert.ok(pagesBeforeTimer < futurePages / 2, `${pagesBeforeTimer} of ${futurePages} pages`);
});

test("a delayed message that becomes due during its key's backlog runs, but not early", async () => {
  const times = [];
  const onRun = (item, ctx) => item === "unlogged" ? ctx.sleep(10) : times.push(ctx.clock.now());
  await using app = await openInboxes(STORAGES.SQLite(), { onRun });
  await app.post("a", [1], 3_000);
  await app.post("a", new Array(4_500).fill("unlogged"), 100);
  assert.deepEqual(await app.readAfter(50_000, "a"), [1]);
  assert.ok(times[0] >= 3_000);
  assert.equal((await storedKeys(app.world.registry, "inbox").get("a")).messageCounts.delayed, 0);
});

test("a poll finds a message whose hint from another thread is lost", async () => {
  const storage = STORAGES.SQLite();
  let mails = 0;
  const start = actor((ctx) => ({
    post: () => ctx.sleep(100).then(() => ctx.registry.via("mail/a").send.add()),
    add: () => void mails++,
  }));
  const far = supervisor({}, [keyed({ name: "mail", start, storage })]);
  const root = supervisor({}, [
    keyed({ name: "shop", start, storage }),
    child({ id: "far", name: "far", start: far, placement: "thread" }),
  ]);
  await using world = await simulate({ seed: 1, root });
  for (const loss of [0, 1]) {
    world.world.link("main", "far", { loss });
    await world.registry.via("shop/a").ask.post();
    await world.advance(100);
    assert.equal(mails, 1);
    await world.world.settle();
  }
  assert.equal(mails, 2);
});

test("queued messages share commits on a slow database", async () => {
  const rows = new MemoryStore().rows("inbox");
  const storage = storageWith(
    (ctx) => ({ save: (key, commit) => ctx.sleep(600).then(() => rows.save(key, commit)) }),
    rows,
  );
  await using app = await openInboxes(storage);
  await app.post("a", range(200));
  assert.deepEqual(await app.readAfter(6_000, "a"), range(200));
});

test("a failed save is not an attempt", async () => {
  const rows = new MemoryStore().rows("inbox");
  let outages = 3;
  const save = (key, commit) =>
    commit.handled?.length && outages-- > 0
      ? Promise.reject(new Error("down"))
      : Promise.resolve(rows.save(key, commit));
  const body = JSON.stringify({ method: "add", args: [1] });
  rows.send({ name: "inbox", key: "a", body, status: "queued", due: 0 });
  await using app = await openInboxes(storageWith(() => ({ save }), rows), { maxAttempts: 1 });
  assert.deepEqual(await app.readAfter(8_000, "a"), [1]);
});

for (const delay of [0, 10]) {
  test(`a rejected save fails only the message that causes it (delay: ${delay})`, async () => {
    const rows = new MemoryStore().rows("inbox");
    const storage = storageWith((ctx) => ({
      async save(key, commit) {
        await ctx.sleep(5);
        if (commit.row?.value.includes("bad")) throw new Error("constraint");
        rows.save(key, commit);
      },
      isRejection: (error) => error.message === "constraint",
    }), rows);
    await using app = await openInboxes(storage, { maxAttempts: 1 });
    await app.post("a", range(60).map((n) => n % 20 === 15 ? "bad" : n), delay);
    const log = await app.readAfter(2_000, "a");
    if (delay > 0) log.sort((a, b) => a - b);
    assert.deepEqual(log, range(60).filter((n) => n % 20 !== 15));
    assert.equal((await app.statusAt("a")).failedMessages.count, 3);
  });
}

test("a message loses no attempt to the rejected changes of calls", async () => {
  const rows = new MemoryStore().rows("inbox");
  const storage = storageWith((ctx) => ({
    async save(key, commit) {
      await ctx.sleep(5);
      if (commit.row?.value.includes("bad")) throw new Error("constraint");
      rows.save(key, commit);
    },
    isRejection: (error) => error.message === "constraint",
  }), rows);
  await using app = await openInboxes(storage, { maxAttempts: 1 });
  await app.post("a", ["valid"], 20);
  for (let call = 0; call < 50; call++) await assert.rejects(app.via("a").ask.add("bad"));
  assert.deepEqual(await app.readAfter(60_000, "a"), ["valid"]);
  assert.equal((await app.statusAt("a")).failedMessages.count, 0);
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

test("overdue messages and jobs of a child that does not run cause one warning", async () => {
  const listOverdueNames = () => Promise.resolve(["inbox", "/jobs/inbox", "old", "/jobs/old"]);
  await using app = await openInboxes(storageWith(() => ({ watch: undefined, listOverdueNames })));
  await app.world.advance(200_000);
  assert.deepEqual(app.warnings.map((text) => /overdue .* for "old"/.test(text)), [true]);
});
