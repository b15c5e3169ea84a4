// The order of a worker thread's events and replies while the main thread is busy.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, createSystem, fromModule, moduleUrl } from "../../../../src/actor.ts";
import type nodeActor from "../faults/node.ts";

const node = fromModule<typeof nodeActor>(moduleUrl("../faults/node.ts", import.meta.url));

/** Blocks this thread for longer than the scheduler's time budget. */
function exhaustBudget(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
}

/** Uses up the time budget in every event loop iteration. */
const hog = actor((ctx) => ({
  note() {},
  work() {
    exhaustBudget();
    ctx.self.tell.work();
  },
}));

async function startBusySystem() {
  const system = await createSystem({ onCrash: false, faults: true });
  const ref = await system.spawn(node, undefined, { placement: "thread", startTimeout: Infinity });
  const busy = await system.spawn(hog);
  busy.tell.work();
  // Let some iterations pass, so that the events of the spawn no longer count toward a budget.
  for (let i = 0; i < 3; i++) await busy.ask.note();
  return {
    system,
    busy,
    ask: ref.with({ timeout: Infinity }).ask,
    [Symbol.asyncDispose]: () => system.kill(busy).then(() => system.shutdown()),
  };
}

test("an event arrives before the reply that follows it", async () => {
  await using run = await startBusySystem();
  let probes = 0;
  run.system.on("probe", () => probes++);
  await run.ask.emit(new Int32Array(1));
  assert.equal(probes, 1);
});

test("a fault can target an actor as soon as its spawn has resolved", async () => {
  await using run = await startBusySystem();
  const options = { placement: "thread", name: "new", startTimeout: Infinity } as const;
  await using _slow = run.system.faults.slow(await run.system.spawn(node, undefined, options), 1);
  assert.deepEqual(run.system.faults.active().map(({ actors }) => actors), [["new"]]);
});

test("the event loop runs between the batches that a slow listener receives", async () => {
  await using run = await startBusySystem();
  const count = 60;
  let probes = 0;
  let probesInOneIteration = 0;
  let mostInOneIteration = 0;
  await Promise.all([
    new Promise<void>((resolve) =>
      run.system.on("probe", () => {
        // The first events often arrive earlier than the rest, which arrive together.
        if (++probes <= count / 2) return;
        exhaustBudget();
        mostInOneIteration = Math.max(mostInOneIteration, ++probesInOneIteration);
        setImmediate(() => probesInOneIteration = 0);
        if (probes === count) resolve();
      })
    ),
    run.ask.emitAndSend(run.busy, count),
  ]);
  assert.ok(mostInOneIteration < 10, `${mostInOneIteration} events in one iteration`);
});
