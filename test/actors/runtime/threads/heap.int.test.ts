import assert from "node:assert/strict";
import { test } from "node:test";
import type { SpawnOptions } from "../../../../src/actor.ts";
import { child, createPool, OutOfMemoryError, supervisor } from "../../../../src/actor.ts";
import { RUNTIME } from "../../../../src/actors/runtime/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { runProgram } from "../run_program.ts";
import { hogModule, NEEDS_HEAP_LIMITS, spawnEcho, spawnHog, withSystem } from "../support.ts";

test(
  "an actor that fills its heap exits with out_of_memory and the limit, and other actors survive",
  NEEDS_HEAP_LIMITS,
  async (t) => {
    const system = await withSystem(t);
    const neighbour = await spawnEcho(system);
    const hog = await spawnHog(system, { heap: { oldMb: 32, youngMb: 4 } });
    assert.equal(await hog.ask.say("there is room"), "there is room");
    const down = system.down(hog);
    await assert.rejects(hog.ask.fill(), { code: "noproc" });
    const { reason } = await down;
    assert.ok(reason.kind === "error", reason.kind);
    assert.ok(reason.error instanceof OutOfMemoryError, String(reason.error));
    assert.equal(reason.error.code, "out_of_memory");
    assert.deepEqual(reason.error.heap, { oldMb: 32, youngMb: 4 });
    assert.match(reason.error.message, /heap\.oldMb = 32 MiB, heap\.youngMb = 4 MiB/);
    assert.equal(await neighbour.ask.say("alive"), "alive");
  },
);

test(
  "an init that fills its heap fails the spawn with out_of_memory",
  NEEDS_HEAP_LIMITS,
  async (t) => {
    const system = await withSystem(t);
    const spawned = system.spawn(
      hogModule,
      { init: "fill" },
      { placement: "thread", heap: { oldMb: 24 } },
    );
    await assert.rejects(spawned, (error: Error & { code?: string }) => {
      assert.equal(error.code, "start_failed");
      assert.ok(error.cause instanceof OutOfMemoryError, String(error.cause));
      assert.match(error.message, /heap\.oldMb = 24 MiB/);
      return true;
    });
  },
);

test(
  "a supervisor restarts a child that ran out of memory, and reports the reason",
  NEEDS_HEAP_LIMITS,
  async (t) => {
    const system = await withSystem(t);
    const reasons: unknown[] = [];
    system.on("supervisor.restart", ({ data }) => reasons.push(data["reason"]));
    const app = await system.spawn(
      supervisor({}, [
        child({ id: "hog", start: hogModule, args: {}, placement: "thread", heap: { oldMb: 32 } }),
      ]),
      undefined,
    );
    const ref = async () => {
      const found = (await app.ask.whichChildren())[0]?.ref;
      return typeof found === "object"
        ? found.as<{ say(text: string): string; fill(): void }>()
        : undefined;
    };
    const before = await ref();
    before?.tell.fill();
    const after = await eventually("its successor", async () => {
      const found = await ref();
      return found !== undefined && found.id !== before?.id && found;
    });
    assert.equal(await after.ask.say("room again"), "room again");
    const [reason] = reasons as { kind: string; error: OutOfMemoryError }[];
    assert.deepEqual([reason?.kind, reason?.error.code], ["error", "out_of_memory"]);
  },
);

test("spawn() and child() reject invalid heap limits with the field and value", async (t) => {
  const system = await withSystem(t);
  const wrong: [SpawnOptions, RegExp][] = [
    [{ heap: { oldMb: 0 } }, /heap\.oldMb is 0, expected an integer number of MiB >= 16/],
    [{ heap: { oldMb: 4 } }, /heap\.oldMb is 4/],
    [{ heap: { oldMb: 32.5 } }, /heap\.oldMb is 32\.5/],
    [{ heap: { oldMb: "64" as never } }, /heap\.oldMb is "64"/],
    [{ heap: { oldMb: Infinity } }, /heap\.oldMb/],
    [{ heap: { youngMb: 0 } }, /heap\.youngMb is 0, expected an integer number of MiB >= 1/],
    [{ heap: { stackSizeMb: 1 } as never }, /Unknown option "stackSizeMb" in heap/],
    [{ heap: 64 as never }, /heap is 64/],
    [{ heap: { oldMb: 64 }, placement: "local" }, /heap requires placement: "thread"/],
    [{ heap: { oldMb: 64 }, placement: { pool: "p" } }, /heap requires placement: "thread"/],
  ];
  for (const [options, message] of wrong) {
    await assert.rejects(spawnHog(system, options), (error: Error & { code?: string }) => {
      assert.equal(error.code, "invalid_option");
      assert.match(error.message, message);
      return true;
    });
  }
  assert.throws(
    () => child({ id: "h", start: hogModule, args: {}, placement: "thread", heap: { oldMb: -1 } }),
    /heap\.oldMb of child "h" is -1/,
  );
});

test("an actor starts with the smallest allowed heap limits", NEEDS_HEAP_LIMITS, async (t) => {
  const system = await withSystem(t);
  const hog = await spawnHog(system, { heap: { oldMb: 16, youngMb: 1 } });
  assert.equal(await hog.ask.say("tight"), "tight");
});

test("spawn(), a supervisor and createPool() reject heap limits on Bun", {
  skip: !NEEDS_HEAP_LIMITS.skip && "this runtime enforces heap limits",
}, async (t) => {
  const system = await withSystem(t);
  const heap = { oldMb: 32 };
  const message = /heap is not supported on Bun.*Remove the option/;
  await assert.rejects(spawnHog(system, { heap }), { code: "invalid_option", message });
  const children = [child({ id: "hog", start: hogModule, args: {}, placement: "thread", heap })];
  await assert.rejects(system.spawn(supervisor({}, children)), { message });
  await assert.rejects(createPool(system, hogModule, {}, { size: 1, heap }), { message });
  assert.equal(await (await spawnHog(system, {})).ask.say("alive"), "alive");
});

for (
  const [flag, warnings] of [["--max-old-space-size=512", 1], ["--max-semi-space-size=128", 0]]
) {
  test(`heap causes ${warnings} warnings under ${flag}`, NEEDS_HEAP_LIMITS, async () => {
    const flags = [RUNTIME === "deno" ? `--v8-flags=${flag}` : flag];
    const { code, output } = await runProgram("limits_heap.ts", [], flags);
    assert.equal(code, 0, output);
    const found = output.match(/heap\.oldMb is ignored.*--max-old-space-size/g) ?? [];
    assert.equal(found.length, warnings, output);
  });
}

test("heap causes no warning if it equals the default limit", NEEDS_HEAP_LIMITS, async () => {
  const flag = "--max-semi-space-size=128";
  const flags = [RUNTIME === "deno" ? `--v8-flags=${flag}` : flag];
  const { code, output } = await runProgram("keeps_default_heap.ts", [String(3 * 128)], flags);
  assert.equal(code, 0, output);
  assert.doesNotMatch(output, /heap\.oldMb is ignored/);
});
