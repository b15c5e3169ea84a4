import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario } from "../../../src/lab.ts";
import { describeSetup } from "../../../src/lab/report/setup.ts";

test("describeSetup() keeps ranges and percentages, and rounds recorded times", async () => {
  const { schedule } = await parseScenario(`
    scenario: s
    faults:
      - { at: 1s..1.15s, do: crash, who: tracker }
      - { at: 2001.23456ms, do: link, who: 1, to: 2, loss: 7%, for: 200.04321ms }
    until: 3s`);
  const [first, second] = new Map(describeSetup(schedule)).get("Faults")!.split("\n");
  assert.equal(first, "crash tracker at 1s..1150ms");
  assert.match(second!, /at 2001\.2ms, .*loss 7%, .*for 200ms$/);
});
