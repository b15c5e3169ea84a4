import assert from "node:assert/strict";
import { describe, it } from "node:test";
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

    it("retries the failed jobs of all keys once, and reports progress", async () => {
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

    it("discards the failed jobs of the keys with a prefix, unless it is aborted", async () => {
      await using office = await failOnKeys(["x1", "x2", "y1"]);
      const { stored } = office;
      await assert.rejects(stored.discardAll({ signal: AbortSignal.abort() }), /abort/);
      assert.deepEqual(await stored.discardAll({ prefix: "x" }), { keys: 2, count: 4 });
      assert.deepEqual(await stored.list({ failed: true }), ["y1"]);
    });

    it("lets a key serve calls while a repair waits for its job", async () => {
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
