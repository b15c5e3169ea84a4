import assert from "node:assert/strict";
import { MemoryStore } from "../../src/keys/storage/memory_rows.ts";
import { storedKeys } from "../../src/mod.ts";
import { openOffice, SETTINGS } from "../keys/jobs/open_office.ts";
import { storageWith } from "../keys/keeper/fake_storage.ts";
import { openInboxes } from "../keys/keeper/inbox.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A new job can overtake waiting jobs after the clock is set back", {
  failsWith: /the jobs ran out of order/,
}, async () => {
  await using office = await openOffice(SETTINGS["on threads"], {}, { idleTimeout: Infinity });
  const { world, ask, names } = office;
  await ask.startAll([[{ name: "running", ms: 1_000 }], [{ name: "waiting" }]]);
  await world.advance(100);
  world.faults.clock("office/a", { skew: -30_000 });
  await ask.start({ name: "newer" });
  await world.advance(60_000);
  assert.equal(names("run").length, 3);
  assert.deepEqual(names("run"), ["running", "waiting", "newer"], "the jobs ran out of order");
});

knownIssue("A sent message can lose an attempt to another call's rejected change", {
  failsWith: /the valid message was kept as failed/,
}, async () => {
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
  const log = await app.readAfter(60_000, "a");
  const { failedMessages } = await app.statusAt("a");
  assert.equal(failedMessages.count, 0, "the valid message was kept as failed");
  assert.deepEqual(log, ["valid"]);
});

knownIssue("Deleting a key with millions of messages blocks other keys", {
  failsWith: /one commit removed all messages/,
}, async () => {
  const count = 10_000;
  const rows = new MemoryStore().rows("inbox");
  const message = { name: "inbox", key: "a", status: "delayed", due: 8e15, body: "{}" };
  rows.save("sender", { sent: new Array(count).fill(message) });
  const countStored = () => rows.describe("a").messages.delayed;
  const removals = [];
  const storage = storageWith(() => ({
    save(key, commit) {
      const before = countStored();
      rows.save(key, commit);
      removals.push(before - countStored());
      return Promise.resolve();
    },
  }), rows);
  await using app = await openInboxes(storage);
  await storedKeys(app.world.registry, "inbox").delete("a");
  assert.equal(countStored(), 0);
  assert.ok(Math.max(...removals) < count, "one commit removed all messages");
});
