import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, supervisor } from "../../src/actor.ts";
import { constant, simulate } from "../../src/testing.ts";

type Writer = { begin(): void; exists(): Promise<boolean> };

const writer = actor((ctx): Writer => ({
  begin: () => void ctx.disk.makeDirectory("/late"),
  exists: async () => await ctx.disk.stat("/late") !== undefined,
}));

test("a crash does not complete a disk operation of a thread that exited earlier", async () => {
  const root = supervisor({ intensity: 10 }, [
    child({ id: "writer", name: "writer", start: writer, placement: "thread" }),
  ]);
  for (let seed = 1; seed <= 6; seed++) {
    await using world = await simulate({ seed, root });
    const { ask } = world.registry.via<Writer>("writer");
    world.world.disk("writer").change({ latency: constant(100) });
    await ask.begin();
    world.world.exit("writer");
    await world.advance(1_000);
    assert.equal(await ask.exists(), false);
    await world.faults.crash("writer", { unsynced: "kept" });
    await world.advance(1_000);
    assert.equal(await ask.exists(), false, `seed ${seed}`);
  }
});
