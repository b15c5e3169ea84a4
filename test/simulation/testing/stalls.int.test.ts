import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { actor, child, supervisor } from "../../../src/actor.ts";
import { everyCrash, everySeed, type SeedTest } from "../../../src/testing.ts";

const lockRow = (): Promise<void> => new Promise(() => {});
const idle = actor(() => ({ wait: lockRow }));
const ticking = actor((ctx) => {
  const tick = (): void => void ctx.after(10_000, tick);
  tick();
  return { wait: lockRow };
});

const assertFails = (test: SeedTest, message: RegExp): Promise<void> =>
  assert.rejects(everySeed(3, test, { stallTimeout: 100 }), { code: "seed_failed", message });

describe("a search that makes no progress", () => {
  for (const [state, job] of Object.entries({ idle, ticking })) {
    it(`names an endless wait while the actors are ${state}`, async () => {
      await assertFails(async (world) => {
        await world.system.down(await world.spawn(job, undefined, { name: "job" }));
      }, /^Seed 1 .*waiting for .*job.* to exit[^]*increase stallTimeout/);
      await assertFails(async (world) => {
        await world.spawn(job);
        for await (const _change of world.registry.changes({ prefix: "none" }));
      }, /waiting for the next registry change/);
      await assertFails(async (world) => {
        await (await world.spawn(job)).with({ timeout: Infinity }).ask.wait();
      }, /waiting for the reply to "wait"/);
    });
  }

  for (const pauseMs of [0, 100]) {
    it(`names an endless down() while the test retries a call every ${pauseMs} ms`, async () => {
      let isSearching = true;
      await assertFails(async (world) => {
        const job = await world.spawn(actor(() => ({ ping() {} })), undefined, { name: "job" });
        void (async () => {
          while (isSearching) {
            await job.ask.ping().catch(() => {});
            if (pauseMs > 0) await world.advance(pauseMs).catch(() => {});
          }
        })();
        await world.system.down(job);
      }, /^Seed 1 .*waiting for job.* to exit[^]*increase stallTimeout/)
        .finally(() => isSearching = false);
    });
  }

  it("does not limit a long simulation that awaits its down() only at the end", () =>
    everySeed(1, async (world) => {
      const job = await world.spawn(ticking);
      const down = world.system.down(job);
      let isLongEnough = false;
      void sleep(1_500).then(() => isLongEnough = true);
      while (!isLongEnough) await world.advance(600_000);
      await world.system.kill(job);
      assert.equal((await down).reason.kind, "killed");
    }, { stallTimeout: 100 }));

  it("names a blocked real call in a method, in onTerminate and in the root's start", async () => {
    const message = /paused for teller's ctx\.real\(\(\) ?=> ?lockRow\(\)\)/;
    const teller = actor((ctx) => {
      ctx.onTerminate(() => ctx.real(() => lockRow()));
      return { pay: () => ctx.real(() => lockRow()) };
    });
    const spawn = (world) => world.spawn(teller, undefined, { name: "teller" });
    await assertFails(async (world) => await (await spawn(world)).ask.pay(), message);
    await assertFails(spawn, message);
    const start = actor((ctx) => ctx.real(() => lockRow()).then(() => ({})));
    const root = supervisor({}, [child({ id: "teller", name: "teller", start })]);
    await assert.rejects(everySeed(1, async () => {}, { root, stallTimeout: 100 }), { message });
  });

  it("fails a test that awaits a promise that never settles", () =>
    assertFails(lockRow, /awaits something outside the simulation/));

  it("ends everyCrash() at the first crash point that stalls", async () => {
    const error = await everyCrash("job", async (world) => {
      const job = await world.spawn(actor(() => ({ ping() {} })), undefined, { name: "job" });
      for (let i = 0; i < 5; i++) await job.ask.ping().catch(lockRow);
    }, { stallTimeout: 100 }).catch((error) => error);
    assert.deepEqual(error.crashes.map(({ error }) => error.code), ["time_stands"]);
  });

  it("applies stallTimeout to each real call, and not to their sum", () =>
    everySeed(1, async (world) => {
      const client = actor((ctx) => ({ query: () => ctx.real(() => sleep(20)) }));
      const { ask } = await world.spawn(client);
      for (let i = 0; i < 40; i++) await ask.query();
    }, { stallTimeout: 100 }));

  it("ignores a down() that is pending while the test awaits real I/O", () =>
    everySeed(1, async (world) => {
      const ref = await world.spawn(idle);
      const down = world.system.down(ref);
      await sleep(4_000);
      await world.advance(600_000);
      await world.system.kill(ref);
      assert.equal((await down).reason.kind, "killed");
    }));
});
