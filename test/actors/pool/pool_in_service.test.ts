import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, createPool } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";
import { warningsIn } from "../../support/spelling.ts";
import { BEGUN, CANCELLED, CONNECTIONS } from "../runtime/fixtures/archivist.ts";
import { all, archive, HOUR, module } from "./support.ts";

test("a degraded pool keeps running tasks on its healthy threads, and reports each state", async (t) => {
  const { world, pool, cues, states } = await archive(t);
  assert.deepEqual(pool.state, { kind: "up", ready: 2, cause: undefined });
  await assert.rejects(pool.ask.quit(), { code: "noproc" });
  assert.equal(await pool.ask.fetch(60_000), 60_000);
  cues[CONNECTIONS] = 1;
  await world.advance(3_000);
  await pool.stop();
  assert.deepEqual(states, [
    "degraded 1: connection lost",
    "degraded 1: connection refused",
    "up 2",
    "ended 0",
  ]);
});

test("while all threads are down, tasks wait, and rejections include the cause", async (t) => {
  const { world, pool, cues } = await archive(t, { size: 1, maxQueue: 2 }, 1);
  await assert.rejects(pool.ask.quit());
  await world.advance(10_000);
  assert.equal(pool.state.kind, "down");
  const [patient, hasty] = [pool.ask.fetch(1), pool.with({ timeout: 500 }).ask.fetch(2)];
  const cause = new Error("connection refused");
  await Promise.all([
    assert.rejects(pool.ask.fetch(3), {
      code: "mailbox_full",
      message: /connection refused/,
      cause,
    }),
    assert.rejects(hasty, {
      code: "timeout",
      delivered: "no",
      message: /connection refused/,
      cause,
    }),
  ]);
  cues[CONNECTIONS] = 1;
  assert.equal(await patient, 1);
});

test("createPool() resolves if the first thread starts, and rejects otherwise", async (t) => {
  await assert.rejects(archive(t, {}, 0), { code: "start_failed", message: /connection refused/ });
  const { world, pool, cues } = await archive(t, {}, 1);
  assert.deepEqual(
    [pool.state.kind, pool.state.cause?.message],
    ["degraded", "connection refused"],
  );
  cues[CONNECTIONS] = 1;
  await world.advance(3_000);
  assert.equal(pool.state.kind, "up");
});

test("an actor that owns a pool receives its state changes, and tasks inherit the request's meta", async () => {
  await using world = await simulate({ seed: 1 });
  const cues = new Int32Array(new SharedArrayBuffer(12)).fill(9);
  const owner = await world.system.spawn(
    actor(async (ctx) => {
      const kinds: string[] = [];
      const pool = await createPool(ctx, module, cues, {
        size: 1,
        onState: ({ kind }) => kinds.push(kind),
      });
      return {
        meta: () => pool.ask.meta(),
        quit: () => pool.ask.quit().catch(() => {}),
        kinds: () => kinds,
      };
    }),
    undefined,
  );
  await owner.ask.quit();
  assert.deepEqual(await owner.with({ meta: { trace: "7" } }).ask.meta(), { trace: "7" });
  assert.deepEqual(await owner.ask.kinds(), ["down", "up"]);
});

test("a drain waits for streams that are being read, but not forever for an unread stream", async (t) => {
  const { pool } = await archive(t, { size: 1 });
  await pool.ask.rows(3);
  const rows = await pool.ask.rows(100);
  await rows.next();
  assert.equal(await pool.ask.fetch(1), 1, "its thread takes tasks between two items");
  assert.equal(pool.running, 1);
  const [read] = await Promise.all([all(rows), pool.stop({ drain: true })]);
  assert.deepEqual([read.length, pool.running], [99, 0]);
});

test("an error in a stream rejects only the reader's next item", async (t) => {
  const { pool, world, states } = await archive(t);
  await assert.rejects(all(await pool.ask.rows(2, true)), new RangeError("a torn page"));
  await world.advance(1_000);
  assert.deepEqual([states, pool.running], [[], 0]);
});

test("a drain ends at its timeout and rejects the remaining work", async (t) => {
  const { world, pool } = await archive(t, { size: 1 });
  const endless = all(await pool.ask.rows(Infinity));
  const stuck = pool.with({ priority: 1 }).ask.fetch(HOUR);
  const begun = world.now;
  await Promise.all([
    pool.stop({ drain: true, timeout: 2_000 }),
    assert.rejects(stuck, { code: "aborted", delivered: "yes" }),
    assert.rejects(endless, { name: /NoProcError|AskAbortedError/ }),
  ]);
  assert.ok(world.now - begun >= 2_000 && world.now - begun < 2_100, `${world.now - begun} ms`);
  await assert.rejects(pool.stop({ timeout: -1 }), /timeout is -1/);
});

