import assert from "node:assert/strict";
import { test } from "node:test";
import {
  computeMatrixFigures,
  type MatrixRun,
  runsNeeded,
} from "../../../src/lab/summary/matrix.ts";
import { holm } from "../../../src/lab/core/statistics/significance.ts";
import { Draws } from "../../../src/simulation/draws.ts";
import { failover, result } from "./results.ts";

function run(seed: number, failovers: number[], spurious: number, unavailable: number, ms: number) {
  return result(seed, failovers.map((all) => failover(all)), {
    ms,
    stats: { spurious, unavailable },
  });
}

/** `n` runs of a minute, each with the failovers that `of` makes of random numbers. */
function runs(
  key: string,
  n: number,
  of: (u: (i: number) => number) => number[],
): MatrixRun[] {
  const draws = new Draws(key);
  return Array.from(
    { length: n },
    (_, seed) =>
      run(
        seed,
        of((i) => draws.at(seed, i)),
        draws.at(seed, 99) < 0.3 ? 1 : 0,
        600 * draws.at(seed, 98),
        60_000,
      ),
  );
}

test("holm() stops at the first p-value that is not significant", () => {
  const significant = (...pValues: number[]) => holm(pValues, 0.05, (p, level) => p <= level);
  assert.deepEqual(significant(0.01, 0.04, 0.03), [0.01]);
  assert.deepEqual(significant(0.04, 0.02, 0.01), [0.04, 0.02, 0.01]);
});

test("the metrics of a matrix setting pool all of its runs", () => {
  const [row] = computeMatrixFigures([[
    run(1, [100, 200], 3, 300, 20_000),
    run(2, [600], 0, 600, 10_000),
  ]]);
  const { failovers, median, p90, needless, unavailable } = row!;
  assert.deepEqual(
    [failovers, median.value, p90.value, needless.value, unavailable.value],
    [3, 200, 520, 6, 0.03],
  );
});

test("significantly different settings share no letter, and a setting without failovers has no value", () => {
  const around = (key: string, ms: number) =>
    runs(key, 30, (u) => [0, 1, 2, 3].map((i) => ms + 50 * u(i)));
  const rows = computeMatrixFigures([
    around("a", 300),
    around("b", 100),
    around("c", 100),
    runs("d", 30, () => []),
  ]);
  assert.deepEqual(rows.map(({ median }) => median.letters), ["b", "a", "a", ""]);
  assert.deepEqual(rows[3]!.median, { letters: "" });
});

test("a longer tail is significant at the 90th percentile but not at the median", () => {
  const tailed = (key: string, tail: number) =>
    runs(key, 60, (u) => [0, 1, 2, 3].map((i) => 100 + 50 * u(i) + (u(i) > 0.75 ? tail : 0)));
  const rows = computeMatrixFigures([tailed("a", 0), tailed("b", 500)]);
  assert.deepEqual(rows.map(({ median, p90 }) => [median.letters, p90.letters]), [
    ["a", "a"],
    ["a", "b"],
  ]);
});

test("identical settings differ in at most 5% of tables, even with correlated failovers in a run", () => {
  const marked = { median: 0, p90: 0, needless: 0, unavailable: 0 };
  for (let table = 0; table < 400; table++) {
    const same = (key: string) =>
      runs(`${table}${key}`, 30, (u) => [1, 2, 3, 4, 5].map((i) => 100 * u(0) + u(i)));
    const rows = computeMatrixFigures(["a", "b", "c", "d"].map(same));
    for (const key of Object.keys(marked) as (keyof typeof marked)[]) {
      if (rows.some((row) => row[key].letters !== "a")) marked[key]++;
    }
  }
  // 20 are allowed in the mean; 29 is two standard deviations more.
  for (const [key, count] of Object.entries(marked)) assert.ok(count <= 29, `${key}: ${count}`);
});

test("runsNeeded() returns the smallest number of runs that can distinguish settings", () => {
  const letters = (n: number) =>
    computeMatrixFigures([100, 200, 300].map((ms) => runs("a", n, (u) => [ms + u(0)]))).map((
      { median },
    ) => median.letters);
  assert.deepEqual(letters(runsNeeded(3)), ["a", "b", "c"]);
  assert.deepEqual(letters(runsNeeded(3) - 1), ["a", "a", "a"]);
});
