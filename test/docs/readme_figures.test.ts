import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../root.ts";

/** The README rounds its figures. */
const TOLERANCE = 0.06;

/** Each figure of the README is `factor` times the value in `row` of the performance page. */
const FIGURES = [
  {
    phrase: /about ([\d,]+) MiB/,
    row: "100 peers, memory of the idle process",
    unit: "MiB",
    factor: 1 / 100,
  },
  {
    phrase: /([\d,]+) ms of startup/,
    row: "100 peers, until a tracker is elected",
    unit: "ms",
    factor: 1 / 100,
  },
  {
    phrase: /crashed tracker in about ([\d,]+) ms/,
    row: "Mean failover among 5 peers",
    unit: "ms",
    factor: 1,
  },
  {
    phrase: /([\d,]+) asks per second/,
    row: "Main to thread: 100 asks in flight",
    unit: "k/s",
    factor: 1_000,
  },
  { phrase: /([\d,]+) writes per second/, row: "Writes to 1,000 keys", unit: "k/s", factor: 1_000 },
];

const read = (path: string) => readFileSync(join(root(), path), "utf8").replace(/\s+/g, " ");

test("the README states the mean ratio of the Savina workloads", () => {
  const [, ratio] = /\| Geometric mean \|[^×]*\| ([\d.]+)×/.exec(
    read("docs/reference/performance.md"),
  )!;
  assert.ok(read("README.md").includes(`${ratio} times nact's time`), ratio);
});

for (const { phrase, row, unit, factor } of FIGURES) {
  test(`the README agrees with the row "${row}" of the performance page`, () => {
    const [, stated] = phrase.exec(read("README.md")) ?? assert.fail(`The README lacks ${phrase}`);
    const cell = new RegExp(`\\| ${row} \\| ([\\d.]+) ${unit} \\|`);
    const [, value] = cell.exec(read("docs/reference/performance.md")) ??
      assert.fail(`No row matches ${cell}`);
    const measured = Number(value) * factor;
    const error = Math.abs(Number(stated.replaceAll(",", "")) / measured - 1);
    assert.ok(error <= TOLERANCE, `The README states ${stated}, but the table gives ${measured}`);
  });
}
