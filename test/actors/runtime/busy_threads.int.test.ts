// A thread that blocks must change no result. The tests wait for flags in shared memory.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, createSystem, supervisor } from "../../../src/actor.ts";
import { patient } from "../agreement/runtimes.ts";
import { blockUntil, createFlag, raise, TIMING } from "./fixtures/timing.ts";

const IN_THREAD = { placement: "thread", startTimeout: Infinity };

test("events that were emitted before a thread blocked survive its kill", async () => {
  await using system = await createSystem();
  const steps = [];
  system.on("step", ({ data }) => steps.push(data.n));
  const ref = await system.spawn(TIMING, undefined, IN_THREAD);
  const [blocked, released] = [createFlag(), createFlag()];
  ref.tell.emitAndBlock(100, blocked, released);
  await new Promise(setImmediate);
  blockUntil(blocked);
  await system.kill(ref);
  raise(released);
  assert.deepEqual(steps, [...Array(100).keys()]);
});

test("a crash keeps its reason while the main thread is blocked", async () => {
  await using system = await createSystem({ onCrash: false });
  const ref = await system.spawn(TIMING, undefined, IN_THREAD);
  const down = system.down(ref);
  const exited = createFlag();
  ref.tell.throwInTimer(exited);
  await new Promise(setImmediate);
  blockUntil(exited);
  blockUntil(createFlag(), 300);
  const { reason } = await down;
  assert.deepEqual([reason.kind, reason.error?.message], ["error", "a bug"]);
});

test("a stop does not time out if the actor exits while the caller is blocked", async () => {
  await using system = await createSystem({ threads: { shared: { size: 1 } } });
  const timeouts = [];
  system.on("actor.stop_timeout", (event) => timeouts.push(event));
  const ref = await system.spawn(TIMING, undefined, {
    ...IN_THREAD,
    placement: { pool: "shared" },
  });
  const stopping = createFlag();
  await patient(ref).ask.raiseAtExit(stopping);
  const stopped = system.stop(ref, { timeout: 1_000 });
  await new Promise(setImmediate);
  blockUntil(stopping);
  blockUntil(createFlag(), 1_500);
  await stopped;
  assert.deepEqual(timeouts, []);
});

test("shutdown limits a cleanup that blocks its thread, and the crash is reported first", async () => {
  const reports = [];
  const spec = child({ id: "a", name: "a", start: TIMING, shutdown: 100, ...IN_THREAD });
  await using system = await createSystem({
    root: supervisor({}, [spec]),
    onCrash: (report) => reports.push(report),
  });
  const ref = await system.registry.whereis("a");
  const down = system.down(ref);
  const released = createFlag();
  ref.tell.blockAtExit(released);
  ref.tell.fail();
  assert.equal((await down).reason.kind, "killed");
  raise(released);
  assert.match(reports[0], /crashed: Error: a bug/);
  assert.equal(await patient(system.registry.via("a")).ask.countNotes(), 0);
});

test("a shutdown delivers a first tell from onTerminate to an older actor", async () => {
  const system = await createSystem();
  const older = await system.spawn(TIMING, undefined, IN_THREAD);
  const newer = await system.spawn(TIMING, undefined, IN_THREAD);
  const saved = createFlag();
  await patient(newer).ask.tellAtExit(older, saved);
  await system.shutdown();
  assert.equal(Atomics.load(saved, 0), 1);
});

for (const [placement, how] of [["local", "fail"], ["thread", "exit"]]) {
  test(`a tell by name that follows the error of ${how}() reaches the restarted actor`, async () => {
    const spec = child({ id: "a", name: "a", start: TIMING, ...IN_THREAD, placement });
    const root = supervisor({ intensity: 10 }, [spec]);
    await using system = await createSystem({ root, onCrash: false });
    const neighbor = await system.spawn(actor((ctx) => ({
      work() {
        blockUntil(createFlag(), 1);
        ctx.self.tell.work();
      },
    })));
    neighbor.tell.work();
    const ref = patient(system.registry.via("a"));
    for (let round = 0; round < 3; round++) {
      await ref.ask[how]().catch(() => ref.tell.note());
      assert.equal(await ref.ask.countNotes(), 1);
    }
  });
}
