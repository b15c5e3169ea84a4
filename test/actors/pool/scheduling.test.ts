import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { actor, createPool } from "../../../src/actor.ts";
import { all, archive, HOUR, module } from "./support.ts";

test("a pool with maxQueue runs the tasks that are submitted as others finish", async (t) => {
  const { pool } = await archive(t, { size: 1, tasksPerThread: 2, maxQueue: 100 });
  await Promise.all(Array.from({ length: 3 }, async () => {
    for (let ms = 1; ms <= 8; ms++) assert.equal(await pool.ask.fetch(ms), ms);
  }));
});

test("a free thread takes a waiting task before a new task with a lower priority", async (t) => {
  const { world, cues } = await archive(t, { size: 1 }, 3);
  // Only the callers in an actor resume as promptly as callers do outside of a simulation.
  const definition = actor(async (ctx) => {
    const pool = await createPool(ctx, module, cues, { size: 2 });
    return {
      async run() {
        const long = pool.ask.fetch(HOUR);
        const low = pool.ask.fetch(10).then(() => pool.ask.fetch(HOUR));
        await ctx.sleep(5);
        const begun = ctx.clock.now();
        await pool.with({ priority: 1 }).ask.fetch(1);
        const waited = ctx.clock.now() - begun;
        await Promise.all([long, low]);
        return waited;
      },
    };
  });
  const owner = await world.system.spawn(definition, undefined);
  const waited = await owner.with({ timeout: Infinity }).ask.run();
  assert.ok(waited < HOUR / 2, `${waited} ms`);
});

test("urgent tasks do not reorder the other tasks in a pool with one thread", async (t) => {
  const { world, pool } = await archive(t, { size: 1 });
  const tasks: Promise<unknown>[] = [pool.ask.fetch(40)];
  const order: number[] = [];
  for (let i = 0; i < 15; i++) tasks.push(pool.ask.fetch(1).then(() => order.push(i)));
  for (let round = 0; round < 3; round++) {
    await world.advance(5);
    for (let i = 0; i < 2; i++) tasks.push(pool.with({ priority: 1 }).ask.fetch(1));
  }
  await Promise.all(tasks);
  assert.deepEqual(order, Array.from({ length: 15 }, (_, i) => i));
});

test("a task that was taken back from a thread and timed out leaves no pending ask", async (t) => {
  const { world, pool } = await archive(t, { size: 1 });
  const pending = async (): Promise<unknown> =>
    (await world.system.inspect()).nodes.map(({ pendingAsks }) => pendingAsks)[0];
  await world.advance(HOUR);
  const before = await pending();
  const long = pool.ask.fetch(1_000);
  const late = assert.rejects(pool.with({ timeout: 100 }).ask.fetch(1), { delivered: "no" });
  await world.advance(10);
  await Promise.all([long, late, pool.with({ priority: 1 }).ask.fetch(1)]);
  await world.advance(HOUR);
  assert.equal(await pending(), before);
});

for (const options of [{}, { minSize: 1 }, { size: 1, tasksPerThread: 2 }]) {
  test(`countStreams limits the open streams with ${JSON.stringify(options)}`, async (t) => {
    const { pool } = await archive(t, { ...options, countStreams: true });
    let [open, peak] = [0, 0];
    await Promise.all(Array.from({ length: 8 }, async () => {
      const rows = await pool.ask.rows(20);
      peak = Math.max(peak, ++open);
      assert.equal((await all(rows)).length, 20);
      open--;
    }));
    assert.equal(peak, 2);
  });
}

test("with countStreams, a task starts when the stream before it is closed", async (t) => {
  const { world, pool } = await archive(t, { size: 1, countStreams: true });
  const rows = await pool.ask.rows(1_000);
  const next = pool.ask.fetch(1);
  await world.advance(1_000);
  assert.equal(pool.waiting, 1);
  for await (const _row of rows) break;
  assert.equal(await next, 1);
});

test("a pool warns of more streams than tasksPerThread, unless countStreams is set", async (t) => {
  const emitWarning = t.mock.method(process, "emitWarning", () => {});
  for (const options of [{ name: "unset" }, { name: "unlimited", countStreams: false }]) {
    const { pool } = await archive(t, { size: 1, ...options });
    const streams = [await pool.ask.rows(100), await pool.ask.rows(100)];
    await Promise.all(streams.map(all));
  }
  const warnings = emitWarning.mock.calls.map((call) => call.arguments[0]);
  emitWarning.mock.restore();
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /of unset has more open streams than tasksPerThread \(1\)/);
});
