import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { culpritOf, parseScenario, runSchedule, shrink, writeYaml } from "../../../src/lab.ts";
import { costly } from "../../support/costly.ts";

const SYSTEM = JSON.stringify(fileURLToPath(moduleUrl("./forgetful_counter.ts", import.meta.url)));
const parse = async (text: string) => (await parseScenario(text, { folder: "." })).schedule;

costly.test("shrink() keeps the checks, their limits, their time and the user's faults", async () => {
  const schedule = await parse(`
scenario: crashes
system: ${SYSTEM}
faults: [{ at: every 50ms, do: crash, who: counter }]
expect: { eventually: { warm: 100ms } }
until: 500ms`);
  const result = await runSchedule(schedule, { seed: 1, mode: "sim" });
  const culprit = culpritOf(result)!;
  assert.match(culprit.id, /^forgetful_counter\.[jt]s:\d+:\d+$/);
  const small = await shrink({ schedule, fired: result.fired, seed: "1", culprit, jobs: 1 });
  assert.ok(result.fired.length > 5 && !small.log.some(({ what }) => /other faults/.test(what)));
  assert.equal(small.schedule.faults.length, 1);
  const saved = await parse(await writeYaml(small.schedule));
  assert.deepEqual(saved.checks, schedule.checks);
  const run = { seed: small.seed, mode: "sim" } as const;
  assert.deepEqual(culpritOf(await runSchedule(saved, run)), culprit);
  assert.equal((await runSchedule({ ...saved, params: { isFixed: true } }, run)).verdict, "pass");
});

costly.test("shrink() accepts a saved failure whose place is missing or has moved", async () => {
  const schedule = await parse(`
scenario: crashes
system: ${SYSTEM}
faults: [{ at: every 200ms, do: crash, who: counter }]
until: 500ms`);
  const result = await runSchedule(schedule, { seed: 1, mode: "sim" });
  const failure = { schedule, fired: result.fired, seed: "1", jobs: 1, budget: { runs: 5 } };
  for (const id of ["remembers", "forgetful_counter.js:1:1"]) {
    const small = await shrink({ ...failure, culprit: { check: "remembers", id } });
    assert.deepEqual(small.culprit, culpritOf(result));
    assert.equal(small.schedule.faults.length, 1);
  }
});

costly.test("shrink() without a budget leaves no fault that cannot be injected", async () => {
  const schedule = await parse(`
scenario: crashes
system: ${SYSTEM}
faults:
  - { at: 100ms, do: crash, who: counter, for: 200ms }
  - { at: 200ms, do: crash, who: counter }
until: 500ms`);
  const run = { seed: "1", mode: "sim" } as const;
  const result = await runSchedule(schedule, run);
  const failure = { schedule, fired: result.fired, seed: "1", culprit: culpritOf(result)! };
  const small = await shrink({ ...failure, jobs: 1, budget: { runs: 0 } });
  assert.deepEqual([small.complete, small.schedule.faults.map(({ id }) => id)], [false, ["f1"]]);
  const fixed = await runSchedule({ ...small.schedule, params: { isFixed: true } }, run);
  assert.equal(fixed.verdict, "pass");
});
