import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryRows } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import { keyedRandom } from "../../../src/actors/mod.ts";
import { storageWith } from "../keeper/fake_storage.ts";
import { openInboxes, STORAGES } from "../keeper/inbox.ts";

const range = (length) => [...Array(length).keys()];
const addOnce = (app, id) => app.via("a").with({ idempotencyKey: `${id}` }).ask.add(id);
const restart = (app) => app.via("a").ask.add("stop").catch(() => {});

/** Reads and saves overtake each other, and some lists of IDs fail. */
function erraticStorage(random) {
  const rows = new MemoryRows();
  return storageWith((ctx) => {
    const delay = (run) => async (...args) => {
      await ctx.sleep(random.below(30));
      const result = run.apply(rows, args);
      await ctx.sleep(random.below(30));
      return result;
    };
    return {
      save: delay(rows.save),
      readOutcome: delay(rows.readOutcome),
      readOutcomeIds: delay((...args) => {
        if (random.next() < 0.2) throw new Error("unavailable");
        return rows.readOutcomeIds(...args);
      }),
    };
  }, rows);
}

test("each ID runs once, in any order of duplicates, reads, saves and restarts", async () => {
  for (const seed of range(20)) {
    const random = keyedRandom(`${seed}`);
    await using app = await openInboxes(erraticStorage(random));
    const [ids, calls] = [new Set(), []];
    for (const _ of range(120)) {
      const id = random.next() < 0.4 ? ids.size : Math.max(0, ids.size - random.below(8));
      ids.add(id);
      calls.push(addOnce(app, id));
      if (random.next() < 0.04) await restart(app);
      await app.world.advance(random.below(30));
    }
    await Promise.all(calls);
    assert.deepEqual((await app.via("a").ask.read()).filter(Number.isInteger), [...ids]);
  }
});

for (const [title, storage] of Object.entries(STORAGES)) {
  test(`new IDs of a busy key need few reads, and no old ID is forgotten (${title})`, async (t) => {
    const reads = t.mock.method(MemoryRows.prototype, "readOutcome").mock;
    await using app = await openInboxes(storage());
    for (const id of range(300)) await addOnce(app, id);
    // Each save of an outcome calls that method too.
    assert.ok(reads.callCount() < 300 + 20, `${reads.callCount()} reads`);
    await restart(app);
    for (const id of range(300)) await addOnce(app, id);
    assert.deepEqual(await app.via("a").ask.read(), [...range(300), "stop"]);
  });
}

test("circular arguments are refused, but an object may occur twice", async () => {
  await using app = await openInboxes(STORAGES.SQLite());
  const { add } = app.via("a").with({ idempotencyKey: "id" }).ask;
  const [circle, shared] = [[], {}];
  circle.push({ circle });
  await assert.rejects(add(circle), { code: "refused", message: /circular reference/ });
  await add([shared, shared]);
  assert.deepEqual(await app.via("a").ask.read(), [[{}, {}]]);
});
