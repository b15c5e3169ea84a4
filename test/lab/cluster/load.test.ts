import assert from "node:assert/strict";
import { test } from "node:test";
import { type RunResult, runSchedule, scenario } from "../../../src/lab.ts";
import { findOverloadNotes } from "../../../src/lab/cluster/notes/overload_notes.ts";
import { play } from "../core/faults/support.ts";
import { readSamples } from "../../../src/lab/summary/read_samples.ts";
import { costly } from "../../support/costly.ts";

const TRIO = "cluster: { peers: 3, tracker: 1 }";
const PATIENT = "cluster: { peers: 2, tracker: 1, timers: { heartbeat: 5s, timeout: 60s..70s } }";
const SEARCHES = "work: [{ at: every 100ms, from: 100ms, until: 1s, do: search, who: 2 }]";

const samplesOf = (name: string, result: RunResult) => readSamples(result, name);
const listNotes = ({ notes = [] }: RunResult) => notes.map(({ message }) => message).join("\n");

test("the wait excludes latency, link delays and pauses", async () => {
  const { result } = await play([
    "at: 100ms, do: pause, who: 2, for: 300ms",
    "at: 500ms, do: link, to: 3, delay: 200ms, for: 300ms",
    "at: 1s, do: link, to: 2, hold: true, for: 300ms",
  ], "cluster: { peers: 3, tracker: 1, latency: 5ms }");
  assert.deepEqual(samplesOf("peer:wait", result).values, [0, 0, 0]);
  assert.deepEqual(samplesOf("peer:busy", result).values, [0, 0, 0]);
});

test("a peer's load outlasts its crash, and its busy time ends there", async () => {
  const { result } = await play([
    "id: s, at: 0s, do: slow, who: 3, by: 200ms, for: 1s",
    "at: 1s, do: crash, who: 3, stay: true",
  ], TRIO);
  const busyMs = samplesOf("peer:busy(s)", result).values[0] * (result.healedAt ?? result.ms);
  assert.ok(busyMs > 900 && busyMs <= 1_001, `${busyMs}`);
  assert.ok(samplesOf("peer:wait(3)", result).values[0] > 300);
  assert.deepEqual(samplesOf("peer:busy(not s)", result).values, [0, 0]);
});

test("the load is the same with and without a trace", async () => {
  const { schedule, result } = await play(["at: 0s, do: slow, who: 1, by: 10ms"], TRIO);
  const untraced = await runSchedule(schedule, { seed: 1, mode: "sim" });
  assert.ok(result.stats.load!.wait["peer-1"] > 0);
  assert.deepEqual(untraced.stats.load, result.stats.load);
});

test("thresholds apply to the busy share, the wait and failed searches", async () => {
  const { result, warnings } = await play(
    ["at: 0s, do: slow, who: 1, by: 150ms, for: 1.5s"],
    `${PATIENT}\n${SEARCHES}\nexpect: { stats: { peer:busy: "< 30%", peer:busy(2): "< 30%", ` +
      'peer:wait.max: "< 200ms", searches:failed: "== 0" } }',
  );
  assert.deepEqual(warnings, []);
  const verdicts = result.checks.filter(({ check }) => check.includes(":"))
    .map(({ verdict }) => verdict);
  assert.deepEqual(verdicts, ["fail", "pass", "fail", "pass"]);
});

test("a threshold selects the targets of a fault in a run without a workload", async () => {
  const { result } = await play(
    ["id: s, at: 0s, do: slow, who: 3, by: 400ms, for: 1s"],
    `${TRIO}\nexpect: { stats: { peer:wait(s).max: "< 100ms", peer:wait(not s).max: "< 100ms" } }`,
  );
  const checks = result.checks.filter(({ check }) => check.includes(":"));
  assert.deepEqual(checks.map(({ verdict }) => verdict), ["fail", "pass"]);
});

test("a program keeps its own metrics with similar names, and cannot record the new ones", async () => {
  const { result } = await scenario("names", async (c) => {
    await c.start({ peers: 1 });
    for (const name of ["busy", "peer.busy", "peer.wait", "searches.failed"]) c.record(name, 7);
    assert.throws(() => c.record("peer:busy", 7), /name of a sample/);
  }).run({ seed: 1, mode: "sim" });
  assert.equal(result.verdict, "pass");
  assert.deepEqual(result.stats.samples!["peer.busy"].values, [7]);
  assert.deepEqual(samplesOf("peer:busy", result).values, [0]);
});

