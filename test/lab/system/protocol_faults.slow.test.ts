import assert from "node:assert/strict";
import { test } from "node:test";
import { concretise, type FuzzPlan, fuzzSchedule, runSchedule } from "../../../src/lab.ts";
import { everySeed } from "../../../src/testing.ts";
import { createRoot } from "./ledger.ts";
import { parse } from "./support.ts";

async function* fuzzLeases(params: string, seeds: number, faults?: FuzzPlan["faults"]) {
  const scenario = await parse(`params: ${params}\nuntil: 1s`, "./leases.ts");
  for (let seed = 1; seed <= seeds; seed++) {
    const schedule = fuzzSchedule(seed, { scenario, ...(faults && { faults }) });
    const result = await runSchedule(schedule, { seed, mode: "sim" });
    yield { ...result, recorded: concretise(schedule, result.fired) };
  }
}

test("fuzzing finds a lease on the wall clock by default, and the record repeats it", async () => {
  for await (
    const { verdict, recorded, seed, stats } of fuzzLeases("{ usesWallClock: true }", 200)
  ) {
    if (verdict !== "fail") continue;
    const again = await runSchedule(recorded, { seed, mode: "sim" });
    assert.deepEqual([again.verdict, again.stats], ["fail", stats]);
    return;
  }
  assert.fail("no seed failed");
});

test("a lease on the monotonic clock passes, and no call overtakes another", async () => {
  const seen = new Set<string>();
  for await (const { verdict, fired, seed } of fuzzLeases("{}", 40)) {
    assert.notEqual(verdict, "fail", `seed ${seed}`);
    for (const { verb, with: { only, loss, skew } } of fired) {
      if (only !== undefined) seen.add(`${loss ? "lose" : "delay"} ${only}`);
      if (verb === "clock") seen.add(Number(skew) < 0 ? "back" : "ahead");
    }
  }
  assert.deepEqual([...seen].sort(), ["ahead", "back", "lose log", "lose renew"]);
});

test("the calls of one method are held if the links may reorder", async () => {
  for await (const { fired } of fuzzLeases("{}", 60, ["reorder"])) {
    if (fired.some(({ with: { only, held } }) => only !== undefined && held === true)) return;
  }
  assert.fail("no seed held the calls of a method");
});

test("everySeed sets wall clocks wrong if it is asked to", async () => {
  const search = everySeed(30, async (world) => {
    await world.advance(300);
    await world.calm();
    const times = await world.registry.via<{ read(): number[] }>("ledger").ask.read();
    assert.deepEqual(times, times.toSorted((a, b) => a - b), "time went back");
  }, { root: createRoot({}), faults: { kinds: ["clock"], maxDuration: 100 }, shrink: false });
  await assert.rejects(search, /time went back[^]*set the wall clock of writer/);
});
