import assert from "node:assert/strict";
import { test } from "node:test";
import {
  concretise,
  culpritOf,
  fuzzSchedule,
  parseScenario,
  runSchedule,
  shrink,
  writeYaml,
} from "../../../src/lab.ts";
import { costly } from "../../support/costly.ts";
import { parse, runSystem, verdictsOf } from "./support.ts";

const runBank = (fault: string) => runSystem("./bank.ts", `until: 200ms\nfaults: [${fault}]`);

async function findLostPayment() {
  const plan = { scenario: await parse("until: 200ms", "./bank.ts") };
  for (let seed = 1; seed <= 20; seed++) {
    const schedule = fuzzSchedule(seed, plan);
    const result = await runSchedule(schedule, { seed, mode: "sim" });
    if (result.verdict === "fail") return { result, schedule: concretise(schedule, result.fired) };
  }
  assert.fail("no seed failed");
}

costly.test("fuzzing crashes an actor between two steps, and a scenario file repeats that", async () => {
  const { result, schedule } = await findLostPayment();
  assert.equal(verdictsOf(result)["conserved"], "fail");
  const read = await parseScenario(await writeYaml(schedule), { folder: "." });
  const again = await runSchedule(read.schedule, { seed: result.seed, mode: "sim" });
  assert.deepEqual([again.fired, again.stats], [result.fired, result.stats]);
  assert.equal(verdictsOf(again)["conserved"], "fail");
});

costly.test("shrink() keeps the moment that a failure needs", async () => {
  const { result, schedule } = await findLostPayment();
  const { seed } = result;
  const budget = { runs: 30, ms: Infinity };
  const small = await shrink({ schedule, seed, culprit: culpritOf(result)!, budget, jobs: 1 });
  assert.equal(small.schedule.faults.length, 1);
  assert.match(await writeYaml(small.schedule), /before: "?(teller|ledger): /);
});

costly.test("shrink() removes needless moments, even if it runs out of time", async () => {
  const faults = `faults:
  - { at: 100ms, do: partition, groups: [[primary], [follower]], for: 200ms, before: "primary: ask write" }
  - { at: 280ms, do: crash, who: primary, for: 50ms }
until: 400ms
expect: { always: [linearizable] }`;
  const { schedule, ...result } = await runSystem("./store.ts", faults);
  const options = { seed: "1", culprit: culpritOf(result)!, budget: { runs: 0 }, jobs: 1 };
  const small = await shrink({ ...options, schedule, fired: result.fired });
  assert.deepEqual(small.schedule.faults.map(({ moment }) => moment), [undefined, undefined]);
});

test("a fault waits for the nth moment after its time", async () => {
  const crash = 'before: "ledger: add yields", do: crash, who: teller';
  const times: number[] = [];
  for (const when of ["at: 0ms", "at: 0ms, nth: 3", "at: 100ms"]) {
    const result = await runBank(`{ ${when}, ${crash} }`);
    assert.equal(verdictsOf(result)["conserved"], "fail", when);
    times.push(result.fired[0]!.at);
  }
  assert.ok(times[0]! < times[1]! && times[1]! < 100 && times[2]! > 100, String(times));
  assert.equal((await runBank(`{ at: ${times[0]}ms, do: crash, who: teller }`)).verdict, "pass");
});

test("a moment that never occurs makes a run inconclusive", async () => {
  const result = await runBank('{ at: 0ms, before: "teller: nap yields", do: crash, who: teller }');
  assert.equal(verdictsOf(result)["faults-fired"], "inconclusive");
});

test("a scenario file cannot combine a moment with a random time, or use nth alone", async () => {
  const parseFault = (keys: string) => parse(`faults: [{ ${keys}, do: crash }]`, "./bank.ts");
  await assert.rejects(parseFault("at: 1s..2s, before: x"), /"before" needs a single time/);
  await assert.rejects(parseFault("when: { event: x }, before: x"), /"before" needs a single/);
  await assert.rejects(parseFault("at: 1s, nth: 2"), /"nth" needs "before"/);
  await assert.rejects(
    parseScenario("scenario: x\nfaults: [{ at: 1s, before: x, do: crash }]"),
    /"before" applies only to a scenario with "system"/,
  );
});
