import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule, type TraceLine } from "../../../src/lab.ts";
import type { MatrixRow } from "../../../src/lab/run_folder/matrix.ts";
import { renderHtml } from "./sample.ts";

const { schedule } = await parseScenario(`
scenario: groups
cluster: { peers: 3, profile: wan }
work:
  - { at: 0s, do: add-file, who: 1, file: film.bin, size: 1KiB }
  - { id: slow, at: 0s, do: limit, who: 3, down: 1MiB/s }
  - { at: 500ms, do: download, who: 2..3, file: film.bin }
until: 1s
measure: [download.time(slow).mean, download.time(not slow).mean]
`);
const lines: TraceLine[] = [];
const result = await runSchedule(schedule, { seed: 1, mode: "sim", onLine: (l) => lines.push(l) });
const measure = schedule.measure!.map((stat) =>
  ({ stat, unit: "ms", metric: { name: stat.replace(".mean", ""), unit: "ms" } }) as const
);

function createRow(settings: MatrixRow["settings"]): MatrixRow {
  const cell = { value: 2, letters: "" };
  const set = { values: [1, 3], unfinished: [] };
  return {
    ...{ median: cell, p90: cell, needless: cell, unavailable: cell },
    ...{ settings, run: "a-run", runs: 2, failovers: 0, verdict: "pass" },
    measured: Object.fromEntries(measure.map(({ stat }) => [stat, cell])),
    samples: Object.fromEntries(measure.map(({ metric }) => [metric.name, set])),
  };
}

/** Returns the entries of all legends in the report of a matrix. */
function listLegendEntries(
  settings: readonly MatrixRow["settings"][],
): { name: string; color: string; dashes: string }[] {
  const rows = settings.map(createRow);
  const page = renderHtml({
    schedule,
    results: [result],
    traced: [{ why: "the run", result, lines }],
    commands: [],
    facts: {},
    matrix: { v: 1, scenario: "groups", planned: rows.length, impossible: [], measure, rows },
  });
  return [...page.matchAll(/"series-name"[^>]*>([^<]*?)( \(n=\d+\))?</g)].map((match) => {
    const key = page.slice(page.lastIndexOf('class="line ', match.index), match.index);
    const [, color, dashes] = /stroke="(.*?)".*?dasharray="(.*?)"/s.exec(key)!;
    return { name: match[1]!, color: color!, dashes: dashes! };
  }).filter(({ color }) => color !== "currentColor");
}

function assertOneToOne(entries: readonly { name: string; color: string }[]): void {
  for (const [color, same] of Map.groupBy(entries, ({ color }) => color)) {
    assert.deepEqual([...new Set(same.map(({ name }) => name))], [same[0]!.name], color);
  }
  for (const [name, same] of Map.groupBy(entries, ({ name }) => name)) {
    assert.equal(new Set(same.map(({ color }) => color)).size, 1, name);
  }
}

test("a group, a setting's value and a message kind each have their own color in a report", () => {
  const entries = listLegendEntries([{ "cluster.latency": "1ms" }, { "cluster.latency": "50ms" }]);
  const count = (wanted: string): number => entries.filter(({ name }) => name === wanted).length;
  assert.deepEqual(["slow", "not slow", "50ms", "heartbeat"].map(count), [2, 2, 2, 1]);
  assertOneToOne(entries);
});

test("with two settings, a group keeps its color, and dashes show the second setting", () => {
  const entries = listLegendEntries(
    ["3", "5"].flatMap((peers) =>
      ["1ms", "50ms"].map((latency) => ({ "cluster.peers": peers, "cluster.latency": latency }))
    ),
  );
  assertOneToOne(entries.map(({ name, color }) => ({ name: name.replace(/^.*ms, /, ""), color })));
  const [fast, slow] = ["1ms, slow", "50ms, slow"].map((wanted) =>
    entries.find(({ name }) => name === wanted)!.dashes
  );
  assert.notEqual(fast, slow);
});
