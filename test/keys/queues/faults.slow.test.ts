import assert from "node:assert/strict";
import { test } from "node:test";
import {
  actor,
  jobQueue,
  keyed,
  queueControl,
  sqliteStorage,
  supervisor,
} from "../../../src/mod.ts";
import { everySeed, simulate } from "../../../src/testing.ts";
import { simulatedStorage } from "../replicas/simulated.ts";
import { mailer } from "./mailer.ts";
import { budget } from "../../support/budget.ts";

const NUMBERS = [1, 2, 3, 4];
const RATE = { max: 3, per: 500 };

for (
  const [where, storage, seeds] of [
    ["SQLite", sqliteStorage(":memory:"), budget(5, 30)],
    ["replicas", simulatedStorage(), budget(2, 4)],
  ]
) {
  test(`each queued job on ${where} ends once under faults, and no slot is lost`, async () => {
    let calls;
    const queue = jobQueue({ name: "mail", storage, concurrency: 2, rate: RATE });
    const start = actor(async (ctx, key) => {
      const recorded = await ctx.state([]);
      const job = ctx.job("effect", {
        queue,
        concurrency: key === "ordered" ? 1 : Infinity,
        async run(n, { attempt }) {
          const call = { began: ctx.clock.wall(), ended: Infinity };
          calls.push(call);
          await ctx.sleep(100 * n).finally(() => call.ended = ctx.clock.wall());
          if (n === 2 && attempt === 1) throw new Error("down");
        },
        done: (_result, n) => recorded.value = [...recorded.value, n],
      });
      return {
        start: () => NUMBERS.forEach((n) => job.start(n, { id: n, delay: n === 4 ? 300 : 0 })),
        read: () => recorded.value,
      };
    });
    const root = supervisor({ intensity: 100 }, [queue, keyed({ name: "key", start, storage })]);
    await everySeed(seeds, async (world) => {
      calls = [];
      const keys = ["ordered", "a", "b"];
      const askOf = (key) => world.registry.via(`key/${key}`).ask;
      const startJobs = (key) =>
        world.registry.via(`key/${key}`).with({ idempotencyKey: "start" }).ask.start();
      for (const key of keys) await startJobs(key).catch(() => {});
      await world.advance(4_000);
      await world.calm();
      for (const key of keys) await startJobs(key);
      await world.advance(100_000);
      assert.deepEqual(await askOf("ordered").read(), NUMBERS);
      for (const key of keys) assert.deepEqual((await askOf(key).read()).toSorted(), NUMBERS);
      const { waiting, running } = await queueControl(world.registry, queue).status();
      assert.deepEqual([waiting, running], [0, 0]);
      // A paused replica can exceed the limits.
      for (const { began } of where === "SQLite" ? calls : []) {
        const earlier = calls.filter((call) => call.began <= began);
        assert.ok(earlier.filter((call) => call.ended > began).length <= 2);
        assert.ok(
          earlier.filter((call) => call.began > began - 0.98 * RATE.per).length <= RATE.max,
        );
      }
    }, { root, faults: true });
  });
}

test("a removed child holds no slot, and its jobs run when it returns", async () => {
  const storage = sqliteStorage(":memory:");
  const queue = jobQueue({ name: "mail", storage, concurrency: 1 });
  const children = ["old", "new"].map((name) =>
    keyed({ name, start: mailer, storage, args: (key) => ({ key, timeout: Infinity }) })
  );
  const root = supervisor({}, [queue, ...children]);
  await using world = await simulate({ root, onCrash: false, seed: 1 });
  const tree = world.registry.via("troupe.root");
  const ask = (name) => world.registry.via(`${name}/a`).ask;
  await ask("old").start({ name: "x", ms: 20_000, ignoresSignal: true }, { name: "y" });
  await world.advance(1_000);
  await ask("new").start({ name: "z" });
  await tree.with({ timeout: 60_000 }).ask.terminateChild("old");
  await world.advance(30_000);
  assert.deepEqual(await ask("new").log(), ["z"]);
  await tree.ask.restartChild("old");
  await world.advance(120_000);
  assert.deepEqual(await ask("old").log(), ["x", "y"]);
});
