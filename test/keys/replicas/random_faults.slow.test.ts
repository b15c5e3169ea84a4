import assert from "node:assert/strict";
import { it } from "node:test";
import { keyedRandom } from "../../../src/actors/mod.ts";
import { actor, jobQueue, keyed, supervisor } from "../../../src/mod.ts";
import { assertLinearizable, counter, everySeed, History } from "../../../src/testing.ts";
import { budget } from "../../support/budget.ts";
import { counterTree, simulatedStorage } from "./simulated.ts";

const SEEDS = budget(5, 100);
const KEYS = ["a", "b", "c"];

it("keys on replicas are linearizable and miss no alarm under random faults", () =>
  everySeed(SEEDS, async (world) => {
    const random = keyedRandom(`${world.seed}/clients`);
    const histories = KEYS.map(() => new History(world));
    const [armed, fired] = [new Set(), new Map()];
    world.system.on("counter.alarm", ({ data }) => fired.set(data.key, data.late));
    const via = (entry, key) => world.registry.via(`${entry}/${key}`).with({ timeout: 15_000 });
    const pause = () => world.advance(random.next() < 0.2 ? random.below(8_000) : random.below(20));

    async function runClient(entry) {
      await via(entry, entry).ask.arm(random.below(10_000)).then(() => armed.add(entry), () => {});
      for (let step = 0; step < 8; step++) {
        await pause();
        const n = random.below(KEYS.length);
        const ask = histories[n].client(entry, via(entry, KEYS[n]));
        await (random.next() < 0.6 ? ask.add() : ask.read()).catch(() => {});
      }
    }
    const restart = pause().then(() => world.faults.restart(`c.${1 + random.below(3)}`));
    await Promise.all([restart.catch(() => {}), ...["c", "c.1", "c.2", "c.3"].map(runClient)]);

    await world.calm();
    await world.until("all alarms", () => [...armed].every((key) => fired.has(key)));
    assert.ok([...fired.values()].every((late) => late >= 0), "an alarm was early");
    for (const [n, history] of histories.entries()) {
      await history.client("last", world.registry.via(`c/${KEYS[n]}`)).read();
      assertLinearizable(history.operations, counter());
    }
  }, { root: counterTree(), faults: { maxDuration: 30_000 } }));

function queuedTree() {
  const storage = simulatedStorage(2);
  const queue = jobQueue({ name: "mail", storage });
  const start = actor(async (ctx) => {
    const finished = await ctx.state(0);
    const job = ctx.job("send", {
      queue,
      concurrency: Infinity,
      run: (ms) => ctx.sleep(ms),
      done: () => void finished.value++,
    });
    return {
      submit: (ms) => job.start(ms),
      work: (ms) => ctx.sleep(ms),
      countFinished: () => finished.value,
    };
  });
  // Each replica runs the jobs of two keys at a time, so the other offers wait.
  return supervisor({}, [queue, keyed({ name: "user", start, storage, maxActive: 8 })]);
}

it("calls and queued jobs succeed after replicas stop while offers wait for maxActive", () =>
  everySeed(budget(2, 40), async (world) => {
    const random = keyedRandom(`${world.seed}/clients`);
    const keys = Array.from({ length: 10 }, (_, n) => `k${n}`);
    const askOf = (key, entry = "user") => world.registry.via(`${entry}/${key}`).ask;
    for (const replica of ["user.1", "user.2"]) {
      for (const key of keys) await askOf(key).submit(1_000 + random.below(2_000));
      await world.advance(random.below(1_000));
      // Slow calls keep the shards draining while the waiting offers are admitted.
      const calls = keys.map((key) => askOf(key).work(random.below(4_000)).catch(() => {}));
      await world.advance(random.below(200));
      await Promise.all([world.faults.restart(replica), ...calls]);
      await world.advance(20_000);
    }
    for (const entry of ["user", "user.1", "user.2"]) {
      for (const key of keys) assert.equal(await askOf(key, entry).countFinished(), 2, key);
      assert.equal(await askOf("new", entry).countFinished(), 0);
    }
  }, { root: queuedTree() }));
