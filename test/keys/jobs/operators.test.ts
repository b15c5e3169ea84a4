import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, jobQueue, keyed, sqliteStorage, storedKeys, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { openOffice, SETTINGS } from "./open_office.ts";

for (const [where, setting] of Object.entries(SETTINGS)) {
  describe(`storedKeys() ${where}`, () => {
    async function failOnKeys(keys) {
      const office = await openOffice(setting, { maxAttempts: 1 });
      for (const key of keys) {
        const { ask } = office.world.registry.via(`office/${key}`);
        await ask.startAll([1, 2].map((name) => [{ name, failures: 1, brokenFailed: true }]));
      }
      await office.ask.note("healthy");
      await office.world.advance(3_000);
      return office;
    }

    costly.test("retries the failed jobs of all keys once, and reports progress", async () => {
      const keys = Array.from({ length: 35 }, (_, n) => `k${n}`).sort();
      await using office = await failOnKeys(keys);
      const { stored, steps, world } = office;
      assert.deepEqual(await stored.list({ failed: true }), keys);
      const progress = [];
      const totals = await stored.retryAll({ onProgress: ({ keys }) => progress.push(keys) });
      assert.deepEqual([totals, progress], [{ keys: 35, count: 70 }, [32, 35]]);
      await world.advance(3_000);
      assert.equal(steps("run").length, 140);
    });

    costly.test("discards the failed jobs of the keys with a prefix, unless it is aborted", async () => {
      await using office = await failOnKeys(["x1", "x2", "y1"]);
      const { stored } = office;
      await assert.rejects(stored.discardAll({ signal: AbortSignal.abort() }), /abort/);
      assert.deepEqual(await stored.discardAll({ prefix: "x" }), { keys: 2, count: 4 });
      assert.deepEqual(await stored.list({ failed: true }), ["y1"]);
    });

    costly.test("retries a job at once, or discards it, so that the later jobs run", async () => {
      await using office = await openOffice(setting);
      const { ask, logAfter, stored } = office;
      const error = { retryAfter: 86_400_000 };
      await ask.startAll([
        [{ name: "x", failures: 1, error }],
        [{ name: "y", failures: 1, error }],
        [{ name: "z" }],
      ]);
      assert.deepEqual(await logAfter(2_000), []);
      const [x, y, z] = (await stored.get("a")).jobs[0].first;
      assert.deepEqual(
        [x.attempts, x.error, y.attempts, z.input],
        [1, "Error: down", 0, {
          name: "z",
        }],
      );
      assert.deepEqual(
        [await stored.retry("a", y.idempotencyKey), await stored.discard("a", "0-0")],
        [0, 0],
      );
      assert.equal(await stored.retry("a", x.idempotencyKey), 1);
      assert.deepEqual(await logAfter(2_000), ["done x"]);
      assert.equal(await stored.discard("a", y.idempotencyKey), 1);
      assert.deepEqual(await logAfter(2_000), ["done x", "done z"]);
    });

    costly.test("does not retry a running job, and discards it only once", async () => {
      await using office = await openOffice(setting);
      const { ask, logAfter, names, stored } = office;
      await ask.startAll([[{ name: "x", ms: 10_000 }], [{ name: "y" }]]);
      await logAfter(1_000);
      const [{ idempotencyKey }] = (await stored.get("a")).jobs[0].first;
      assert.equal(await stored.retry("a", idempotencyKey), 0);
      const counts = await Promise.all([1, 2].map(() => stored.discard("a", idempotencyKey)));
      assert.deepEqual(counts.toSorted(), [0, 1]);
      assert.deepEqual([await logAfter(15_000), names("run")], [["done y"], ["x", "y"]]);
    });

    costly.test("lets a key serve calls while a repair waits for its job", async () => {
      await using office = await openOffice(setting, {}, { shutdown: 20_000 });
      const { ask, logAfter, stored, world } = office;
      await ask.start({ name: "render", ms: 15_000 });
      await world.advance(1_000);
      const repairs = [stored.set("a", ["first"]), stored.set("a", ["second"])];
      await world.advance(1_000);
      await ask.note("served");
      assert.deepEqual(await Promise.all(repairs), [["served", "done render"], ["first"]]);
      assert.deepEqual(await logAfter(1_000), ["second"]);
    });
  });
}

for (const concurrency of [1, Infinity]) {
  it(`storedKeys() controls a queue and its jobs with a concurrency of ${concurrency}`, async () => {
    const storage = sqliteStorage(":memory:");
    const queue = jobQueue({ name: "mail", storage });
    const sent = [];
    const start = actor((ctx) => {
      const job = ctx.job("send", {
        queue,
        concurrency,
        run(to, { attempt }) {
          if (attempt === 1 && to !== "cy") {
            throw Object.assign(new Error("down"), { retryAfter: 86_400_000 });
          }
        },
        done: (_result, to) => void sent.push(to),
      });
      return { launch: () => ["ada", "bob", "cy"].forEach((to) => job.start(to)) };
    });
    const root = supervisor({}, [queue, keyed({ name: "campaign", start, storage })]);
    await using world = await simulate({ root, seed: 1, onCrash: false });
    const [mail, campaigns] = ["mail", "campaign"].map((name) => storedKeys(world.registry, name));
    await mail.queue.pause();
    await world.registry.via("campaign/a").ask.launch();
    await world.advance(2_000);
    const [{ first: [ada, bob], ...jobs }] = (await campaigns.get("a")).jobs;
    assert.deepEqual([jobs.queue, jobs.waiting, ada.input, ada.attempts], ["mail", 3, "ada", 0]);
    assert.equal(await campaigns.discard("a", ada.idempotencyKey), 0);
    await assert.rejects(mail.delete("queue"), /is a queue/);
    await assert.rejects(campaigns.queue.pause(), /jobQueue/);

    await mail.queue.resume();
    await world.advance(2_000);
    assert.equal(await campaigns.retry("a", ada.idempotencyKey), 1);
    await world.advance(2_000);
    assert.equal(await campaigns.discard("a", bob.idempotencyKey), 1);
    await world.advance(2 * 86_400_000);
    assert.deepEqual(sent.sort(), ["ada", "cy"]);
    assert.deepEqual(await campaigns.list(), []);
  });
}