test("a run of an earlier release has no samples of the load or of failed searches", async () => {
  const { result } = await play([], "cluster: { peers: 1 }");
  const { load: _load, searches: _searches, ...stats } = result.stats;
  for (const name of ["peer:busy", "peer:wait(1)", "searches:failed"]) {
    assert.equal(samplesOf(name, result).values.length, 1);
    assert.deepEqual(samplesOf(name, { ...result, stats }).values, []);
  }
});

test("a note names a saturated tracker", async () => {
  const { result } = await play(["at: 0s, do: slow, who: 1, by: 400ms"], `${PATIENT}\n${SEARCHES}`);
  assert.match(listNotes(result), /^peer-1 \(tracker\) was saturated: it was busy for (9\d|100)%/m);
  assert.match(listNotes(result), /^\d of 9 searches failed or did not finish/m);
  assert.deepEqual(samplesOf("searches:failed", result), { values: [], unfinished: [0] });
});

test("a slow peer is late with every event, also if it is idle", async () => {
  const search = "work: [{ at: 1s, do: search, who: 2 }]";
  const timeWith = async (...faults: string[]) =>
    samplesOf("search.time", (await play(faults, `${PATIENT}\n${search}`)).result).values[0];
  assert.ok(await timeWith() < 5);
  assert.ok(await timeWith("at: 0s, do: slow, who: 1, by: 20ms") >= 20);
});

test("failed searches are counted by peer, and have a note", async () => {
  const { result } = await play(
    ["at: 550ms, do: crash, who: 2", "at: 250ms, do: pause, who: 1, for: 400ms"],
    `${PATIENT}\n${SEARCHES}`,
  );
  assert.deepEqual(samplesOf("searches:failed(2)", result).values, [3]);
  assert.deepEqual(samplesOf("searches:failed(1)", result).values, [0]);
  assert.match(listNotes(result), /^3 of \d+ searches failed\./m);
});

test("a search that begins just before the end of the run has no note", async () => {
  const { result } = await play(
    ["at: 0s, do: link, delay: 20ms"],
    `${PATIENT}\nwork: [{ at: 1.99s, do: search, who: 2 }]`,
  );
  assert.equal(result.stats.searches![0].unfinished, 1);
  assert.equal(listNotes(result), "");
});

costly.test("a note reports a cluster without a tracker, unless a fault removed its quorum", async () => {
  const distant = await play([], "cluster: { peers: 3, latency: 200ms }");
  assert.match(listNotes(distant.result), /^the cluster had no tracker for \d+% of the run/);
  const { result } = await play(["at: 0s, do: pause, who: 1..2"], TRIO);
  assert.ok(result.stats.unavailable > 1_500);
  assert.equal(listNotes(result), "");
});

test("a starved process has a note, and its waits are not blamed on a peer", async () => {
  const { result } = await play([], "cluster: { peers: 1 }");
  const load = { wait: { "peer-1": 1_500 }, targets: {} };
  const listKinds = (stalledMs: number) =>
    [...findOverloadNotes({ ...result, stats: { ...result.stats, load } }, [], stalledMs)]
      .map(({ kind }) => kind);
  assert.deepEqual(listKinds(0.1 * result.ms), ["saturated"]);
  assert.deepEqual(listKinds(0.8 * result.ms), ["starved"]);
});

test("a note reports that epochs includes the handover to the chosen tracker", async () => {
  const noted: number[] = [];
  for (const tracker of [1, 2]) {
    const cluster = `cluster: { peers: 2, tracker: ${tracker} }`;
    const { result } = await play([], `${cluster}\nmeasure: [epochs.mean]`);
    assert.equal(/"epochs" includes/.test(listNotes(result)), result.stats.epochs > 1);
    if (result.stats.epochs === 1) continue;
    noted.push(tracker);
    assert.equal(listNotes((await play([], cluster)).result), "");
  }
  assert.equal(noted.length, 1);
});
