// Jobs that meet a crash, a stop, an outage or a change of the code.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, keyedStatus, refuse, sqliteStorage } from "../../../src/mod.ts";
import { MemoryStore } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import { costly } from "../../support/costly.ts";
import { delayAll, storageWith } from "../keeper/fake_storage.ts";
import { openOffice, SETTINGS } from "./open_office.ts";

/** Starts keys whose job is the result of `define`, and whose log has the end of each job. */
function open(define, storage = sqliteStorage(":memory:")) {
  const start = actor(async (ctx) => {
    const log = await ctx.state([]);
    const append = (line) => void (log.value = [...log.value, line]);
    const job = ctx.job("work", {
      done: (_result, input) => append(`done ${input}`),
      failed: (_error, input) => append(`failed ${input}`),
      ...define(ctx),
    });
    return {
      start: (...inputs) => inputs.forEach((input) => job.start(input)),
      startJson: (json) => job.start(JSON.parse(json)),
      log: () => log.value,
      stop: () => ctx.stop(),
      crash() {
        throw new Error("bug");
      },
    };
  });
  return openOffice(() => ({ start, storage }));
}

/** Returns a storage whose `method` fails while `outage.isOn` is true. */
function storageWithOutage(method, outage) {
  const rows = new MemoryStore().rows("office");
  const failing = (...args) =>
    outage.isOn ? Promise.reject(new Error("down")) : Promise.resolve(rows[method](...args));
  return storageWith(() => ({ [method]: failing }), rows);
}

async function readStatus({ world }) {
  return (await keyedStatus(world.registry, "office")).durable;
}

test("a read that fails in run is not an attempt", async () => {
  const outage = { isOn: true };
  await using office = await open(
    (ctx) => ({ maxAttempts: 2, run: () => ctx.entries("cards").get("first") }),
    storageWithOutage("readEntries", outage),
  );
  await office.ask.start("x");
  await office.world.advance(20_000);
  outage.isOn = false;
  assert.deepEqual(await office.logAfter(60_000), ["done x"]);
});

test("ctx.stop() in done does not begin the next job, only to abort it", async () => {
  const runs = [];
  await using office = await open((ctx) => ({
    run(input) {
      runs.push(input);
      return ctx.sleep(100);
    },
    done: () => ctx.stop(),
  }));
  await office.ask.start(1, 2, 3);
  await office.world.advance(10_000);
  assert.deepEqual(runs, [1, 2, 3]);
});

test("a job that keeps crashing its key through a call is reported, and backs off", async () => {
  let runs = 0;
  await using office = await open((ctx) => ({
    run() {
      runs++;
      return ctx.registry.via("office/a").ask.crash();
    },
  }));
  await office.ask.start("x");
  await office.world.advance(60_000);
  assert.ok(runs < 10, `${runs} runs`);
  assert.match(office.failures[0].error.message, /bug/);
  assert.equal((await readStatus(office)).failingJobs.count, 1);
});

test("a failed job keeps the input of its start, even if run changes it", async () => {
  const seen = [];
  await using office = await open(() => ({
    run(recipients) {
      seen.push(recipients.shift());
      refuse("declined");
    },
    failed: undefined,
  }));
  await office.ask.start(["ada", "bob"]);
  await office.world.advance(2_000);
  await office.stored.retry("a");
  await office.world.advance(2_000);
  assert.deepEqual(seen, ["ada", "ada"]);
});

test("start() rejects an input that is too deep to be retried after a failure", async () => {
  let runs = 0;
  await using office = await open(() => ({
    run: () => refuse(`run ${++runs}`),
    failed: undefined,
  }));
  const nest = (levels) => "[".repeat(levels) + "]".repeat(levels);
  await assert.rejects(office.ask.startJson(nest(1_000)), /nested more than 1000 levels/);
  await office.ask.startJson(nest(999));
  await office.world.advance(2_000);
  await office.stored.retry("a");
  await office.world.advance(2_000);
  assert.equal(runs, 2);
});

costly.test("jobs begin together even if their inputs exceed one read", async () => {
  const begun = [];
  const start = actor((ctx) => {
    const job = ctx.job("work", {
      concurrency: 7,
      run({ n }) {
        begun.push(n);
        return ctx.sleep(60_000);
      },
    });
    const text = "x".repeat(3.9 * 2 ** 20);
    return { start: (n) => job.start({ n, text }, { delay: 5_000 }), log: () => [] };
  });
  await using office = await openOffice(() => ({ start, storage: sqliteStorage(":memory:") }));
  const numbers = [...Array(7).keys()];
  for (const n of numbers) await office.ask.start(n);
  await office.world.advance(10_000);
  assert.deepEqual([begun, office.failures], [numbers, []]);
});

test("a retry is not forgotten if a new release lowers the concurrency", async () => {
  let concurrency = 2;
  const start = actor(async (ctx) => {
    const log = await ctx.state([]);
    const job = ctx.job("work", {
      run(name, { attempt }) {
        if (name === "x" && attempt === 1) throw Object.assign(new Error(), { retryAfter: 20_000 });
      },
      done: (_result, name) => log.value = [...log.value, name],
      concurrency,
    });
    return { start: (name, delay) => job.start(name, { delay }), log: () => log.value };
  });
  await using office = await openOffice(() => ({ start, storage: sqliteStorage(":memory:") }));
  await office.ask.start("x", 0);
  await office.ask.start("y", 10_000);
  await office.world.advance(1_000);
  concurrency = 1;
  assert.deepEqual(await office.logAfter(30_000), ["x", "y"]);
});

