import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario } from "../../../src/lab.ts";
import { judgeRuns } from "../../../src/lab/run_folder/outcome.ts";
import { timedResult } from "../summary/results.ts";

const RESULTS = [timedResult(1, [100]), timedResult(2, [300])];

async function judge(threshold: string, seeds: string[], totalRuns: number): Promise<string> {
  const { schedule } = await parseScenario(`scenario: test\nexpect: { stats: { ${threshold} } }`);
  const plan = { v: 1, mode: "sim", time: "", seeds, totalRuns, called: "test" } as const;
  return judgeRuns(schedule, RESULTS, plan).verdict.thresholds[0]!.verdict;
}

test("a threshold fails before the last run only if no further run can change that", async () => {
  const cases = [
    ['failover.n: ">= 3"', "inconclusive"],
    ['failover.n: "== 3"', "inconclusive"],
    ['failover.mean: "< 150ms"', "inconclusive"],
    ['failover.p90: "< 150ms"', "inconclusive"],
    ['failover.min: "< 50ms"', "inconclusive"],
    ['failover.max: "> 500ms"', "inconclusive"],
    ['failover.sum: "> 500ms"', "inconclusive"],
    ['failover.n: "== 1"', "fail"],
    ['failover: "< 150ms"', "fail"],
    ['failover.min: "> 150ms"', "fail"],
    ['failover.sum: "< 150ms"', "fail"],
  ] as const;
  for (const [threshold, verdict] of cases) {
    assert.equal(await judge(threshold, ["1", "2"], 2), "fail", threshold);
    assert.equal(await judge(threshold, ["1", "2", "3"], 3), verdict, threshold);
    assert.equal(await judge(threshold, ["1", "2"], Infinity), verdict, threshold);
  }
});
