// The verdicts of `compare` and the matrix agree with the figures that they print.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { RunResult } from "../../../src/lab/run/mod.ts";
import { compare } from "../../../src/lab/summary/compare.ts";
import { computeMatrixFigures, type MatrixCell } from "../../../src/lab/summary/matrix.ts";
import { parseStat } from "../../../src/lab/core/statistics/stat.ts";
import { assignLetters, createLikeness } from "../../../src/lab/core/statistics/significance.ts";
import { budget } from "../../support/budget.ts";
import fc from "../../support/fast_check.ts";
import { differInLetters, systemResult } from "./results.ts";

const runOf = (seed: number, values: number[], unfinished: number[] = []): RunResult =>
  systemResult(seed, { x: { unit: "count", values, unfinished } });

const runsOf = (count: number, samplesOf: (seed: number) => number[]): RunResult[] =>
  Array.from({ length: count }, (_, seed) => runOf(seed, samplesOf(seed)));

function columnOf(suffix: string, settings: RunResult[][]): MatrixCell[] {
  const stat = parseStat(`x.${suffix}`, new Map([["x", "count"]]));
  return computeMatrixFigures(settings, [stat]).map(({ measured }) => measured![stat.name]!);
}

const lettersOf = (suffix: string, ...settings: RunResult[][]): string[] =>
  columnOf(suffix, settings).map(({ letters }) => letters);

/** Two kinds of run, so that the mean of the runs and the mean of the samples can be far apart. */
const setting = fc.record({
  firstSeed: fc.constantFrom(0, 0, 2, 100),
  usual: fc.constantFrom(-5, 0, 10, 30),
  excess: fc.constantFrom(-50, 1, 200),
  copies: fc.constantFrom(1, 30),
  isUnusual: fc.array(fc.boolean(), { minLength: 1, maxLength: 30, size: "max" }),
  openRuns: fc.constantFrom(0, 0, 0, 1, 30),
}).map(({ firstSeed, usual, excess, copies, isUnusual, openRuns }) =>
  isUnusual.map((one, i) =>
    runOf(
      firstSeed + i,
      one ? [usual + excess] : Array(copies).fill(usual),
      i < openRuns ? [usual] : [],
    )
  )
);
const SEARCH = { numRuns: budget(200, 5_000) };

test("compare() never contradicts its means, and a matrix of the two sets has the same verdict", async () => {
  let significant = 0;
  await fc.assert(
    fc.property(setting, setting, (ofA, ofB) => {
      const { a, b, difference, ci, same, says } = compare(ofA, ofB, { metric: "x" });
      assert.equal(difference, b.mean - a.mean);
      assert.doesNotMatch(says, a.mean < b.mean ? /B was/ : /A was/);
      if (ci !== undefined) {
        assert.ok(ci[0] - 1e-9 <= difference && difference <= ci[1] + 1e-9);
        assert.equal(same, ci[0] <= 0 && 0 <= ci[1]);
      }
      const letters = lettersOf("mean", ofA, ofB);
      assert.equal(differInLetters(letters[0]!, letters[1]!), !same);
      if (same) return;
      significant++;
      assert.deepEqual(letters, a.mean < b.mean ? ["a", "b"] : ["b", "a"]);
    }),
    SEARCH,
  );
  assert.ok(significant >= 20, `${significant} significant differences`);
});

test("the letters of a matrix never contradict the order of its values", async () => {
  const suffixes = fc.constantFrom("mean", "sum", "n", "min", "p50", "p90", "max");
  let significant = 0;
  await fc.assert(
    fc.property(suffixes, fc.array(setting, { minLength: 2, maxLength: 5 }), (suffix, settings) => {
      const cells = columnOf(suffix, settings);
      for (const low of cells) {
        for (const high of cells) {
          if (!differInLetters(low.letters, high.letters) || low.letters > high.letters) continue;
          significant++;
          assert.ok(low.value! < high.value!, JSON.stringify(cells));
        }
      }
    }),
    SEARCH,
  );
  assert.ok(significant >= 20, `${significant} significant differences`);
});

test("letters show every significant difference, in the order of the rows", async () => {
  const rows = [0, 1, 2, 3, 4, 5];
  const pairs = rows.flatMap((low) => rows.slice(low + 1).map((high) => ({ low, high })));
  await fc.assert(
    fc.property(fc.subarray(pairs), (differences) => {
      const areAlike = createLikeness(rows, differences);
      const letters = assignLetters(rows, areAlike);
      assert.ok(differences.every(({ low, high }) => !areAlike(low, high)));
      for (const { low, high } of pairs) {
        assert.equal(differInLetters(letters.get(low)!, letters.get(high)!), !areAlike(low, high));
        assert.ok(areAlike(low, high) || letters.get(low)! < letters.get(high)!);
      }
    }),
    SEARCH,
  );
});

test("the letters of a mean follow the mean, not the typical run", () => {
  const steady = runsOf(50, () => [200]);
  assert.deepEqual(lettersOf("mean", steady, runsOf(50, (i) => [i < 15 ? 1_200 : 150])), [
    "a",
    "b",
  ]);
  assert.deepEqual(lettersOf("mean", steady, runsOf(50, (i) => [i < 5 ? 640 : 150])), ["a", "a"]);
});

test("an uncertain mean does not hide the difference between two other means", () => {
  const steady = [100, 200].map((value) => runsOf(20, () => [value]));
  const erratic = runsOf(20, (i) => [i === 0 ? 9_000 : 50]);
  assert.deepEqual(lettersOf("mean", ...steady, erratic), ["a", "b", "ab"]);
});

test("more failures never make a difference from no failures less clear", () => {
  // Fisher's exact test also needs 5 of 12.
  for (const [size, needed] of [[1, 5], [700, 4]] as const) {
    const failing = (count: number): RunResult[] => runsOf(12, (i) => [i < count ? size : 0]);
    for (let count = 0; count <= 12; count++) {
      const { same } = compare(failing(0), failing(count), { metric: "x" });
      assert.equal(same, count < needed, `${count} failures of size ${size}`);
    }
  }
});

test("a median keeps its interval and its rank if each run has one open call", () => {
  const cells = columnOf(
    "p50",
    [30, 10].map((least) =>
      Array.from({ length: 20 }, (_, seed) =>
        runOf(
          seed,
          Array.from({ length: 30 }, (_, i) => least + (20 * i + seed) / 600),
          [1],
        ))
    ),
  );
  assert.deepEqual(
    cells.map(({ lowerBound, ci, letters }) => [lowerBound, ci?.map(Math.floor), letters]),
    [
      [true, [30, 30], "b"],
      [true, [10, 10], "a"],
    ],
  );
});

test("two medians do not differ because one run crosses a gap", () => {
  const settings = [20, 21].map((slow) => runsOf(41, (i) => [i < slow ? 300 : 100]));
  assert.deepEqual(lettersOf("p50", ...settings), ["a", "a"]);
});

test("two maxima differ only if several runs exceed the lower maximum", () => {
  const withSlow = (count: number): RunResult[] => runsOf(30, (i) => [i < count ? 900 + i : i]);
  assert.deepEqual(lettersOf("max", withSlow(0), withSlow(5)), ["a", "a"]);
  assert.deepEqual(lettersOf("max", withSlow(0), withSlow(6)), ["a", "b"]);
});
