import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, keyed, keyedStatus, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { simulatedStorage } from "../replicas/simulated.ts";

async function open(options) {
  const started = { calls: 0, tells: 0 };
  const start = actor((ctx) => ({
    work: (ms) => (started.calls++, ctx.sleep(ms)),
    poll: () => ctx.sleep(60_000),
    note: () => void started.tells++,
  }), { interleaving: ["poll"] });
  const root = supervisor({}, [keyed({ name: "job", start, ...options })]);
  const world = await simulate({ seed: 1, root, threads: { jobs: { size: 1 } } });
  const job = (key = "hot") => world.registry.via(`job/${key}`);
  /** Makes `count` calls, one every `gapMs`, and counts their outcomes. */
  async function load(count, gapMs, call) {
    const outcomes = {};
    const calls = [];
    for (let n = 0; n < count; n++) {
      calls.push(call(n).then(() => "ok", ({ code, delivered }) => `${code} ${delivered}`));
      if (gapMs > 0) await world.advance(gapMs);
    }
    for (const outcome of await Promise.all(calls)) {
      outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    }
    return outcomes;
  }
  return { world, started, job, load, [Symbol.asyncDispose]: () => world.close() };
}

const SETUPS = {
  "in the main thread": () => ({ storage: sqliteStorage(":memory:") }),
  "on a worker thread": () => ({ placement: { pool: "jobs" } }),
  "on a replica": () => ({ storage: simulatedStorage(1) }),
};

for (const [where, setup] of Object.entries(SETUPS)) {
  describe(`a key ${where}`, () => {
    for (const ms of [90, 1_500]) {
      it(`sheds only its own surplus asks of ${ms} ms, and recovers`, async () => {
        await using app = await open(setup());
        const exempt = [];
        const outcomes = await app.load(600, ms / 3, (n) => {
          if (n % 100 === 0) {
            app.job().tell.note();
            exempt.push(
              app.job("other").ask.note(),
              app.job().with({ timeout: Infinity }).ask.note(),
            );
          }
          return app.job().ask.work(ms);
        });
        await Promise.all(exempt);
        assert.ok(outcomes.ok > 140 && outcomes["timeout maybe"] < 30, JSON.stringify(outcomes));
        assert.ok(app.started.calls <= 600 - outcomes["overloaded no"]);
        assert.equal(app.started.tells, 18);
        if (setup().storage) {
          const { shed, timedOut } = (await keyedStatus(app.world.registry, "job")).durable;
          assert.deepEqual(
            [shed, timedOut],
            [outcomes["overloaded no"], outcomes["timeout maybe"]],
          );
        }
        await app.world.advance(5_500);
        assert.deepEqual(await app.load(49, 0, () => app.job().ask.work(100)), { ok: 49 });
      });
    }

    it("sheds nothing because of stalls", async () => {
      await using app = await open(setup());
      const outcomes = await app.load(600, 50, (n) => app.job().ask.work(n % 300 ? 20 : 7_000));
      assert.deepEqual(Object.keys(outcomes).sort(), ["ok", "timeout maybe"]);
    });

    it("sheds nothing because of impatient callers or long polls", async () => {
      await using app = await open(setup());
      const outcomes = await app.load(80, 50, () => {
        app.job().with({ timeout: 200 }).ask.poll().catch(() => {});
        return app.job().ask.work(100);
      });
      assert.deepEqual(outcomes, { ok: 80 });
    });
  });
}

it("a hopeless surge is shed before the first timeout, and spares other keys", async () => {
  await using app = await open({});
  const codes = new Set();
  for (let step = 0; step < 28; step++) {
    for (let n = 0; n < 300; n++) app.job().ask.work(5).catch(({ code }) => codes.add(code));
    await app.world.advance(100);
  }
  assert.deepEqual([...codes], ["overloaded"]);
  await app.job("other").ask.note();
});

it("a surge's limit ends although waves of the normal load exceed it", async () => {
  await using app = await open({});
  for (let step = 0; step < 28; step++) {
    for (let n = 0; n < 300; n++) app.job().ask.work(5).catch(() => {});
    await app.world.advance(100);
  }
  const rejected = [];
  for (let wave = 0; wave < 5; wave++) {
    await app.world.advance(4_000);
    rejected.push((await app.load(2_500, 0, () => app.job("other").ask.note()))["overloaded no"]);
  }
  assert.ok(rejected[1] > 0 && rejected.at(-1) === undefined, `${rejected}`);
});

it("a surge that can finish in time is not shed", async () => {
  await using app = await open({});
  const wave = () => Promise.all(Array.from({ length: 250 }, () => app.job().ask.work(1)));
  assert.deepEqual(await app.load(30, 100, wave), { ok: 30 });
});

it("parallel calls to a key are served again after a slow period", async () => {
  await using app = await open({});
  const waves = [];
  for (let wave = 0; wave < 24; wave++) {
    const ms = wave < 6 ? 120 : 30;
    waves.push(app.load(8, 0, () => app.job().with({ timeout: 500 }).ask.work(ms)));
    await app.world.advance(500);
  }
  assert.ok((await waves[7])["overloaded no"] > 0);
  assert.deepEqual(await Promise.all(waves.slice(-5)), new Array(5).fill({ ok: 8 }));
});

it("most calls of a lasting overload wait briefly, and a trial times out none", async () => {
  await using app = await open({});
  const { world } = app;
  const call = () => app.job().with({ timeout: 1_000 }).ask.work(100);
  const onset = app.load(150, 33, call);
  await world.advance(150 * 33);
  const waits = [];
  const outcomes = await app.load(900, 33, () => {
    const sentAt = world.now;
    return call().then(() => waits.push(world.now - sentAt));
  });
  await onset;
  assert.deepEqual(Object.keys(outcomes).sort(), ["ok", "overloaded no"]);
  assert.ok(outcomes.ok > 280, `${outcomes.ok} calls succeeded`);
  assert.ok(waits.filter((ms) => ms <= 400).length > 0.8 * waits.length, `${waits}`);
});
