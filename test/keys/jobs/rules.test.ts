import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { costly } from "../../support/costly.ts";
import { openOffice, SETTINGS } from "./open_office.ts";

for (const [where, setting] of Object.entries(SETTINGS)) {
  const open = (...options) => openOffice(setting, ...options);

  describe(`a job ${where}`, () => {
    costly.test("follows the save, runs beside calls, and leaves nothing stored", async () => {
      await using office = await open();
      const { ask, stored, logAfter, steps } = office;
      await ask.note("before");
      await ask.start({ name: "x", ms: 10_000, asks: "b", notes: true });
      assert.deepEqual(await logAfter(5_000), ["before"]);
      assert.deepEqual(await logAfter(6_000), ["before", "during x", "done x"]);
      assert.deepEqual(steps("run").map(({ seen }) => seen), [["before"]]);
      await ask.clear();
      assert.deepEqual(await stored.list(), ["b"]);
    });

    costly.test("is neither started nor cancelled by a refused transaction", async () => {
      await using office = await open();
      const { ask, logAfter } = office;
      await ask.start({ name: "kept", ms: 500 }, { id: "id" });
      await assert.rejects(ask.undo({ name: "undone" }, "id"), /undone/);
      assert.deepEqual(await logAfter(5_000), ["done kept"]);
    });

    costly.test("is retried with backoff and the same idempotency key, while streams stay open", async () => {
      await using office = await open();
      const { ask, logAfter, steps, failures } = office;
      const stream = (await ask.watch())[Symbol.asyncIterator]();
      await stream.next();
      await ask.start({ name: "x", failures: 3 });
      assert.deepEqual(await logAfter(10_000), ["done x"]);
      assert.deepEqual(steps("run").map(({ attempt }) => attempt), [1, 2, 3, 4]);
      assert.equal(new Set(steps("run").map((run) => run.idempotencyKey)).size, 1);
      const doublings = failures.map(({ delay }) => Math.round(Math.log2(delay / 1_000) + 1));
      assert.deepEqual(doublings, [1, 2, 3]);
      assert.equal((await stream.next()).value, "second");
    });

    costly.test("waits for retryAfter, also across a crash, and stays ahead of later jobs", async () => {
      await using office = await open();
      const { ask, logAfter } = office;
      await ask.start({ name: "x", failures: 1, error: { retryAfter: 200_000 } });
      await ask.start({ name: "y" });
      await logAfter(1_000);
      await assert.rejects(ask.crash());
      assert.deepEqual(await logAfter(195_000), []);
      assert.deepEqual(await logAfter(10_000), ["done x", "done y"]);
    });

    costly.test("ends in failed after a refusal, its last attempt or its timeout", async () => {
      await using office = await open({ maxAttempts: 2, timeout: 3_000 });
      const { ask, logAfter, names } = office;
      await ask.start({ name: "refused", refuses: true });
      await ask.start({ name: "spent", failures: 2 });
      await ask.start({ name: "slow", ms: 4_000, ignoresSignal: true });
      const [refused, spent, slow, ...rest] = await logAfter(30_000);
      assert.deepEqual(
        [refused, spent, rest],
        ["failed refused: declined", "failed spent: down", []],
      );
      assert.match(slow, /^failed slow: .* timed out after 3000 ms/);
      assert.deepEqual(names("run"), ["refused", "spent", "spent", "slow", "slow"]);
      assert.deepEqual(names("abort"), ["slow", "slow"]);
    });

    costly.test("is retried if done throws, which undoes the changes of done", async () => {
      await using office = await open();
      await office.ask.start({ name: "x", brokenDone: 1, next: { name: "y" } });
      assert.deepEqual(await office.logAfter(5_000), ["done x", "done y"]);
      assert.deepEqual(office.names("run"), ["x", "x", "y"]);
    });

    costly.test("is kept as failed without a working handler, until it is retried or discarded", async () => {
      await using office = await open();
      const { ask, logAfter, stored, steps } = office;
      await ask.start({ name: "x", refuses: true, brokenFailed: true });
      await ask.start({ name: "next" });
      await ask.startOther({ name: "y", failures: 9 });
      assert.deepEqual(await logAfter(10_000), ["done next"]);
      const { messages: [x, y], jobs } = await stored.get("a");
      assert.deepEqual([jobs, x.status, y.status, y.attempts], [[], "failed", "failed", 2]);
      assert.match(x.error, /job "work": .*bug in failed.*declined/);
      assert.equal(await stored.discard("a", x.id), 1);
      assert.equal(await stored.retry("a"), 1);
      await logAfter(10_000);
      const runs = steps("run").filter(({ name }) => name === "y");
      assert.deepEqual(runs.map(({ attempt }) => attempt), [1, 2, 1, 2]);
      assert.equal(new Set(runs.map((run) => run.idempotencyKey)).size, 1);
    });

    costly.test("begins in order of due time, within its concurrency, and never early", async () => {
      await using office = await open({ concurrency: 2 });
      const { ask, logAfter, names, steps } = office;
      await ask.startAll([
        [{ name: "late" }, { delay: 50_000 }],
        [{ name: "soon" }, { delay: 500 }],
        ...["a", "b", "c"].map((name) => [{ name, ms: name === "a" ? 60_000 : 2_000 }]),
      ]);
      await logAfter(1_500);
      assert.deepEqual(names("run"), ["a", "b"]);
      await logAfter(55_000);
      assert.deepEqual(names("run"), ["a", "b", "c", "soon", "late"]);
      assert.ok(steps("run").at(-1).time - steps("run")[0].time > 49_900);
    });

    costly.test("replaces a waiting job with its ID, but not a job that has begun", async () => {
      await using office = await open();
      const { ask, logAfter, stored } = office;
      await ask.start({ name: "begun", ms: 5_000 }, { id: 7 });
      await ask.start({ name: "saved" }, { id: 7 });
      await ask.start({ name: "other" }, { id: "7" });
      await Promise.all([1, 2, 3].map((n) => ask.start({ name: `unsaved ${n}` }, { id: 7 })));
      await ask.startAll([[{ name: "own" }, { id: 7 }], [{ name: "last" }, { id: 7 }]]);
      const [{ waiting, begun }] = (await stored.get("a")).jobs;
      assert.deepEqual([waiting, begun.map(({ id }) => id)], [2, [7]]);
      assert.deepEqual(await logAfter(10_000), ["done begun", "done other", "done last"]);
    });

    costly.test("is cancelled only if it has not begun, even before a crash", async () => {
      await using office = await open();
      const { ask, logAfter } = office;
      assert.equal(await ask.startAndCancel({ name: "at once" }, "id"), true);
      await ask.start({ name: "delayed" }, { id: "id", delay: 1_000 });
      assert.deepEqual([await ask.cancel("id"), await ask.cancel("id")], [true, false]);
      await ask.start({ name: "begun", ms: 5_000 }, { id: "id" });
      await ask.start({ name: "waiting" }, { id: "id" });
      await assert.rejects(ask.crash());
      assert.equal(await ask.cancel("id"), false);
      assert.deepEqual(await logAfter(20_000), ["done begun"]);
    });

    costly.test("is aborted without done or failed, which lets the next job begin", async () => {
      await using office = await open();
      const { ask, logAfter, names } = office;
      await ask.start({ name: "x", ms: 5_000, ignoresSignal: true }, { id: "id" });
      await ask.start({ name: "y" });
      await logAfter(1_000);
      assert.equal(await ask.cancel("id", { abort: true }), true);
      assert.deepEqual(await logAfter(1_000), ["done y"]);
      assert.deepEqual([await logAfter(10_000), names("abort")], [["done y"], ["x"]]);
    });

    it("does not call done if an abort precedes the outcome of a finished run", async () => {
      await using office = await open();
      const { ask, logAfter } = office;
      await ask.start({ name: "x", ms: 1_000 }, { id: "id" });
      await logAfter(500);
      const [, wasAborted] = await Promise.all([
        ask.wait("busy", 2_000),
        ask.cancel("id", { abort: true }),
      ]);
      assert.deepEqual([wasAborted, await logAfter(5_000)], [true, ["busy"]]);
    });

    it("can be cancelled while an earlier call is being saved", async () => {
      await using office = await open();
      const { ask, logAfter } = office;
      await ask.start({ name: "x" }, { id: "id", delay: 2_000 });
      const [, wasCancelled] = await Promise.all([ask.note("unsaved"), ask.cancel("id")]);
      assert.deepEqual([wasCancelled, await logAfter(5_000)], [true, ["unsaved"]]);
    });

    costly.test("gets the shutdown time before a repair, which is not an attempt", async () => {
      await using office = await open({ maxAttempts: 1, concurrency: 2 });
      const { ask, logAfter, stored, steps } = office;
      await ask.startAll([4_000, 20_000, 1].map((ms) => [{ name: ms, ms }]));
      await logAfter(100);
      assert.deepEqual(await stored.set("a", ["repaired"]), ["done 4000"]);
      assert.deepEqual(await logAfter(30_000), ["repaired", "done 1", "done 20000"]);
      assert.deepEqual(steps("run").map(({ attempt }) => attempt), [1, 1, 1, 1]);
    });

    costly.test("carries meta, survives clear(), and is removed with its key", async () => {
      await using office = await open();
      const { ref, ask, logAfter, stored, steps } = office;
      const meta = { trace: "7" };
      await ref.with({ meta }).ask.start({ name: "x" }, { delay: 5_000 });
      await ask.clear();
      assert.deepEqual(await stored.list(), ["a"]);
      assert.deepEqual(await logAfter(6_000), ["done x"]);
      assert.deepEqual([steps("run")[0].meta, steps("done")[0].meta], [meta, meta]);
      await ask.start({ name: "deleted" }, { id: 1, delay: 5_000 });
      assert.equal(await stored.delete("a"), true);
      assert.deepEqual(await stored.list(), []);
      await ask.start({ name: "y" });
      assert.deepEqual(await logAfter(10_000), ["done y"]);
      assert.notEqual(steps("run")[0].idempotencyKey, steps("run")[1].idempotencyKey);
    });

    costly.test("fails if it keeps killing its key, and spares the other jobs", async () => {
      await using office = await open({ concurrency: 2 });
      const { ask, logAfter } = office;
      await ask.startAll([[{ name: "x", ms: 900 }], [{ name: "fatal", ms: 10, kills: true }]]);
      const log = await logAfter(60_000);
      assert.deepEqual(log, ["done x", "failed fatal: the key crashed (killed)"]);
    });

    costly.test("rejects misuse with an error that says what to do", async () => {
      await using office = await open();
      const { ask } = office;
      await assert.rejects(ask.startOutside({}), /job\.start\(\) needs a transaction/);
      await assert.rejects(ask.defineLate(), /once for each name in init/);
      await assert.rejects(ask.start({ at: new Date() }), /input\.at is an instance of Date/);
      await assert.rejects(ask.start({}, { dealy: 1 }), /dealy/);
      await assert.rejects(ask.start({}, { delay: -1 }), /delay/);
      await assert.rejects(ask.cancel(undefined), /id/);
      await assert.rejects(ask.cancel(1, { abort: "false" }), /abort.*true or false/);
      assert.deepEqual([await office.logAfter(1_000), office.names("run")], [[], []]);
    });
  });
}
