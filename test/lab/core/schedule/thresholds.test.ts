import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario } from "../../../../src/lab.ts";
import { validateStatistics } from "../../../../src/lab/scenario/check_expectations.ts";
import { listMetricNames, lookUpMetric } from "../../../../src/lab/core/statistics/metrics.ts";

function countErrors(stat: string, limit: string, more: object = {}): number {
  const file = { scenario: "s", expect: { stats: { [stat]: `< ${limit}` } }, ...more };
  return validateStatistics(file).filter(({ harmless }) => !harmless).length;
}

test("a threshold is rejected if its unit is not that of its metric", () => {
  const limits = { ms: "1ms", bytes: "1B", part: "100%" };
  const metrics = listMetricNames().flatMap((name) => lookUpMetric(name) ?? []);
  assert.ok(metrics.length > 10);
  for (const { name, unit } of metrics) {
    assert.equal(countErrors(`${name}.mean`, "1"), 0, name);
    for (const [written, limit] of Object.entries(limits)) {
      assert.equal(countErrors(`${name}.mean`, limit), written === unit ? 0 : 1, name + limit);
      assert.equal(countErrors(`${name}.n`, limit), 1, `${name}.n ${limit}`);
    }
  }
});

test("a threshold is valid if its suffix fits, or a system can choose the unit", () => {
  assert.equal(countErrors("messages", "2M") + countErrors("failover", "2m"), 0);
  assert.equal(countErrors("bytes", "1s", { system: "a.js" }), 0);
  assert.equal(countErrors("failover.max", "1MiB", { system: "a.js" }), 1);
});

test("the error about a unit states how the limit is read", async () => {
  await assert.rejects(
    parseScenario('scenario: s\nexpect: { stats: { bytes: "< 1.5s" } }'),
    /"< 1\.5s", which means 1500, but the statistic is a size in bytes\. Write a limit such as 1MiB/,
  );
});

test("a threshold without a unit keeps its decimals", async () => {
  const stats = '{ split.mean: "< 0.3", epochs.mean: "< 1.5" }';
  const { schedule } = await parseScenario(`scenario: s\nexpect: { stats: ${stats} }`);
  assert.deepEqual(schedule.checks.map(({ limit }) => limit), [0.3, 1.5]);
});
