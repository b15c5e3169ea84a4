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