test("map runs tasks concurrently and yields results in input order", async (t) => {
  const { world, pool } = await archive(t);
  const times = [900, 100, 200, 300, 100];
  const begun = world.now;
  assert.deepEqual(await all(pool.map(times, "fetch", { concurrency: 5 })), times);
  assert.ok(world.now - begun < 1_300, `${world.now - begun} ms`);
  assert.deepEqual(await all(pool.map(new Set([2, 1]), pool.ask.fetch)), [2, 1]);
  assert.deepEqual(await all(pool.map(await pool.ask.rows(3), (n, { ask }) => ask.fetch(2 * n))), [
    0,
    2,
    4,
  ]);
  assert.deepEqual(await all(pool.map([], "fetch")), []);
});

test("map applies backpressure, and break cancels its tasks and closes its source", async (t) => {
  const { world, pool, cues } = await archive(t);
  let [taken, closed] = [0, false];
  function* endless(): Generator<number> {
    try {
      for (;;) yield taken++ < 2 ? 1 : HOUR;
    } finally {
      closed = true;
    }
  }
  for await (const _ of pool.map(endless(), "fetch", { concurrency: 5 })) {
    await world.advance(1_000);
    assert.equal(taken, 6);
    break;
  }
  await world.advance(1_000);
  assert.deepEqual([taken, closed, cues[BEGUN], cues[CANCELLED], pool.running], [6, true, 4, 2, 0]);
});

test("map throws an error from a task or the source after the earlier results", async (t) => {
  const { pool } = await archive(t);
  function* torn(): Generator<number> {
    yield 50;
    throw new RangeError("no such time");
  }
  for (const items of [[50, -1, HOUR], torn()]) {
    const results = pool.map(items, "fetch");
    assert.equal((await results.next()).value, 50);
    await assert.rejects(results.next(), new RangeError("no such time"));
  }
  assert.throws(() => pool.map([1], "fetch", { concurrency: 0 }), /concurrency is 0/);
  assert.throws(() => pool.map(1 as never, "fetch"), /items is 1/);
});

test("map yields finished results while its source is idle, and stops when its signal aborts", async (t) => {
  const { pool } = await archive(t, { maxQueue: 0 });
  async function* silent(): AsyncGenerator<number> {
    yield* [1, 2, 3];
    await new Promise(() => {});
  }
  for (const given of ["map", "with"]) {
    const enough = new AbortController();
    const { signal } = enough;
    const results = given === "map"
      ? pool.map(silent(), "fetch", { signal })
      : pool.with({ signal }).map(silent(), "fetch");
    for (const n of [1, 2, 3]) assert.equal((await results.next()).value, n);
    const next = results.next();
    enough.abort(new Error("enough"));
    await assert.rejects(next, { code: "aborted", message: /enough/ });
  }
});

for (const tasksPerThread of [1, 2]) {
  test(`stop aborts running tasks and lets them clean up (${tasksPerThread} per thread)`, async (t) => {
    const { world, pool, cues } = await archive(t, { tasksPerThread });
    const rejected = Array.from(
      { length: 2 * tasksPerThread },
      () => assert.rejects(pool.ask.cleanUp(300), { code: "aborted", delivered: "yes" }),
    );
    await world.advance(100);
    const begun = world.now;
    await Promise.all([pool.stop(), ...rejected]);
    assert.equal(cues[CANCELLED], 2 * tasksPerThread);
    assert.ok(world.now - begun < 600, `${world.now - begun} ms`);
  });
}

test("stop terminates all stuck threads after the same five seconds", async (t) => {
  const { world, pool } = await archive(t, { size: 4 }, 4);
  const tasks = Promise.allSettled([1, 2, 3, 4].map(() => pool.ask.insist(HOUR)));
  await world.advance(100);
  const begun = world.now;
  await Promise.all([pool.stop(), tasks]);
  assert.ok(world.now - begun >= 5_000 && world.now - begun < 6_000, `${world.now - begun} ms`);
});

test("a task that is aborted during a drain reports its own reason and ends the drain", async (t) => {
  const { world, pool } = await archive(t, { size: 1, grace: HOUR });
  const enough = new AbortController();
  const cause = new Error("the client left");
  const task = pool.with({ signal: enough.signal }).ask.insist(HOUR);
  const rejected = assert.rejects(task, { code: "aborted", cause });
  await world.advance(100);
  const stopped = pool.stop({ drain: true });
  enough.abort(cause);
  await Promise.all([rejected, stopped]);
  assert.ok(world.now < 10_000, `${world.now} ms`);
});

test("warns if pool options are passed as the actor's arguments", async (t) => {
  const { world } = await archive(t);
  const misplaced = { size: 1, maxQueue: 10 } as never;
  // The actor cannot start with these arguments.
  const warnings = await warningsIn(() =>
    createPool(world.system, module, misplaced).catch(() => {})
  );
  assert.match(warnings.join(), /createPool\(owner, definition, undefined, \{ size, maxQueue \}\)/);
});

test("JSON.stringify of a pool submits no task", async (t) => {
  const { pool } = await archive(t);
  assert.deepEqual(JSON.parse(JSON.stringify(pool)).ask, {});
  assert.equal(pool.running, 0);
});
