import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { actor, createPool } from "../../src/actor.ts";
import { collectGarbage } from "../support/garbage.ts";
import { echoModule, nextEvent, withSystem } from "./runtime/support.ts";

const NEEDS_V8 = { skip: "bun" in process.versions && "Bun does not use V8's collector" };

async function collect(): Promise<void> {
  // A weak reference keeps its target until the current task ends.
  await setImmediate();
  collectGarbage();
  collectGarbage();
}

test("a stopped actor can be collected after its ask has timed out", NEEDS_V8, async (t) => {
  const system = await withSystem(t);
  const silent = await system.spawn(echoModule, "", { name: "silent" });
  const states: WeakRef<object>[] = [];
  const caller = actor((ctx) => {
    const state = { timeouts: 0 };
    states.push(new WeakRef(state));
    const target = ctx.refTo<{ never(): void }>(silent.id).with({ timeout: 1 });
    return { call: () => target.ask.never().catch(() => ++state.timeouts) };
  });
  for (let n = 0; n < 10; n++) {
    const ref = await system.spawn(caller, undefined);
    assert.equal(await ref.ask.call(), 1);
    await system.stop(ref);
  }
  await system.kill(silent);
  await collect();
  const kept = states.filter((state) => state.deref() !== undefined).length;
  assert.ok(kept <= 2, `${kept} of 10 callers are still in memory`);
});

test("an idle pool does not keep the arguments of cancelled tasks", NEEDS_V8, async (t) => {
  const system = await withSystem(t);
  const pool = await createPool(system, echoModule, "", { size: 1 });
  await collect();
  const before = process.memoryUsage().external;
  for (let n = 0; n < 20; n++) {
    const controller = new AbortController();
    const begun = nextEvent(system, "echo.obeys");
    const obey: (how: "reason", upload: Uint8Array) => Promise<void> =
      pool.with({ signal: controller.signal }).ask.obey;
    const task = obey("reason", new Uint8Array(2 * 2 ** 20));
    await begun;
    controller.abort();
    await assert.rejects(task, { code: "aborted" });
    await pool.ask.say("idle");
  }
  await collect();
  const keptMiB = (process.memoryUsage().external - before) / 2 ** 20;
  assert.ok(keptMiB < 15, `${keptMiB} of 40 MiB are still in memory`);
});