test("the status forgets a job whose start was not saved", async () => {
  const outage = { isOn: true };
  await using office = await open(() => ({ run() {} }), storageWithOutage("save", outage));
  await assert.rejects(office.ask.start("x"));
  outage.isOn = false;
  await office.world.advance(20_000);
  assert.equal((await readStatus(office)).lateJobs.count, 0);
});

test("the status names a hanging job after a restart", async () => {
  await using office = await openOffice(SETTINGS["on SQLite"]);
  const { world, ask } = office;
  await ask.start({ name: "x", ms: 200_000 });
  await world.advance(100);
  await world.faults.crash("office");
  await world.advance(30_000);
  const { runningJobs, lateJobs } = await readStatus(office);
  assert.deepEqual([runningJobs.count, lateJobs.count], [1, 0]);
});

test("ctx.stop() in a transaction of run fails the attempt, and discards the transaction", async () => {
  let runs = 0;
  await using office = await open((ctx) => ({
    maxAttempts: 2,
    async run() {
      runs++;
      await ctx.sleep(10);
      await ctx.transaction(() => {
        ctx.entries("cards").set("first", 1);
        ctx.stop();
      });
    },
  }));
  await office.ask.start("x");
  assert.deepEqual([await office.logAfter(30_000), runs], [["failed x"], 2]);
  assert.match(office.failures[0].error.message, /cannot call ctx\.stop\(\) in run/);
  assert.deepEqual((await office.stored.get("a")).collections, []);
});

test("a job that keeps stopping its key through a call is reported, and backs off", async () => {
  let runs = 0;
  await using office = await open((ctx) => ({
    run() {
      runs++;
      return ctx.registry.via("office/a").ask.stop();
    },
  }));
  await office.ask.start("x");
  await office.world.advance(60_000);
  assert.ok(runs < 12, `${runs} runs`);
  assert.match(office.failures[0].error.message, /keeps stopping/);
  assert.equal((await readStatus(office)).failingJobs.count, 1);
});

test("ctx.stop() in done causes no backoff for the jobs that it interrupts", async () => {
  await using office = await open((ctx) => ({
    concurrency: 2,
    run: (input) => ctx.sleep(input === "long" ? 5_000 : 100),
    done: () => ctx.stop(),
  }));
  await office.ask.start("long", ...Array(12).keys());
  await office.world.advance(25_000);
  assert.deepEqual([await office.stored.get("a"), office.failures], [undefined, []]);
});

for (const method of ["stop", "crash"]) {
  test(`a job that causes a slow ${method} of its key backs off`, async () => {
    let runs = 0;
    await using office = await open((ctx) => {
      ctx.onTerminate(() => ctx.sleep(50));
      return {
        async run() {
          runs++;
          ctx.registry.via("office/a").tell[method]();
          await ctx.sleep(10);
          throw new Error("The key has closed its connection");
        },
      };
    });
    await office.ask.start("x");
    await office.world.advance(60_000);
    assert.ok(runs < 12, `${runs} runs`);
    assert.equal((await readStatus(office)).failingJobs.count, 1);
  });
}

test("a timeout closes a subscription on which run waits", async () => {
  let isClosed = false;
  await using office = await open((ctx) => {
    const replies = ctx.channel();
    return {
      timeout: 1_000,
      maxAttempts: 1,
      async run() {
        try {
          for await (const reply of replies.subscribe()) return reply;
        } finally {
          isClosed = true;
        }
      },
    };
  });
  await office.ask.start("x");
  // Later, the exit of the idle key would close the subscription too.
  assert.deepEqual([await office.logAfter(1_050), isClosed], [["failed x"], true]);
});

test("a job cannot be started by code that its method has not awaited", async () => {
  const errors = [];
  const runs = [];
  const start = actor((ctx) => {
    const job = ctx.job("work", { run: (input) => void runs.push(input) });
    return {
      log() {},
      replace() {
        job.cancel("old").then(() => job.start("late")).catch((error) => errors.push(error));
        job.start("in time");
      },
    };
  });
  await using office = await openOffice(() => ({ start, storage: sqliteStorage(":memory:") }));
  await office.ask.replace();
  await office.world.advance(1_000);
  assert.deepEqual(runs, ["in time"]);
  assert.match(errors.join(), /^TransactionError: .*after its method had returned/);
});

for (
  const [state, input, options] of [
    ["is delayed", {}, { delay: 5_000 }],
    ["waits for a retry", { failures: 1, error: { retryAfter: 5_000 } }, {}],
  ]
) {
  test(`a job that ${state} is reported, and not dropped, while its record is missing`, async () => {
    const rows = new MemoryStore().rows("office");
    let isMissing = false;
    const readEntries = (key, range) =>
      Promise.resolve(
        isMissing && range.collection === "jobs/work" ? [] : rows.jobs.readEntries(key, range),
      );
    const storage = storageWith(() => ({ jobs: { ...delayAll(rows.jobs), readEntries } }), rows);
    await using office = await openOffice(() => ({ ...SETTINGS["on SQLite"](), storage }));
    await office.ask.start({ name: "x", ...input }, options);
    await office.world.advance(1_000);
    isMissing = true;
    assert.deepEqual(await office.logAfter(70_000), []);
    assert.match(
      office.failures.at(-1).error.message,
      /named "work" (is|are) missing from the storage/,
    );
    isMissing = false;
    assert.deepEqual(await office.logAfter(120_000), ["done x"]);
  });
}
