// The faults that lose more than one crash does: a wiped disk, and a power failure of all actors.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, supervisor } from "../../../src/actor.ts";
import { everySeed } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { runSystem, verdictsOf } from "./support.ts";

test("wipe restarts an actor with an empty disk, unlike crash", async () => {
  const run = (verb: string) =>
    runSystem("./ledger.ts", `until: 120ms\nfaults: [{ at: 60ms, do: ${verb}, who: ledger }]`);
  assert.equal((await run("crash")).verdict, "pass");
  const wiped = await run("wipe");
  assert.deepEqual([verdictsOf(wiped)["kept"], wiped.stats.system?.restarts], ["fail", 1]);
  assert.ok(wiped.lines.some(({ data }) => data?.["text"] === "loses all of its files"));
});

/** Returns the most actors that one seed of a short test has crashed at the same time. */
async function countSimultaneousCrashes(intensity: number, neverCrash: string[]): Promise<number> {
  const names = ["a", "b", "c", "d"];
  const start = actor(() => ({ ping() {} }));
  const children = names.map((name) => child({ id: name, name, start, placement: "thread" }));
  let most = 0;
  await everySeed(25, async (world) => {
    const times: number[] = [];
    world.system.on("fault.crash", ({ at }) => void times.push(at));
    for (const name of names) {
      await world.registry.via<{ ping(): void }>(name).ask.ping().catch(() => {});
    }
    await world.calm();
    most = Math.max(most, ...times.map((time) => times.filter((at) => at === time).length));
  }, {
    root: supervisor({ intensity }, children),
    faults: { kinds: ["crash"], neverCrash },
    onDone() {},
  });
  return most;
}

costly.test("a short test gets power failures, within neverCrash and the restart limit", async () => {
  assert.equal(await countSimultaneousCrashes(100, []), 4);
  assert.equal(await countSimultaneousCrashes(100, ["d"]), 3);
  assert.ok(await countSimultaneousCrashes(3, []) <= 2);
});
