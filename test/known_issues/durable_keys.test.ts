import assert from "node:assert/strict";
import { MemoryStore } from "../../src/keys/storage/sqlite/memory_rows.ts";
import { storedKeys } from "../../src/mod.ts";
import { storageWith } from "../keys/keeper/fake_storage.ts";
import { openInboxes } from "../keys/keeper/inbox.ts";
import { knownIssue } from "../support/known_issue.ts";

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
