import assert from "node:assert/strict";
import { test } from "node:test";
import { renderTrendPanels } from "../../../src/lab/report/matrix_charts.ts";
import { renderMatrixFigure } from "../../../src/lab/report/matrix_figure.ts";
import { fitAxis } from "../../../src/lab/report/axes.ts";
import { Palette } from "../../../src/lab/report/palette.ts";
import { nameStat } from "../../../src/lab/report/titles.ts";
import type { Matrix, MatrixRow } from "../../../src/lab/run_folder/matrix.ts";
import type { MatrixCell } from "../../../src/lab/summary/matrix.ts";
import type { Unit } from "../../../src/lab/core/statistics/metrics.ts";
import { sampleInput, sampleResult } from "./sample.ts";

type Cell = Omit<MatrixCell, "letters">;

const EMPTY = { letters: "" };

function createRow(settings: MatrixRow["settings"], more: Partial<MatrixRow>): MatrixRow {
  const cells = { median: EMPTY, p90: EMPTY, needless: EMPTY, unavailable: EMPTY };
  return { ...cells, settings, run: "a-run", runs: 20, failovers: 0, verdict: "pass", ...more };
}

function render(rows: MatrixRow[], more: Partial<Matrix> = {}): string {
  const matrix = { v: 1, scenario: "s", planned: rows.length, impossible: [], rows } as const;
  return renderMatrixFigure({ ...matrix, ...more }).text.replace(/\s+/g, " ");
}

/** Charts `failover.p90` with one line for each list of cells. */
function renderLines(lines: Cell[][], unit: Unit = "ms"): string {
  const rows = lines.flatMap((cells, line) =>
    cells.map((cell, i) =>
      createRow(
        { "params.algorithm": `a${line}`, "params.nodes": String(i + 1) },
        { measured: { "failover.p90": { ...cell, letters: "" } } },
      )
    )
  );
  return render(rows, { measure: [{ stat: "failover.p90", unit }] });
}

function findNumbers(text: string, pattern: RegExp): number[] {
  const match = pattern.exec(text);
  assert.ok(match, `${pattern} is not in the chart`);
  return match.slice(1).map(Number);
}

/** Returns the height of the grid line with the given label. */
const findGridLine = (text: string, label: string): number =>
  findNumbers(text, new RegExp(`d="M\\d+ ([\\d.]+)H\\d+" /> <text[^>]*>${label}<`))[0]!;

const ERROR_BAR = /class="error-bar"[^>]*> <path[^>]* d="M[\d.]+ ([\d.]+)V([\d.]+)/;

