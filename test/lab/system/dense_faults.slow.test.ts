import {
  constant,
  everySeed,
  type SeedFailedError,
  simulate,
  type TestWorld,
} from "../../../src/testing.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { FuzzCoverage } from "../../../src/cli/lab/fuzz_coverage.ts";
import {
  concretise,
  culpritOf,
  type FuzzPlan,
  fuzzSchedule,
  type RunResult,
  runSchedule,
  shrink,
} from "../../../src/lab.ts";
import { areKept, createRoot, type LedgerParams } from "./ledger.ts";
import { parse, runSystem } from "./support.ts";

async function planLedger(params: LedgerParams, faults?: FuzzPlan["faults"]): Promise<FuzzPlan> {
  const scenario = await parse(`params: ${JSON.stringify(params)}\nuntil: 800ms`, "./ledger.ts");
  return { scenario, ...(faults && { faults }) };
}

/** Runs the seeds from 1, until `isEnough` returns true. */
async function fuzzSeeds(
  plan: FuzzPlan,
  seeds: number,
  isEnough: (result: RunResult) => boolean = () => false,
): Promise<{ results: RunResult[]; coverage: FuzzCoverage }> {
  const results: RunResult[] = [];
  const coverage = new FuzzCoverage(plan.faults);
  for (let seed = 1; seed <= seeds; seed++) {
    const result = await runSchedule(fuzzSchedule(seed, plan), { seed, mode: "sim" });
    results.push(result);
    coverage.add(result);
    if (isEnough(result)) break;
  }
  return { results, coverage };
}

test("fuzzing finds a reply before a write, and shrink() finds it again in a short run", async () => {
  const plan = await planLedger({ confirmsEarly: true, neverCrash: ["writer"] }, ["crash"]);
  const isDenseFailure = ({ verdict, fired }: RunResult) => verdict === "fail" && fired.length > 5;
  const result = (await fuzzSeeds(plan, 30, isDenseFailure)).results.at(-1)!;
  assert.ok(isDenseFailure(result));
  const { seed, fired } = result;
  const schedule = concretise(fuzzSchedule(seed, plan), fired);
  const culprit = culpritOf(result)!;
  const budget = { runs: 150, ms: Infinity };
  const small = await shrink({ schedule, fired, seed, culprit, budget, jobs: 1 });
  assert.match(small.log[0]!.what, /^other faults in a run of \d+ ms$/);
  assert.deepEqual(small.schedule.faults.map(({ verb, who }) => [verb, who]), [["crash", [
    "ledger",
  ]]]);
  assert.ok(small.schedule.until <= 200);
  const again = await runSchedule(small.schedule, { seed: small.seed, mode: "sim" });
  assert.deepEqual(culpritOf(again), culprit);
});

test("a correct system passes dense faults, which spare neverCrash and replay exactly", async () => {
  const plan = await planLedger({ neverCrash: ["writer"] });
  const { results, coverage } = await fuzzSeeds(plan, 35);
  assert.deepEqual(new Set(results.map(({ verdict }) => verdict)), new Set(["pass"]));
  const crashes = results.flatMap(({ fired }) => fired).filter(({ verb }) => verb === "crash");
  assert.deepEqual(new Set(crashes.flatMap(({ peers }) => peers)), new Set(["ledger"]));
  assert.deepEqual(coverage.untried, ["slow", "disk", "wipe", "duplicate", "reorder"]);
  assert.deepEqual(coverage.warnings(), []);
  for (const { seed, fired, stats } of results.slice(0, 8)) {
    const again = await runSchedule(concretise(fuzzSchedule(seed, plan), fired), {
      seed,
      mode: "sim",
    });
    assert.deepEqual(again.stats, stats, `seed ${seed}`);
  }
});

test("--faults wipe erases the disk of one actor in each seed, which loses confirmed data", async () => {
  const { results } = await fuzzSeeds(await planLedger({}, ["wipe"]), 12);
  for (const { fired } of results) {
    assert.ok(fired.every(({ verb, failed }) => verb === "wipe" && failed === undefined));
    assert.ok(new Set(fired.flatMap(({ peers }) => peers)).size <= 1);
  }
  assert.ok(results.some((result) => culpritOf(result)?.check === "kept"));
});

test("unorderedLinks adds duplication and reordering to the default kinds", async () => {
  const missing = new Set(["duplication", "reordering"]);
  await fuzzSeeds(await planLedger({ unorderedLinks: true }), 100, ({ fired }) => {
    for (const key of fired.flatMap((fault) => Object.keys(fault.with))) missing.delete(key);
    return missing.size === 0;
  });
  assert.deepEqual([...missing], []);
});

test("a system that crashes at a timeout never fails, and the summary names its limit", async () => {
  const { results, coverage } = await fuzzSeeds(
    await planLedger({ letsItCrash: true, intensity: 10 }),
    20,
  );
  assert.deepEqual(results.filter(({ verdict }) => verdict === "fail").map(culpritOf), []);
  assert.ok(coverage.isSufficient);
  assert.match(coverage.warnings().join("\n"), /^A restart limit held back the faults/m);
});

test("a keyword selects no actor of neverCrash for a crash, but its name does", async () => {
  const { fired } = await runSystem(
    "./ledger.ts",
    `params: { neverCrash: [writer] }\nuntil: 100ms
faults: [{ at: 10ms, do: crash, who: all }, { at: 50ms, do: crash, who: writer }]`,
  );
  assert.deepEqual(fired.map(({ peers }) => peers), [["ledger"], ["writer"]]);
});

async function testLedger(world: TestWorld): Promise<void> {
  await world.advance(800);
  await world.calm();
  assert.ok(await areKept(world.registry), "a number is lost");
}

test("everySeed injects dense faults into a long run, and prints a schedule that replays them", async () => {
  const root = createRoot({ confirmsEarly: true });
  const faults = { neverCrash: ["writer"], maxDuration: 800 };
  const error: SeedFailedError = await everySeed(50, testLedger, {
    root,
    faults,
    shrink: false,
    latency: constant(1),
  })
    .then(() => assert.fail("no seed failed"), (error) => error);
  const text = /^Replay it with .* faultSchedule: (.*) \}\)$/m.exec(error.message)![1]!;
  const faultSchedule = JSON.parse(text.replace(/([{,] )(\w+): /g, '$1"$2": '));
  assert.ok(faultSchedule.length > 5, text);
  await using world = await simulate({
    seed: error.seed,
    root,
    latency: constant(1),
    faultSchedule,
  });
  await assert.rejects(testLedger(world), /a number is lost/);
});

test("everySeed raises no false alarm with dense faults, and names a restart limit", async (t) => {
  const print = t.mock.method(console, "error", () => {});
  await everySeed(15, testLedger, {
    root: createRoot({ intensity: 4 }),
    faults: { maxDuration: 800 },
  });
  assert.match(String(print.mock.calls.at(-1)?.arguments[0]), /^A restart limit held back/m);
});

test("fuzzing loses the replies to clients, which exposes a lack of duplicate detection", async () => {
  for (const detects of [false, true]) {
    const scenario = await parse(`params: { detects: ${detects} }\nuntil: 1s`, "./retrying.ts");
    const isFailure = ({ verdict }: RunResult): boolean => verdict === "fail";
    const { results } = await fuzzSeeds({ scenario, faults: ["loss"] }, 15, isFailure);
    assert.equal(results.some(isFailure), !detects);
  }
});
