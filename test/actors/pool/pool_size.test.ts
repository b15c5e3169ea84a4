import assert from "node:assert/strict";
import { test } from "node:test";
import { costly } from "../../support/costly.ts";
import { BEGUN, CANCELLED, CONNECTIONS } from "../runtime/fixtures/archivist.ts";
import { all, archive, HOUR } from "./support.ts";

test("a pool grows to its size under load and shrinks to minSize when idle", async (t) => {
  const { world, pool, states } = await archive(t, { size: 3, minSize: 1, idleTimeout: 60_000 }, 9);
  await pool.ask.fetch(1);
  assert.equal(pool.state.ready, 1);
  const begun = world.now;
  await Promise.all(Array.from({ length: 6 }, () => pool.ask.fetch(10_000)));
  assert.ok(world.now - begun < 25_000, `${world.now - begun} ms`);
  await world.advance(50_000);
  assert.equal(pool.state.ready, 3);
  await world.advance(20_000);
  assert.deepEqual(states, ["up 2", "up 3", "up 2", "up 1"]);
  await Promise.all([pool.ask.fetch(10_000), pool.ask.fetch(10_000)]);
  assert.equal(pool.state.ready, 2);
});

test("a pool without minSize keeps its threads", async (t) => {
  const { world, pool, states } = await archive(t, { idleTimeout: 10 });
  await world.advance(HOUR);
  assert.deepEqual([pool.state.ready, states], [2, []]);
});

test("a pool with minSize 0 keeps a thread that has a stream, and restarts from no threads", async (t) => {
  const { world, pool } = await archive(t, { minSize: 0, idleTimeout: 1_000, maxQueue: 0 }, 9);
  const rows = await pool.ask.rows(3);
  await world.advance(10_000);
  assert.deepEqual(await all(rows), [0, 1, 2]);
  await world.advance(10_000);
  assert.deepEqual(pool.state, { kind: "up", ready: 0, cause: undefined });
  const tasks = Promise.all([pool.ask.fetch(1), pool.ask.fetch(2)]);
  await assert.rejects(pool.ask.fetch(3), { code: "mailbox_full" });
  assert.deepEqual(await tasks, [1, 2]);
});

test("a task that arrives while the last thread is being retired still runs", async (t) => {
  const { world, pool } = await archive(t, { size: 1, minSize: 0, idleTimeout: 100 }, 1_000);
  for (let pause = 95; pause < 110; pause += 0.25) {
    assert.equal(await pool.ask.fetch(1), 1);
    await world.advance(pause);
  }
});

costly.test("an added thread that fails to start degrades the pool until the thread is retired", async (t) => {
  const { world, pool, states } = await archive(t, { minSize: 1, idleTimeout: 60_000 }, 1);
  await Promise.all([pool.ask.fetch(5_000), pool.ask.fetch(5_000)]);
  await world.advance(120_000);
  assert.deepEqual(states, ["degraded 1: connection refused", "up 1"]);
});

test("stop also stops a thread that is being added", async (t) => {
  const { world, pool, cues } = await archive(t, { minSize: 1 }, 9);
  const tasks = Promise.allSettled([pool.ask.fetch(HOUR), pool.ask.fetch(HOUR)]);
  await world.advance(0);
  await Promise.all([pool.stop(), tasks]);
  assert.equal(cues[CONNECTIONS], 7);
  const { nodes } = await world.system.inspect();
  assert.deepEqual(
    nodes.flatMap(({ actors }) => actors).filter(({ name, kind }) => !name && kind === "worker"),
    [],
  );
});

test("tasksPerThread runs that many async tasks in each thread, and queues the rest", async (t) => {
  const { world, pool, cues } = await archive(t, { tasksPerThread: 3 });
  const tasks = Promise.all(Array.from({ length: 8 }, () => pool.ask.fetch(10_000)));
  await world.advance(5_000);
  assert.deepEqual([cues[BEGUN], pool.waiting, pool.running], [6, 2, 2]);
  await tasks;
  assert.ok(world.now < 25_000, `${world.now} ms`);
});

test("cancelling one of several tasks in a thread leaves the others running", async (t) => {
  const { pool, cues, states } = await archive(t, { size: 1, tasksPerThread: 2, grace: 100 });
  const other = pool.ask.fetch(HOUR);
  await assert.rejects(pool.with({ timeout: 50 }).ask.fetch(HOUR), { code: "timeout" });
  assert.equal(await pool.ask.fetch(1), 1);
  assert.deepEqual([await other, cues[CANCELLED], states], [HOUR, 1, []]);
});

test("a cancelled task that outlasts the grace period takes its thread's other tasks down", async (t) => {
  const { pool } = await archive(t, { size: 1, tasksPerThread: 2, grace: 100 });
  await Promise.all([
    assert.rejects(pool.ask.fetch(HOUR), { code: "noproc", delivered: "yes" }),
    assert.rejects(pool.with({ timeout: 50 }).ask.insist(HOUR), { code: "timeout" }),
  ]);
  assert.equal(await pool.ask.fetch(1), 1);
});

test("invalid size options are rejected by name", async (t) => {
  const invalid = { minSize: 3, idleTimeout: -1, tasksPerThread: 0, allowExitOnIdle: "yes" };
  for (const [name, value] of Object.entries(invalid)) {
    const message = new RegExp(`^${name} is`);
    await assert.rejects(archive(t, { [name]: value }), { code: "invalid_option", message });
  }
});
