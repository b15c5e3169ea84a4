import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryRows } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import { actor, createPool, keyed, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { module } from "../../actors/pool/support.ts";
import { CONNECTIONS } from "../../actors/runtime/fixtures/archivist.ts";
import { budget } from "../../support/budget.ts";
import fc from "../../support/fast_check.ts";
import { OpenLoad } from "../../support/open_load.ts";
import { storageWith } from "../keeper/fake_storage.ts";

const RECOVERY_MS = 20_000;

const sleeper = actor((ctx) => ({ work: (ms) => ctx.sleep(ms) }));

/** Each service returns its call. A call takes `speed.ms`, and one runs at a time, unless stated. */
const SERVICES = {
  async actor(world, speed, timeout) {
    const { ask } = (await world.spawn(sleeper)).with({ timeout });
    return () => ask.work(speed.ms);
  },
  async pool(world, speed, timeout) {
    const cues = new Int32Array(new SharedArrayBuffer(12));
    cues[CONNECTIONS] = 1_000;
    const pool = await createPool(world.system, module, cues, { size: 2, minSize: 2 });
    return () => pool.with({ timeout }).ask.fetch(2 * speed.ms);
  },
  async key(world, speed, timeout) {
    await world.spawn(supervisor({}, [keyed({ name: "user", start: sleeper })]));
    return () => world.registry.via("user/hot").with({ timeout }).ask.work(speed.ms);
  },
  /** The saves of many keys overlap, and each takes four times `speed.ms`. */
  async storage(world, speed, timeout) {
    const rows = new MemoryRows();
    const storage = storageWith((ctx) => ({
      save: (key, commit) => ctx.sleep(4 * speed.ms).then(() => rows.save(key, commit)),
    }), rows);
    const start = actor(async (ctx) => {
      const count = await ctx.state(0);
      return { add: () => void count.value++ };
    });
    await world.spawn(supervisor({}, [keyed({ name: "user", start, storage })]));
    return (n) => world.registry.via(`user/${n % 50}`).with({ timeout }).ask.add();
  },
};

const SITUATIONS = fc.record({
  callMs: fc.integer({ min: 60, max: 150 }),
  timeoutInCalls: fc.integer({ min: 10, max: 20 }),
  loadPercent: fc.integer({ min: 30, max: 70 }),
  retries: fc.integer({ min: 1, max: 3 }),
  cause: fc.constantFrom("burst", "slowness"),
  factor: fc.integer({ min: 3, max: 8 }),
  overloadMs: fc.integer({ min: 2_000, max: 10_000 }),
});

const HARD_SITUATION = {
  callMs: 80,
  timeoutInCalls: 10,
  loadPercent: 70,
  retries: 3,
  cause: "slowness",
  factor: 4,
  overloadMs: 8_000,
};

async function checkRecovery(service, situation) {
  const { callMs, timeoutInCalls, loadPercent, retries, cause, factor, overloadMs } = situation;
  await using world = await simulate({ seed: 1 });
  const speed = { ms: callMs };
  const call = await SERVICES[service](world, speed, timeoutInCalls * callMs);
  const time = { now: () => world.now, sleep: (ms) => world.advance(ms) };
  const load = new OpenLoad(time, call, retries);
  const perSecond = 10 * loadPercent / callMs;

  const before = await load.send(perSecond, 5_000);
  await load.settle();
  if (cause === "slowness") speed.ms *= factor;
  await load.send(cause === "burst" ? factor * perSecond : perSecond, overloadMs);
  speed.ms = callMs;
  await load.send(perSecond, RECOVERY_MS);
  const after = await load.send(perSecond, 10_000);
  await load.settle();

  const rates = [before, after].map((period) => load.successRate(period));
  assert.ok(rates.every((rate) => rate >= 0.95), `the ${service} served ${rates.join(", then ")}`);
}

test("actors, pools and keys serve their normal load 20 seconds after an overload", async () => {
  const property = fc.property(SITUATIONS, async (situation) => {
    for (const service of Object.keys(SERVICES)) await checkRecovery(service, situation);
  });
  await fc.assert(property, {
    numRuns: budget(4, 100),
    examples: [[HARD_SITUATION]],
    endOnFailure: true,
  });
});
