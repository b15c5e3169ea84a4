// Figures that a summary or a matrix computes from several runs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { computeMatrixFigures } from "../../../src/lab/summary/matrix.ts";
import { summarise } from "../../../src/lab/summary/summarise.ts";
import { parseStat } from "../../../src/lab/core/statistics/stat.ts";
import { failover, result } from "./results.ts";

test("the rate of split votes is the same in a summary and as a statistic", () => {
  const runs = [true, false, false, false].map((split, seed) =>
    result(seed, [failover(100, { split })])
  );
  const { splitRate, measured } = summarise(runs, undefined, ["split.mean"]);
  assert.deepEqual([splitRate, measured[0].value], [0.25, 0.25]);
});

test("a statistic that no run has recorded has no samples and no value", () => {
  assert.deepEqual(summarise([result(1, [])], undefined, ["checkout.p50"]).measured, [
    { stat: "checkout.p50", unit: "count", n: 0, sampledRuns: 0, unfinished: 0 },
  ]);
});

test("a run without a result for an invariant has passed it, unlike any other check", () => {
  const checks = ["votes-backed", "custom"].map((check) => ({
    check,
    verdict: "fail",
    message: "",
  }));
  const summary = summarise([result(1, [], { verdict: "fail", checks }), result(2, [])]);
  assert.deepEqual(summary.checks.map(({ pass, fail }) => [pass, fail]), [[1, 1], [0, 1]]);
});

test("runs that took no time have rates that JSON can hold", () => {
  const runs = [result(1, [], { ms: 0 })];
  assert.deepEqual(summarise(runs).spurious, { count: 0, perHour: 0 });
  assert.deepEqual(computeMatrixFigures([runs])[0].needless, { letters: "" });
});

test("a matrix ranks a selected mean by the mean, even if the medians are equal", () => {
  const withWorst = (worst: number) =>
    Array.from(
      { length: 10 },
      (_, seed) => result(seed, [100, 100, worst].map((ms) => failover(ms))),
    );
  const figures = computeMatrixFigures(
    [withWorst(700), withWorst(100)],
    [parseStat("failover.mean")],
  );
  const cells = figures.map(({ measured }) => measured["failover.mean"]);
  assert.deepEqual(cells.map(({ value, letters }) => [value, letters]), [[300, "b"], [100, "a"]]);
});
