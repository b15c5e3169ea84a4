import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryRows, MemoryStore } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import { TermData } from "../../../src/keys/replicas/database/term_data.ts";
import { HeldShard } from "../../../src/keys/replicas/held_shard.ts";
import { keyedStatus, storedKeys } from "../../../src/mod.ts";
import { openOffice, SETTINGS } from "../jobs/open_office.ts";
import { storageWith } from "./fake_storage.ts";
import { openInboxes, STORAGES } from "./inbox.ts";

const INNOCENT = ["a", "b", "c", "x", "y", "z"];

/** The item `fatal` kills its replica or its `keyed()` child, while the other items are running. */
async function openFatal(storage) {
  const deaths = [];
  const app = await openInboxes(storage, {
    async onRun(item, ctx) {
      if (item === "fatal") await ctx.sleep(100).then(() => ctx.emit("inbox.fatal", {}));
      await ctx.sleep(400);
    },
  });
  app.world.system.on("inbox.fatal", async () => {
    deaths.push(app.world.now);
    if (storage.simulatedReplicas) app.world.world.crash(app.threadOf("fatal"));
    else await app.world.system.kill(await app.world.registry.whereis("inbox"));
  });
  await app.world.advance(10);
  return { ...app, deaths };
}

/** Each thousand of `attempts` is a crash in which the alarm was the only suspect. */
function suspectedAlarm(row, attempts) {
  return { row: { value: "[]", alarm: 0 }, suspicions: [[row, { attempts, retryAt: 8e15 }]] };
}

/** A killed child saves nothing more, like a process that has ended. */
function crashingStorage() {
  const rows = new MemoryStore().rows("inbox");
  return storageWith((ctx) => ({
    wasInterrupted: true,
    save: async (key, commit) => await ctx.sleep(1).then(() => rows.save(key, commit)),
  }), rows);
}

for (
  const [title, storage] of [["one process", crashingStorage], ["replicas", STORAGES.replicas]]
) {
  test(`a fatal alarm backs off and is named, and the keys beside it recover (${title})`, async () => {
    await using app = await openFatal(storage());
    await Promise.all(["fatal", ...INNOCENT].map((key) => app.via(key).ask.remind(1_000)));
    await app.world.advance(300_000);
    assert.ok(app.deaths.length >= 3 && app.deaths.length <= 8, `${app.deaths}`);
    assert.match(app.warnings.join(), /the alarm of "fatal" .* may be the cause/);
    for (const key of INNOCENT) assert.deepEqual(await app.via(key).ask.read(), [key]);
    assert.equal((await app.statusAt("fatal")).failingAlarms.examples[0].key, "fatal");
  });

  test(`a fatal message is kept as failed, and its queue continues (${title})`, async () => {
    await using app = await openFatal(storage());
    await app.post("fatal", [1, "fatal", 2]);
    assert.deepEqual(await app.readAfter(700_000, "fatal"), [1, 2]);
    assert.ok(app.deaths.length >= 4 && app.deaths.length <= 5, `${app.deaths}`);
    assert.match((await app.statusAt("fatal")).failedMessages.examples[0].error, /process ended/);
  });
}

test("a replica that loses its lease names the key whose alarm was running", async () => {
  await using app = await openInboxes(STORAGES.replicas(), {
    onRun: (_item, ctx) => ctx.sleep(500),
  });
  await app.via("blocker").ask.remind(0);
  await app.world.advance(200);
  const thread = app.threadOf("blocker");
  app.world.world.hang(thread);
  await app.world.advance(12_000);
  app.world.world.resume(thread);
  assert.deepEqual(await app.readAfter(3_000, "blocker"), ["blocker"]);
  assert.match(app.warnings.join("\n"), /lost its lease.*blocker/);
});

test("outages of the database do not count as interruptions", async () => {
  let runs = 0;
  await using app = await openInboxes(STORAGES.replicas(), {
    onRun(_item, ctx) {
      runs++;
      return ctx.sleep(40_000);
    },
  });
  await app.post("a", [1]);
  await app.world.advance(1_000);
  // After this crash, the attempts are recorded.
  app.world.world.crash(app.threadOf("a"));
  for (let outages = 0; outages < 5; outages++) {
    await app.world.until("the next attempt", () => runs >= outages + 2, { within: 120_000 });
    await app.world.faults.crash("inbox.database", { for: 25_000 });
    await app.world.advance(25_000);
  }
  assert.deepEqual(await app.readAfter(90_000, "a"), [1]);
  assert.doesNotMatch(app.warnings.join(), /was interrupted/);
});

test("an overdue alarm takes one commit after a clean stop", async () => {
  await using app = await openInboxes(STORAGES.replicas());
  await app.via("a").ask.remind(1_900);
  await app.tree.terminateChild("inbox");
  await app.world.advance(2_000);
  await app.tree.restartChild("inbox");
  assert.deepEqual(await app.readAfter(1_000, "a"), ["a"]);
  assert.equal((await app.statusAt("a")).storage.commits, 1);
});