test("the default figure draws a share and its error bar on an axis of percentages", () => {
  const unavailable = { value: 0.2, ci: [0.1, 0.4], letters: "" } as const;
  const text = render([createRow({ peers: "3" }, { unavailable })]);
  const [tick] = findNumbers(text, /<text x="([\d.]+)"[^>]*>20</);
  const [dot] = findNumbers(text, /<circle cx="([\d.]+)"/);
  const [low, high] = findNumbers(text, /class="error-bar" d="M([\d.]+) [\d.]+H([\d.]+)/);
  assert.equal(dot, tick);
  assert.deepEqual([high], findNumbers(text, /<text x="([\d.]+)"[^>]*>40</));
  assert.equal(Math.round((high! - dot!) / (dot! - low!)), 2);
  assert.match(text, /20 runs per setting\. Error bars show 95% confidence intervals/);
});

test("an error bar spans its interval, and the axis covers the bar", () => {
  for (const [unit, one] of [["ms", 1], ["part", 0.01]] as const) {
    const text = renderLines([[{ value: 30 * one, ci: [20 * one, 80 * one] }]], unit);
    assert.deepEqual(findNumbers(text, ERROR_BAR), ["20", "80"].map((y) => findGridLine(text, y)));
  }
});

test("an error bar that reaches 0 stops at the bottom of a logarithmic axis", () => {
  const text = renderLines([[{ value: 2, ci: [0, 10] }, { value: 900 }]]);
  assert.match(text, />Time \(ms\), log scale</);
  assert.deepEqual(findNumbers(text, ERROR_BAR), ["1", "10"].map((y) => findGridLine(text, y)));
});

test("a chart has titles in words, and states its runs and its missing error bars", () => {
  const text = renderLines([[
    { value: 1, sampledRuns: 7, noInterval: "too few runs" },
    { value: 2 },
  ]]);
  const labels = [
    "90th percentile of failover time",
    "Time (ms)",
    "Nodes",
    "20 runs per setting.",
    "7/20",
    "No error bar: too few runs.",
  ];
  for (const label of labels) assert.ok(text.includes(`>${label}<`), label);
});

test("the lines of a chart differ in their dashes and in the shape of their points", () => {
  const text = renderLines(Array(5).fill([{ value: 1 }, { value: 2 }]));
  const countDistinct = (pattern: RegExp): number =>
    new Set([...text.matchAll(pattern)].map(([, found]) => found)).size;
  assert.equal(countDistinct(/stroke-dasharray="([^"]+)" d="M[\d. ]+L/g), 5);
  assert.equal(countDistinct(/class="part[^>]* d="M[\d. ]+([^"]+)"/g), 5);
});

test("a chart draws no line between values that are not quantities", () => {
  const measured = { "hops.max": { value: 1, letters: "" } };
  const textOf = (values: string[]): string =>
    render(values.map((x) => createRow({ x }, { measured })), {
      measure: [{ stat: "hops.max", unit: "count" }],
    });
  assert.match(textOf(["1", "2"]), /d="M[\d. ]+L/);
  assert.doesNotMatch(textOf(["raft", "ring"]), /d="M[\d. ]+L/);
});

test("a statistic has a name in words", () => {
  assert.deepEqual(
    ["messages.vote.mean", "hops", "hops.p1", "hops.p12", "lag.p99.9"].map(nameStat),
    [
      "Mean vote messages",
      "Maximum hops",
      "1st percentile of hops",
      "12th percentile of hops",
      "99.9th percentile of event loop delay",
    ],
  );
});

test("a chart of negative values has round ticks and a line at zero", () => {
  for (const values of [[-22, 2], [-24, -3], [-0.7, 0.25]]) {
    const { ticks, scale } = fitAxis(values, "count", [0, 100]);
    assert.equal(ticks.find(({ label }) => label === "0")?.at, scale(0));
    assert.ok(values.map(scale).every((at) => at >= 0 && at <= 100));
  }
  assert.deepEqual(fitAxis([-22, 2], "count", [0, 100]).ticks.map(({ label }) => Number(label)), [
    -25,
    -20,
    -15,
    -10,
    -5,
    0,
    5,
  ]);
});

test("a note qualifies the letters of a percentile that has too few runs for an interval", () => {
  const withP90 = (cell: Cell): string =>
    render(
      ["a", "b"].map((letters) => createRow({ peers: letters }, { p90: { ...cell, letters } })),
    );
  const note = /The letters in p90 compare only the samples that occurred/;
  assert.match(withP90({ value: 5, noInterval: "too few runs" }), note);
  assert.doesNotMatch(withP90({ value: 5, ci: [4, 6] }), note);
});

test("statistics that differ only in their group of peers share one chart", () => {
  const measured = {
    "download.time(2..4).mean": { value: 20, letters: "" },
    "download.time(not riders).mean": { value: 80, letters: "" },
  };
  const text = render(["1", "2"].map((x) => createRow({ x }, { measured })), {
    measure: Object.keys(measured).map((stat) => ({ stat, unit: "ms" })),
  });
  assert.equal(text.match(/class="chart"/g)!.length, 1);
  assert.match(text, />Mean download time<.*>peers 2\.\.4<.*>not riders</);
  assert.deepEqual(
    [...text.matchAll(/d="M[\d.]+ ([\d.]+)L/g)].map(([, y]) => Number(y)),
    ["20", "80"].map((y) => findGridLine(text, y)),
  );
});

test("all ticks of a linear axis have the same suffix", () => {
  const labels = fitAxis([9_500], "count", [0, 100]).ticks.map(({ label }) => label);
  assert.deepEqual(labels, ["0", "2k", "4k", "6k", "8k", "10k"]);
});

test("an axis uses the largest unit that its values reach", () => {
  const describe = (value: number, unit: Unit): string => {
    const { title, ticks, scale } = fitAxis([value], unit, [0, 100]);
    return `${title}: ${ticks.find(({ at }) => at === scale(value))?.label}`;
  };
  assert.equal(describe(300, "ms"), "Time (ms): 300");
  assert.equal(describe(30_000, "ms"), "Time (s): 30");
  assert.equal(describe(8 * 2 ** 20, "bytes"), "Size (MiB): 8");
  const slow = { value: 30_000, letters: "" };
  assert.match(render([createRow({ peers: "3" }, { median: slow, p90: slow })]), />s: .*>30</);
});

test("a chart names its settings in words, and distinguishes two of one kind", () => {
  const { schedule } = sampleInput(1);
  const names = {
    "faults.0.at": "Time of the crash",
    "cluster.lines.0.up": "Upload rate (cluster.lines.0.up)",
    "cluster.lines.1.up": "Upload rate (cluster.lines.1.up)",
    "params.batchSize": "Batch size",
  };
  const settings = Object.fromEntries(Object.keys(names).map((key) => [key, "1"]));
  const text = render([createRow(settings, {})], { schedule });
  for (const name of Object.values(names)) assert.ok(text.includes(`>${name}<`), name);
});

test("a metric that is constant in each setting gets no distribution chart", () => {
  const measure = [{
    stat: "hops.max",
    unit: "count",
    metric: { name: "hops", unit: "count" },
  }] as const;
  const textOf = (...sets: number[][]): string =>
    render(
      sets.map((values, i) =>
        createRow({ x: String(i) }, { samples: { hops: { values, unfinished: [] } } })
      ),
      { measure },
    );
  assert.doesNotMatch(textOf([0, 0], [5, 5]), /Distribution/);
  assert.match(textOf([0, 0], [4, 5]), /Distribution of hops/);
});

test("the CSV of a matrix chart has each sample with its seed and setting", () => {
  const rows = [3, 5].map((peers) =>
    createRow(
      { peers: String(peers) },
      { median: { value: 1, letters: "" }, results: [sampleResult("7", 1_000 * peers)] },
    )
  );
  const [chart] = renderTrendPanels(
    { v: 1, scenario: "s", planned: 2, impossible: [], rows },
    new Palette(),
  );
  assert.deepEqual(chart!.csv(), [
    "name,seed,metric,value,unit,finished,peers,peer",
    "s,7,failover,3000,ms,true,3,",
    "s,7,failover,5000,ms,true,5,",
  ]);
});
