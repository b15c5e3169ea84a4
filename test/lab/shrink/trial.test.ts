import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario } from "../../../src/lab/scenario/mod.ts";
import { runTrial } from "../../../src/lab/shrink/trial.ts";

const SCENARIO = "scenario: calm\ncluster: { peers: 1 }\nuntil: 10ms\n";

test("runTrial() starts no further seed once its time limit is reached", async (t) => {
  const { schedule } = await parseScenario(SCENARIO);
  const culprit = { check: "none", id: "none" };
  const trial = { schedule, seeds: ["1", "2", "3"], culprit, fullUntil: schedule.until };
  t.mock.method(performance, "now", () => 1_000);
  assert.deepEqual(await runTrial({ ...trial, ms: 0 }), { seedIndex: undefined, runs: 1 });
  assert.deepEqual(await runTrial({ ...trial, ms: 1 }), { seedIndex: undefined, runs: 3 });
});
