import assert from "node:assert/strict";
import { test } from "node:test";
import { evaluateStatistic } from "../../../../src/lab/core/checks/thresholds.ts";
import { readThreshold } from "../../../../src/lab/core/schedule/thresholds.ts";
import { systemResult } from "../../summary/results.ts";
import { readSamples } from "../../../../src/lab/summary/read_samples.ts";

for (
  const [unit, value, threshold, figure, hasLabel] of [
    ["part", 0.43219, "< 80%", "43.22%", true],
    ["part", 0.43219, "< 0.8", "0.432", false],
    ["ms", 1_040, "< 1s", "1.04 s", true],
    ["ms", 151.26, "< 500ms", "151.3 ms", true],
    ["ms", 151.26, "< 500", "151.3 ms", false],
    ["ms", 151.26, "< 1m30s", "151.3 ms", true],
    ["bytes", 1_572_864, ">= 1 MiB", "1.5 MiB", true],
    ["bytes", 12_345_600, "> 0kB", "12346 kB", true],
  ] as const
) {
  test(`the threshold "${threshold}" shows ${value} as ${figure}`, () => {
    const run = systemResult(1, { own: { unit, values: [value], unfinished: [] } });
    const planned = { check: "stat", stat: "own.max", ...readThreshold("own.max", threshold) };
    const { label, message } = evaluateStatistic([run], planned, readSamples);
    assert.equal(message, `own.max is ${figure} (1 sample)`);
    assert.equal(label, hasLabel ? `own.max ${threshold}` : undefined);
  });
}
