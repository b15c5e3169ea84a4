import assert from "node:assert/strict";
import { test } from "node:test";
import {
  assertScenario,
  fuzz,
  fuzzMachines,
  parseScenario,
  runMany,
  runSchedule,
  shrink,
} from "../../src/lab.ts";
import { parse } from "./system/support.ts";

const IDLE = "./idle.ts";

test("the functions of the lab reject a missing, unknown or inapplicable option", async () => {
  const schedule = await parse("until: 10ms", IDLE);
  const { schedule: cluster } = await parseScenario("scenario: a cluster");
  const range = { seed: 1, runs: 1 };
  const failure = { schedule, seed: "1", culprit: { check: "work", id: "work" } };
  const calls: [() => Promise<unknown>, RegExp][] = [
    [() => runSchedule(schedule, { mode: "sim" }), /seed/],
    [() => runSchedule(schedule, { seed: 1 }), /mode/],
    [() => runSchedule({ schedule } as never, { seed: 1, mode: "sim" }), /readScenario/],
    [() => runMany(schedule, { seeds: [], mode: "sim" }), /seeds/],
    [() => runMany(schedule, { seeds: [1], mode: "sim", runs: 5 } as never), /"runs"/],
    [() => fuzz({ plan: { scenario: schedule }, runs: 1 }), /seed/],
    [() => fuzz({ seed: 1 }), /ms/],
    [() => fuzz({ seed: 1, runs: 0 }), /runs/],
    [() => fuzz({ ...range, jobs: 0 }), /jobs/],
    [() => fuzz({ ...range, scenario: schedule } as never), /"scenario"/],
    [() => fuzz({ ...range, plan: { schedule } as never }), /"schedule" in plan/],
    [() => fuzz({ ...range, plan: { scenario: cluster } }), /"system" key/],
    [() => fuzz({ ...range, plan: { faults: ["crash"] } }), /plan\.scenario/],
    [() => fuzz({ ...range, plan: { scenario: schedule, faults: ["los" as never] } }), /faults/],
    [() => fuzz({ ...range, plan: { scenario: schedule, peers: 3 } }), /peers/],
    [() => fuzzMachines({ ...range, plan: {} as never }), /machines/],
    [() => shrink({ ...failure, schedule: undefined! }), /readScenario/],
    [() => shrink({ ...failure, seed: undefined! }), /a number or a string/],
    [() => shrink({ ...failure, culprit: undefined! }), /culpritOf/],
    [() => shrink({ ...failure, within: 5 } as never), /"within"/],
    [() => shrink({ ...failure, budget: { minutes: 1 } as never }), /"minutes" in budget/],
    [() => shrink({ ...failure, jobs: 0 }), /jobs/],
    [() => parseScenario("scenario: a", { sets: {} } as never), /"sets"/],
    [() => assertScenario("a.yaml", { seeds: 5 } as never), /"seeds"/],
    [() => assertScenario("a.yaml", { faults: ["crash"] }), /fuzz/],
  ];
  for (const [call, message] of calls) {
    await assert.rejects(call, { name: "InvalidOptionError", message }, String(call));
  }
});

test("runSchedule() uses the seed and the mode of the file by default", async () => {
  const schedule = await parse("until: 10ms\nruns: { seed: 7, mode: sim }", IDLE);
  const { seed, mode } = await runSchedule(schedule);
  assert.deepEqual([seed, mode], ["7", "sim"]);
  assert.equal((await runSchedule(schedule, { seed: 8 })).seed, "8");
});
