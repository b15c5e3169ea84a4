// What an operator sees of a queue, and how `storedKeys()` repairs its jobs.

import assert from "node:assert/strict";
import { describe, it, test } from "node:test";
import { named, openMailer, SETTINGS } from "./open_mailer.ts";

const FAILS_ONCE = { failures: 1, error: { retryAfter: 60_000 } };

const open = (...options) => openMailer(SETTINGS["on SQLite"], ...options);

async function findFirstJob(app) {
  await app.world.advance(2_000);
  return (await app.stored.get("a")).jobs[0].first[0].idempotencyKey;
}

for (const concurrency of [1, Infinity]) {
  describe(`a queued job with a concurrency of ${concurrency}`, () => {
    it("can be discarded while it runs, but not retried", async () => {
      await using app = await open({ concurrency: 1 }, { concurrency });
      await app.ask.start({ name: "running", id: 1, ms: 20_000 }, { name: "next" });
      const job = await findFirstJob(app);
      assert.equal(await app.stored.retry("a", job), 0);
      assert.equal(await app.stored.discard("a", job), 1);
      assert.deepEqual(await app.runsAfter(2_000), ["running", "next"]);
      assert.deepEqual(await app.countAfter(30_000), { waiting: 0, running: 0 });
      assert.deepEqual(await app.ask.log(), ["next"]);
      assert.deepEqual((await app.stored.get("a")).jobs, []);
      assert.equal(await app.ask.cancel(1, { abort: true }), false);
    });

    it("is retried once if two operators retry it", async () => {
      await using app = await open({}, { concurrency });
      await app.ask.start({ name: "x", ...FAILS_ONCE });
      const job = await findFirstJob(app);
      await app.control.pause();
      assert.deepEqual(
        [await app.stored.retry("a", job), await app.stored.retry("a", job)],
        [1, 0],
      );
      await app.control.resume();
      assert.deepEqual(await app.runsAfter(2_000), ["x", "x"]);
      assert.deepEqual(await app.runsAfter(100_000), ["x", "x"]);
    });

    it("is discarded once if two operators discard it at the same time", async () => {
      for (const others of [[], [{ name: "other", delay: 10_000 }]]) {
        await using app = await open({}, { concurrency });
        await app.ask.start({ name: "x", ...FAILS_ONCE }, ...others);
        const job = await findFirstJob(app);
        const counts = await Promise.all([1, 2].map(() => app.stored.discard("a", job)));
        assert.deepEqual(counts.toSorted(), [0, 1]);
        assert.deepEqual(await app.runsAfter(100_000), ["x", ...others.map(({ name }) => name)]);
      }
    });
  });
}

test("the status names the limit that holds back the waiting jobs", async () => {
  const once = { max: 1, per: 60_000 };
  for (
    const [limits, limitedBy] of [
      [{}, undefined],
      [{ concurrency: 1 }, "concurrency"],
      [{ concurrency: 2, reserved: 1 }, "reserved"],
      [{ rate: once }, "rate"],
      [{ budget: once }, "budget"],
      [{ perGroup: { concurrency: 1 } }, "group"],
      [{ perGroup: { rate: once } }, "group"],
    ]
  ) {
    await using app = await open(limits);
    await app.ask.start(...named(2, { ms: 10_000 }));
    await app.world.advance(2_000);
    assert.equal((await app.control.status()).limitedBy, limitedBy, JSON.stringify(limits));
  }
});

test("a call to a key of a queue refers to queueControl()", async () => {
  await using app = await open();
  await assert.rejects(app.world.registry.via("mail/a").ask.status(), /Use queueControl\(\)/);
});
