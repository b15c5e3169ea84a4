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
  for await (const { verdict, fired, seed } of fuzzLeases("{}", 60)) {
    assert.notEqual(verdict, "fail", `seed ${seed}`);
    for (const { verb, with: { only, delay, skew, rate, ordered, unsynced } } of fired) {
      assert.ok(!(only && delay) || ordered);
      if (unsynced !== undefined) seen.add(`unsynced: ${unsynced}`);
      assert.equal(rate, undefined);
      if (verb === "clock") seen.add(Number(skew) < 0 ? "back" : "ahead");
    }
  }
  assert.deepEqual([...seen].sort(), ["ahead", "back", "unsynced: lost"]);
});

test("the calls of one method are delayed in order by default", async () => {
  for await (const { fired } of fuzzLeases("{}", 200, ["delay"])) {
    const fault = fired.find(({ with: { only } }) => only !== undefined);
    if (fault !== undefined) return assert.equal(fault.with["ordered"], true);
  }
  assert.fail("no seed delayed the calls of a method");
});

test("the calls of one method are overtaken if the links may reorder", async () => {
  for await (const { fired } of fuzzLeases("{}", 200, ["reorder"])) {
    if (fired.some(({ with: { only, delay, ordered } }) => only && delay && !ordered)) return;
  }
  assert.fail("no seed delayed the calls of a method");
});

test("clocks drift by the bound that the module states, with one fault for each thread", async () => {
  const rates = new Set<unknown>();
  for await (const { fired } of fuzzLeases("{ drift: 0.25 }", 10)) {
    const drifts = fired.filter(({ with: { rate } }) => rate !== undefined);
    for (const drift of drifts) rates.add(drift.with["rate"]);
    assert.equal(new Set(drifts.flatMap(({ peers }) => peers)).size, drifts.length);
  }
  assert.deepEqual([...rates].sort(), [0.75, 1.25]);
  await assert.rejects(fuzzLeases("{ drift: 1 }", 1).next(), /maxClockDrift/);
});

test("everySeed makes timers fast only within maxClockDrift", async () => {
  const search = (maxClockDrift: number, most: number) =>
    everySeed(12, async (world) => {
      await world.advance(300);
      const { length } = await world.registry.via<{ read(): number[] }>("ledger").ask.read();
      assert.ok(length <= most, "too many ticks");
    }, { root: createRoot({}), faults: { kinds: ["clock"], maxClockDrift }, onDone() {} });
  await search(0, 31);
  await search(0.25, 39);
  await assert.rejects(search(0.25, 31), /too many ticks[^]*run the clock of writer at 1\.25/);
});

test("everySeed duplicates messages only with unorderedLinks", async () => {
  const search = (unorderedLinks: boolean) =>
    everySeed(40, async (world) => {
      await world.advance(300);
      await world.calm();
      const times = await world.registry.via<{ read(): number[] }>("ledger").ask.read();
      assert.ok(times.every((time, i) => time !== times[i + 1]));
    }, {
      root: createRoot({}),
      unorderedLinks,
      faults: { neverCrash: ["ledger", "writer"], maxDuration: 100 },
      onDone() {},
    });
  await search(false);
  await assert.rejects(search(true), /duplicate .*messages/);
});

test("everySeed sets wall clocks wrong by default", async () => {
  const search = everySeed(30, async (world) => {
    await world.advance(300);
    await world.calm();
    const times = await world.registry.via<{ read(): number[] }>("ledger").ask.read();
    assert.deepEqual(times, times.toSorted((a, b) => a - b), "time went back");
  }, { root: createRoot({}), faults: { maxDuration: 100 }, shrink: false });
  await assert.rejects(search, /time went back[^]*set the wall clock of writer/);
});