test("a graceful move during a recorded attempt leaves no suspect", async (t) => {
  await using app = await openInboxes(STORAGES.replicas());
  const { save } = HeldShard.prototype;
  let moves = 0;
  t.mock.method(HeldShard.prototype, "save", function (key, commit, onSaved) {
    const saved = save.call(this, key, commit, onSaved);
    if (commit.suspicions && moves++ === 0) this.drain();
    return saved;
  });
  const { readMessages } = TermData.prototype;
  t.mock.method(TermData.prototype, "readMessages", function (...read) {
    return app.world.advance(100).then(() => readMessages.apply(this, read));
  });
  await app.post("a", [1], 2_000);
  await app.via("a").ask.read();
  app.world.world.crash(app.threadOf("a"));
  assert.deepEqual(await app.readAfter(20_000, "a"), [1]);
  assert.ok(moves > 0);
  assert.doesNotMatch(app.warnings.join(), /may be the cause/);
});

test("a repair ends the quarantine of a key, also for the next process", async () => {
  const rows = new MemoryRows();
  rows.save("a", suspectedAlarm("a\0alarm", 3));
  await using app = await openInboxes(storageWith(() => ({}), rows));
  assert.deepEqual(await app.readAfter(10_000, "a"), []);
  await storedKeys(app.world.registry, "inbox").set("a", [0]);
  assert.deepEqual([await app.readAfter(100, "a"), rows.listSuspicions()], [[0, "a"], []]);
});

test("if an attempt cannot be recorded, the log names its key before it runs", async () => {
  const rows = new MemoryRows();
  rows.save("a", { row: { value: "[]", alarm: 0 } });
  const save = (key, commit) =>
    commit.suspicions
      ? Promise.reject(new Error("no table"))
      : Promise.resolve(rows.save(key, commit));
  const storage = storageWith(() => ({ save, wasInterrupted: true }), rows);
  let log;
  await using app = await openInboxes(storage, { onRun: () => log = app.warnings.join() });
  assert.deepEqual(await app.readAfter(1_000, "a"), ["a"]);
  assert.match(log, /check: "a"/);
});

test("only work that has crashed as the only suspect is named as a cause", async () => {
  const rows = new MemoryRows();
  rows.save("a", suspectedAlarm("a\0alarm", 3));
  rows.save("b", suspectedAlarm("b\0alarm", 1_003));
  await using app = await openInboxes(storageWith(() => ({}), rows));
  await app.world.advance(1_000);
  const blaming = app.warnings.filter((text) => /may be the cause/.test(text));
  assert.deepEqual(blaming.map((text) => /the alarm of "b" .* 3 times/.test(text)), [true]);
});

test("the record of an earlier release for a whole key delays nothing, and is removed", async () => {
  const rows = new MemoryRows();
  rows.save("a", suspectedAlarm("a", 3));
  await using app = await openInboxes(storageWith(() => ({}), rows));
  assert.deepEqual([await app.readAfter(100, "a"), rows.listSuspicions()], [["a"], []]);
});

test("a new alarm does not wait for the backoff of its predecessor", async () => {
  const rows = new MemoryRows();
  rows.save("a", suspectedAlarm("a\0alarm", 1_003));
  await using app = await openInboxes(storageWith(() => ({}), rows));
  await app.world.advance(1_000);
  await app.via("a").ask.remind(500);
  assert.deepEqual([await app.readAfter(600, "a"), rows.listSuspicions()], [["a"], []]);
});

test("a key's delayed messages do not wait for its fatal message", async () => {
  await using app = await openFatal(crashingStorage());
  await app.post("fatal", ["fatal"], 10);
  await app.world.until("three crashes", () => app.deaths.length === 3, { within: 60_000 });
  await app.world.advance(500);
  await app.post("fatal", [1], 10);
  assert.deepEqual(await app.readAfter(1_000, "fatal"), [1]);
});

test("a message that keeps ending its thread is kept as failed, and no other message is", async () => {
  await using office = await openOffice(SETTINGS["on threads"], {}, { maxAttempts: 1 });
  const { world } = office;
  world.system.on("office", ({ data: { step, name } }) => {
    if (step !== "wait" || name !== "fatal") return;
    world.world.crash(world.faults.actors().find((each) => each.name === "office/fatal").thread);
  });
  const via = (key) => world.registry.via(`office/${key}`);
  for (const key of [...INNOCENT, "fatal"]) await via(key).send.wait(key, 10_000);
  await world.advance(300_000);
  for (const key of INNOCENT) assert.deepEqual(await via(key).ask.log(), [key]);
  const { count, examples } = (await keyedStatus(world.registry, "office")).durable.failedMessages;
  assert.deepEqual([count, examples[0].key], [1, "fatal"]);
  assert.match(examples[0].error, /the key crashed \(nodedown/);
});
