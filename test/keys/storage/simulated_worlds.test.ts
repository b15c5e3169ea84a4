// Simulated worlds reuse their SQLite databases, but must not see each other's records.

import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryStore } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import { actor, keyed, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

const counter = actor(async (ctx) => {
  const count = await ctx.state(0);
  return { add: () => count.value += 1 };
});
const counters = keyed({ name: "counter", start: counter, storage: sqliteStorage(":memory:") });

test("a world starts without the keys of an earlier or a concurrent world", async () => {
  const start = () => simulate({ seed: 1, root: supervisor({}, [counters]) });
  const add = (world) => world.registry.via(counters, "a").ask.add();
  {
    await using earlier = await start();
    assert.equal(await add(earlier), 1);
  }
  await using first = await start();
  await using second = await start();
  assert.deepEqual([await add(first), await add(second)], [1, 1]);
});

test("a reused database has no rows, and numbers its messages from the start", () => {
  const fill = () => {
    let close = () => {};
    const store = new MemoryStore({ onClose: (listener) => close = listener });
    const tables = store.prepare("SELECT name FROM sqlite_master WHERE type = 'table'").all();
    const used = tables.map(({ name }) => name).filter((name) =>
      store.prepare(`SELECT 1 FROM ${name}`).get()
    );
    const rows = store.rows("k");
    rows.save("a", {
      row: { value: "1", alarm: null },
      entries: [["items", "1", "2"]],
      sent: [{ name: "k", key: "a", status: "queued", due: 0, body: "{}" }],
      outcomes: [{ id: "call", expires: 1, outcome: "{}" }],
      suspicions: [["a", { attempts: 1, retryAt: 0 }]],
    });
    const [{ id }] = rows.listQueues(undefined, 1);
    close();
    return { used, id };
  };
  const expected = { used: ["troupe_format", "troupe_additions"], id: 1 };
  assert.deepEqual([fill(), fill()], [expected, expected]);
});
