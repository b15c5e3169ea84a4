import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, keyed, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { everySeed } from "../../../src/testing.ts";
import { simulatedStorage } from "../replicas/simulated.ts";
import { budget } from "../../support/budget.ts";

const KEYS = ["a", "b"];
const NUMBERS = [1, 2, 3];

for (
  const [where, storage, seeds] of [
    ["SQLite", sqliteStorage(":memory:"), budget(15, 40)],
    ["replicas", simulatedStorage(), budget(4, 12)],
  ]
) {
  test(`each job on ${where} ends once and in order, even if a fault follows its effect`, async () => {
    let effects;
    let repeats = 0;
    const start = actor(async (ctx, key) => {
      const recorded = await ctx.state([]);
      const job = ctx.job("effect", {
        async run(n, { idempotencyKey }) {
          await ctx.sleep(5);
          if (effects.has(idempotencyKey)) repeats++;
          effects.set(idempotencyKey, `${key}${n}`);
          await ctx.sleep(100);
          return n;
        },
        done: (n) => recorded.value = [...recorded.value, n],
      });
      return { start: (n) => job.start(n), read: () => recorded.value };
    });
    const root = supervisor({ intensity: 100 }, [keyed({ name: "key", start, storage })]);
    await everySeed(seeds, async (world) => {
      effects = new Map();
      async function insist(key, n) {
        const ref = world.registry.via(`key/${key}`).with({ idempotencyKey: `${n}` });
        for (let tries = 0; tries < 50; tries++) {
          if (await ref.ask.start(n).then(() => true, () => false)) return;
          await world.advance(200);
        }
        assert.fail("the job was never started");
      }
      await Promise.all(KEYS.map(async (key) => {
        for (const n of NUMBERS) await insist(key, n);
      }));
      await world.advance(2_000);
      await world.calm();
      await world.advance(75_000);
      for (const key of KEYS) {
        assert.deepEqual(await world.registry.via(`key/${key}`).ask.read(), NUMBERS);
      }
      assert.deepEqual([...effects.values()].sort(), ["a1", "a2", "a3", "b1", "b2", "b3"]);
    }, { root, faults: true });
    assert.ok(repeats > 0, "no fault struck between an effect and done");
  });
}
