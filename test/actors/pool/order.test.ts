// The bound on the order of a pool's tasks, which `docs/reference/semantics.md` states.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, createPool } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";
import { budget } from "../../support/budget.ts";
import { costly } from "../../support/costly.ts";
import fc from "../../support/fast_check.ts";
import { CONNECTIONS } from "../runtime/fixtures/archivist.ts";
import { module } from "./support.ts";

const MAX_OVERTAKERS_PER_THREAD = 16;
const TASKS = 160;

const LOADS = fc.record({
  size: fc.integer({ min: 2, max: 4 }),
  callersPerThread: fc.constantFrom(2, 4, 10, 40),
  ms: fc.constantFrom(2, 20, 45, 60, 200, 2_000),
  spread: fc.constantFrom(0.1, 0.5),
  seed: fc.integer({ min: 1, max: 1_000 }),
});

/** Each caller submits a task directly after its previous task. Returns the order of the starts. */
async function listStarts({ size, callersPerThread, ms, spread, seed }): Promise<number[]> {
  await using world = await simulate({ seed });
  const cues = new Int32Array(3);
  cues[CONNECTIONS] = size;
  const startedAt: number[] = [];
  const owner = actor(async (ctx) => {
    const pool = await createPool(ctx, module, cues, { size, minSize: size });
    let next = 0;
    async function call(): Promise<void> {
      while (next < TASKS) {
        const n = next++;
        const duration = ms * (1 + spread * Math.sin(seed + n * n));
        await pool.ask.insist(duration);
        startedAt[n] = ctx.clock.now() - duration;
      }
    }
    return { run: () => Promise.all(Array.from({ length: size * callersPerThread }, call)) };
  });
  const ref = await world.spawn(owner);
  await world.advance(1_000);
  await ref.with({ timeout: Infinity }).ask.run();
  return [...startedAt.keys()].sort((a, b) => startedAt[a] - startedAt[b]);
}

test("a pool starts tasks of one priority in nearly their order", async () => {
  const property = fc.property(LOADS, async (load) => {
    const starts = await listStarts(load);
    for (const [position, task] of starts.entries()) {
      const count = starts.slice(0, position).filter((other) => other > task).length;
      assert.ok(count <= MAX_OVERTAKERS_PER_THREAD * load.size, `${count} overtook task ${task}`);
    }
  });
  const examples = [
    [{ size: 2, callersPerThread: 2, ms: 2_000, spread: 0.1, seed: 1 }],
    [{ size: 2, callersPerThread: 10, ms: 60, spread: 0.5, seed: 1 }],
  ];
  await fc.assert(property, { numRuns: 2 + costly.rounds(budget(10, 500)), examples });
});
