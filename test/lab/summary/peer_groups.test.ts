import assert from "node:assert/strict";
import { test } from "node:test";
import { makeStyle } from "../../../src/cli/io.ts";
import { summaryLines } from "../../../src/cli/lab/summary_lines.ts";
import type { VerdictFile } from "../../../src/lab/run_folder/mod.ts";
import {
  parseScenario,
  runSchedule,
  summarise,
  type TraceLine,
  writeYaml,
} from "../../../src/lab.ts";
import { sampleCsvLines } from "../../../src/lab/summary/csv.ts";
import { findMetric } from "../../../src/lab/core/statistics/metrics.ts";
import { readSamples } from "../../../src/lab/summary/read_samples.ts";

const MIB = 2 ** 20;

// peer-2 finishes only after `until`. One of the other three downloaders is slow.
const SCENARIO = `
scenario: groups
cluster: { peers: 5, voters: 1 }
faults: [{ id: stuck, at: 0s, do: bandwidth, who: 2, down: 64KiB/s }]
work:
  - { at: 0s, do: add-file, who: 1, file: film.bin, size: 1MiB }
  - { id: slow, at: 0s, do: limit, who: 3..5, count: 1, down: 1MiB/s, up: unlimited }
  - { at: 500ms, do: download, who: 2..5, file: film.bin }
until: 2s
`;

const lines: TraceLine[] = [];
const { schedule } = await parseScenario(SCENARIO);
const result = await runSchedule(schedule, { seed: 1, mode: "sim", onLine: (l) => lines.push(l) });
const limit = lines.find(({ kind }) => kind === "lab.limit")!.data!;
const samplesOf = (name: string) => readSamples(result, name);

test("a group has the download times of the peers that its action selected", () => {
  assert.deepEqual(limit["limits"], { upBytesPerSecond: "unlimited", downBytesPerSecond: MIB });
  const slow = samplesOf("download.time(slow)");
  assert.deepEqual(slow.peers, [limit["peer"]]);
  assert.ok(slow.values[0]! >= 500);
  const others = samplesOf("download.time(not slow+2)");
  assert.deepEqual(others.values.map((ms) => ms < 400), [true, true]);
  assert.deepEqual(others.unfinished, []);
});

test("a late download makes only the statistics of its own group lower bounds", () => {
  const stats = ["download.time(stuck).mean", "downloads(2..3)", "downloads(3..5)", "bytes(3+5)"];
  assert.deepEqual(
    summarise([result], undefined, stats).measured!.map((one) => [one.value, one.lowerBound]),
    [[1_500, true], [1, true], [3, undefined], [2 * MIB, undefined]],
  );
});

test("the summary marks a lower bound with > for a time, and with >= for a count", () => {
  const summary = summarise([result], undefined, ["download.time(stuck).mean", "downloads(2..3)"]);
  const verdict: VerdictFile = {
    v: 1,
    name: schedule.name,
    verdict: result.verdict,
    mode: "sim",
    time: "2026-01-01T00:00:00Z",
    seeds: [result.seed],
    thresholds: [],
    replay: "troupe replay run",
  };
  const input = { schedule, verdict, summary, folder: "run", called: "troupe" };
  const text = summaryLines(input, makeStyle(false)).join("\n");
  assert.match(text, /\(stuck\)\.mean +> 1500 ms /);
  assert.match(text, /downloads\(2\.\.3\)\.max +>= 1 /);
});

test("a group has no samples if the run lacks its ID, or did not record its peers", () => {
  const { peers: _, ...stats } = result.stats;
  assert.deepEqual(readSamples({ stats }, "bytes(2..5)").values, []);
  assert.deepEqual(samplesOf("download.time(not slwo)").values, []);
});

test("an exported sample names its peer after the columns of the settings", () => {
  const [head, ...rows] = sampleCsvLines([result], [findMetric("download.time")], { size: "1" });
  assert.equal(head, "name,seed,metric,value,unit,finished,size,peer");
  assert.equal(rows.pop(), "groups,1,download.time,1500,ms,false,1,peer-2");
  assert.equal(rows.length, 3);
  for (const cells of rows.map((row) => row.split(","))) {
    const done = lines.find(({ kind, peer }) => kind === "download.done" && peer === cells[7])!;
    assert.ok(Math.abs(done.t - 500 - Number(cells[3])) < 5);
  }
});

test("a scenario file with an invalid group is rejected with the valid forms", async () => {
  const messages = {
    "download.time(slwo).mean": /unknown peers "slwo".*w1, slow, w3, stuck/,
    "download.time(5..2)": /unknown peers "5\.\.2"/,
    "download.time(2, 3).mean": /such as download\.time\(2\.\.4\+7\)\.mean/,
    "download.time.mean(slow)": /such as download\.time\(2\.\.4\+7\)\.mean/,
    "failover(2).mean": /can be restricted to some peers: download\.time/,
  };
  for (const [stat, message] of Object.entries(messages)) {
    await assert.rejects(parseScenario(`${SCENARIO}measure: [${stat}]`), message);
  }
});

test("a schedule that has lost the action of a group is still written as a valid file", async () => {
  const { schedule } = await parseScenario(
    `${SCENARIO}measure: [bytes(slow), bytes(stuck)]\nexpect: { stats: { bytes(slow): "> 1" } }`,
  );
  assert.deepEqual((await parseScenario(await writeYaml(schedule))).schedule, schedule);
  const shrunk = await parseScenario(await writeYaml({ ...schedule, work: [] }));
  assert.deepEqual(shrunk.schedule.measure, ["bytes(stuck)"]);
});

test("a group whose peers do not exist has no samples, and cannot have a threshold", async () => {
  const text = `scenario: absent peers
cluster: { peers: 2, files: { per-peer: 1, size: 1KiB } }
work: [{ at: 0s, do: download, who: 1 }]
until: 200ms
measure: [downloads(7), downloads(2..9)]`;
  const { schedule, warnings } = await parseScenario(text);
  assert.deepEqual(warnings.map(({ message }) => message), [
    '"7" in "downloads(7)" matches no peer. Use peers within 1..2.',
  ]);
  const result = await runSchedule(schedule, { seed: 1, mode: "sim" });
  const samples = schedule.measure!.map((name) => readSamples(result, name).values);
  assert.deepEqual(samples, [[], [0]]);
  await assert.rejects(
    parseScenario(`${text}\nexpect: { stats: { downloads.failed(2+6): "== 0" } }`),
    /"6" in "downloads.failed\(2\+6\)" matches no peer/,
  );
});
