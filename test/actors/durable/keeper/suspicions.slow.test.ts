import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryRows } from "../../../../src/actors/durable/memory_rows.ts";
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
  return { ...app, deaths };
}

for (const [title, storage] of Object.entries(STORAGES)) {
  test(`a fatal alarm backs off and is named, and the keys beside it recover (${title})`, async () => {
    await using app = await openFatal(storage());
    await Promise.all(["fatal", ...INNOCENT].map((key) => app.via(key).ask.remind(1_000)));
    await app.world.advance(300_000);
    assert.ok(app.deaths.length >= 3 && app.deaths.length <= 6, `${app.deaths}`);
    assert.match(app.warnings.join(), /of "fatal" \(attempt 3\)/);
    for (const key of INNOCENT) assert.deepEqual(await app.via(key).ask.read(), [key]);
    assert.equal((await app.statusAt("fatal")).failingAlarms.examples[0].key, "fatal");
  });

  test(`a fatal message is kept as failed, and its queue continues (${title})`, async () => {
    await using app = await openFatal(storage());
    await app.post("fatal", [1, "fatal", 2]);
    assert.deepEqual(await app.readAfter(700_000, "fatal"), [1, 2]);
    assert.equal(app.deaths.length, 4);
    assert.match((await app.statusAt("fatal")).failedMessages.examples[0].error, /process ended/);
  });
}

test("an overdue alarm takes one commit after a clean stop", async () => {
  await using app = await openInboxes(STORAGES.SQLite());
  await app.via("a").ask.remind(1_000);
  await app.world.system.root.ask.terminateChild("inbox");
  await app.world.advance(2_000);
  await app.world.system.root.ask.restartChild("inbox");
  assert.deepEqual(await app.readAfter(1_000, "a"), ["a"]);
  assert.equal((await app.statusAt("a")).storage.commits, 1);
});

test("if an attempt cannot be recorded, the log names its key before it runs", async () => {
  const rows = new MemoryRows();
  rows.save("a", { row: { value: "[]", alarm: 0 } });
  const save = (key, commit) =>
    commit.suspicion
      ? Promise.reject(new Error("no table"))
      : Promise.resolve(rows.save(key, commit));
  const storage = storageWith(() => ({ save, wasInterrupted: true }), rows);
  let log;
  await using app = await openInboxes(storage, { onRun: () => log = app.warnings.join() });
  assert.deepEqual(await app.readAfter(1_000, "a"), ["a"]);
  assert.match(log, /check: "a"/);
});
