import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { actor, child, createSystem, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { collectGarbage } from "../support/garbage.ts";

const DAY_MS = 86_400_000;
const supervise = (start, intensity) =>
  supervisor({ intensity }, [child({ id: "a", name: "a", start, placement: "thread" })]);

test("the timers of a crashed thread keep neither its memory nor the simulation alive", async () => {
  const tables: WeakRef<object>[] = [];
  const cache = actor((ctx) => {
    const table = [1];
    if (tables.push(new WeakRef(table)) === 1) ctx.after(DAY_MS, () => table.fill(0));
    return {};
  });
  await using world = await simulate({ seed: 1, root: supervise(cache, 1) });
  await world.faults.crash("a");
  await world.world.settle();
  await setImmediate();
  collectGarbage();
  assert.ok(tables[0]!.deref() === undefined);
});

test("a simulation shuts down and calls onGiveUp, although the program only waits for it", async () => {
  const { promise, resolve } = Promise.withResolvers<void>();
  const root = supervise(actor(() => ({})), 0);
  await using system = await createSystem({ runtime: "simulation", root, onGiveUp: resolve });
  await system.faults.crash("a");
  await promise;
  await assert.rejects(system.spawn(actor(() => ({}))), { code: "system_closed" });
});

test('onGiveUp: "exit" shuts down a test world, but not the process of the test', async () => {
  const root = supervise(actor(() => ({})), 0);
  await using world = await simulate({ seed: 1, root, onGiveUp: "exit" });
  await world.faults.crash("a");
  await assert.rejects(world.advance(60_000), { code: "system_closed" });
  await assert.rejects(simulate({ onGiveUp: "quit" as never }), /onGiveUp is "quit"/);
});
