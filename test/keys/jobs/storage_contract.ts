// What jobs need from a real storage. The simulated tests cover their rules.

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { it } from "node:test";
import {
  actor,
  createSystem,
  fromModule,
  keyed,
  moduleUrl,
  storedKeys,
  supervisor,
} from "../../../src/mod.ts";
import { eventually } from "../../support/eventually.ts";
import { office } from "./office.ts";

export const ODD_KEY = "a\\/\0é";

export const COUNT_ROWS =
  "SELECT (SELECT count(*) FROM troupe_entries) + (SELECT count(*) FROM troupe_messages) AS count";

export async function startOffice(storage, usesThreads = false, options = {}) {
  const start = usesThreads
    ? {
      start: fromModule(moduleUrl("./office.ts", import.meta.url), "office"),
      placement: "thread",
    }
    : { start: office };
  const args = (key) => ({ key, ...options });
  const offices = keyed({ name: "office", ...start, args, storage, shutdown: 100 });
  const system = await createSystem({ root: supervisor({}, [offices]), onCrash: false });
  const { ask } = system.registry.via(offices, ODD_KEY).with({ timeout: 60_000 });
  await system.registry.via(offices, "ready").with({ timeout: 60_000 }).ask.log();
  const stored = storedKeys(system.registry, offices);
  return {
    ask,
    stored,
    async logOf(length) {
      await eventually(
        "the jobs",
        async () => (await stored.get(ODD_KEY))?.value?.length >= length,
      );
      return await ask.log();
    },
    [Symbol.asyncDispose]: () => system.shutdown(),
  };
}

/** `open` returns an empty storage. `countRows` counts the entries and messages of all names. */
export function describeJobs(open): void {
  for (const usesThreads of [false, true]) {
    it(`runs, replaces and cancels jobs${usesThreads ? " on a thread" : ""}`, async () => {
      await using database = await open();
      await using app = await startOffice(database.storage, usesThreads);
      await app.ask.startAll([
        [{ name: "replaced" }, { id: "\0é", delay: 1e9 }],
        [{ name: "cancelled" }, { id: 2, delay: 1e9 }],
        [{ name: "first", next: { name: "second", refuses: true } }],
      ]);
      await app.logOf(2);
      await app.ask.start({ name: "delayed" }, { id: "\0é", delay: 50 });
      assert.equal(await app.ask.cancel(2), true);
      assert.deepEqual(await app.logOf(3), [
        "done first",
        "failed second: declined",
        "done delayed",
      ]);
      assert.equal(await database.countRows(), 0);
    });
  }

  it("gives a method its caller's async context, and a job that of no caller", async () => {
    await using database = await open();
    const user = new AsyncLocalStorage();
    const inJobs = [];
    const start = actor((ctx) => {
      const job = ctx.job("work", { run: () => inJobs.push(user.getStore()), concurrency: 9 });
      return { read: () => (job.start(), user.getStore()) };
    });
    const keys = keyed({ name: "key", start, storage: database.storage });
    await using system = await createSystem({ root: supervisor({}, [keys]) });
    const key = (name) => system.registry.via(keys, name).with({ timeout: 60_000 }).ask;
    const users = ["ada", "bob", "cy", "dee"];
    const read = (name, n) => user.run(name, () => key(`${n % 2}`).read());
    assert.deepEqual(await Promise.all(users.map(read)), users);
    await eventually("the jobs", () => inJobs.length === users.length);
    assert.deepEqual(inJobs, users.map(() => undefined));
  });

  it("continues after a restart without a call, with the same ID", async () => {
    await using database = await open();
    {
      await using app = await startOffice(database.storage);
      await app.ask.start({ name: "hanging", ms: 1e9 }, { id: 1 });
      await app.ask.start({ name: "next" });
      await app.ask.startOther({ name: "failed", refuses: true });
      await eventually(
        "the failure",
        async () => (await app.stored.get(ODD_KEY)).messageCounts.failed > 0,
      );
    }
    await using app = await startOffice(database.storage);
    assert.deepEqual(await app.stored.list(), [ODD_KEY]);
    assert.equal(
      (await app.stored.get(ODD_KEY)).messages[0].error,
      'job "other": RefusedError: declined',
    );
    assert.deepEqual(
      [await app.ask.cancel(1), await app.ask.cancel(1, { abort: true })],
      [false, true],
    );
    assert.deepEqual(await app.logOf(1), ["done next"]);
  });

  it("keeps one job for a replaced ID, and deletes many jobs with their key", async () => {
    await using database = await open();
    await using app = await startOffice(database.storage);
    await Promise.all(Array.from({ length: 500 }, () => app.ask.start({}, { id: 0, delay: 1e9 })));
    // The job, its ID, the schedule and the message that wakes the key.
    assert.equal(await database.countRows(), 4);
    await app.ask.startAll(Array.from({ length: 6_000 }, () => [{}, { delay: 1e9 }]));
    assert.equal(await app.stored.delete(ODD_KEY), true);
    assert.equal(await database.countRows(), 0);
    await app.ask.start({ name: "new" });
    assert.deepEqual(await app.logOf(1), ["done new"]);
  });

  it("runs the jobs of format 1", async () => {
    await using database = await open();
    {
      await using app = await startOffice(database.storage);
      await app.ask.log();
    }
    await database.insertSample();
    await using app = await startOffice(database.storage);
    const read = async () => (await app.stored.get("ada")).value;
    await eventually("both jobs", async () => (await read())?.length === 2);
    assert.equal(await app.stored.retry("ada"), 1);
    await eventually("the failed job", async () => (await read()).length === 3);
    assert.deepEqual(await read(), ["done begun", "done waiting", "done retried"]);
    assert.equal(await database.countRows(), 0);
  });

  it("runs jobs whose inputs exceed one read", async () => {
    await using database = await open();
    await using app = await startOffice(database.storage, false, { concurrency: 8 });
    await app.ask.startAll(Array.from({ length: 8 }, (_, id) => [{ ms: 1e9 }, { id }]));
    const padding = "x".repeat(3 * 2 ** 20);
    for (let name = 0; name < 8; name++) await app.ask.start({ name, padding });
    await app.ask.abortAll([0, 1, 2, 3, 4, 5, 6, 7]);
    assert.equal((await app.logOf(8)).length, 8);
  });
}
