import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, createPool, type TaskOptions } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";
import { CONNECTIONS } from "../runtime/fixtures/archivist.ts";
import { module } from "./support.ts";

/** Returns the argument with which the fixture starts normally. */
function createCues(): Int32Array {
  const cues = new Int32Array(new SharedArrayBuffer(12));
  cues[CONNECTIONS] = 2;
  return cues;
}

test("startTimeout limits the start of a pool's threads", async () => {
  await using world = await simulate({ seed: 1, startLatency: () => 1_000 });
  const start = (startTimeout: number) =>
    createPool(world.system, module, createCues(), { size: 1, startTimeout });
  await assert.rejects(start(900), /900 ms/);
  assert.equal((await start(1_500)).state.ready, 1);
});

test("a task gets the meta of its options, and a background task inherits none", async () => {
  await using world = await simulate({ seed: 1 });
  const owner = await world.spawn(actor(async (ctx) => {
    const pool = await createPool(ctx, module, createCues(), { size: 1 });
    return { readMeta: (options: TaskOptions) => pool.with(options).ask.meta() };
  }));
  const { ask } = owner.with({ meta: { trace: "7" } });
  assert.deepEqual(await ask.readMeta({ meta: { step: "1" } }), { trace: "7", step: "1" });
  assert.deepEqual(await ask.readMeta({ background: true }), {});
});
