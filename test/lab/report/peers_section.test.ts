import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule, type TraceLine } from "../../../src/lab.ts";
import { renderReport } from "../../../src/lab/report/mod.ts";
import { PeerActivities } from "../../../src/lab/report/peer_activity.ts";
import { play } from "../core/faults/support.ts";
import { renderHtml } from "./sample.ts";

// peer-2 leaves before peer-3 arrives, so peer-1 sends everything. peer-3 is too slow to finish.
const { schedule } = await parseScenario(`
scenario: peers
cluster: { peers: 3, voters: 1, limits: { uploads: 2 }, lines: [{ who: 1, up: 2MiB/s }] }
faults:
  - { at: 1.5s, do: bandwidth, who: 1, up: 4MiB/s, down: 1MiB/s, for: 1s }
work:
  - { at: 0s, do: add-file, who: 1, file: film.bin, size: 1MiB }
  - { id: slow, at: 0s, do: limit, who: 3, down: 1KiB/s }
  - { at: 500ms, do: download, who: 2, file: film.bin, leave: true }
  - { at: 2s, do: download, who: 3, file: film.bin }
until: 3s
quiet: 1s
measure: [download.time(slow).mean, download.time(not slow).mean]
`);
const lines: TraceLine[] = [];
const result = await runSchedule(schedule, { seed: 1, mode: "sim", onLine: (l) => lines.push(l) });

const input = { schedule, results: [result], traced: [], commands: [], facts: {} };

function render(shown = result, trace = lines, measure = schedule.measure!): string {
  const traced = [{ why: "the run", result: shown, lines: trace }];
  return renderHtml({ ...input, schedule: { ...schedule, measure }, results: [shown], traced });
}

/** Returns the text of each peer's cell, or undefined if the table has no such column. */
function readColumn(page: string, title: string): string[] | undefined {
  const [section] = /<section id="peers">.*?<\/section>/s.exec(page)!;
  const [head, ...rows] = section.match(/<tr>.*?<\/tr>/gs)!.map((row) =>
    row.split(/<\/t[dh]>/).map((cell) => cell.replace(/<[^>]*>/g, "").trim())
  );
  return head!.includes(title) ? rows.map((row) => row[head!.indexOf(title)]!) : undefined;
}

function findChart(page: string): string {
  return /<section id="peers">.*?<\/figure>/s.exec(page)![0];
}

function listKeys(chart: string): string[] {
  return [...chart.matchAll(/"series-name"[^>]*>([^<]*)/g)].map(([, name]) => name!);
}

function progressOf(peer: string, t: number, bytes: number, id = "d1"): TraceLine {
  const data = { id, name: "a", fileId: "f", sources: [{ holder: "peer-1", bytes }] };
  return { v: 1, seq: t, t, kind: "download.progress", peer, inc: 1, data };
}

test("the table of peers has each peer's arrival, time, bytes, line and limit", () => {
  const page = render();
  const line =
    "up 2.0 MiB/s\nfrom 1.500 s: up 2.0 MiB/s, down 1.0 MiB/s\nfrom 2.500 s: up 2.0 MiB/s";
  assert.deepEqual(readColumn(page, "Arrival"), ["-", "0.500 s", "2.000 s"]);
  assert.match(
    readColumn(page, "Download time")!.join(),
    /^-,0\.5\d\d s,1 unfinished &gt; 2\.\d+ s$/,
  );
  assert.deepEqual(readColumn(page, "Received"), ["0 B", "1.0 MiB", "256 KiB"]);
  assert.deepEqual(readColumn(page, "Line"), [line, "-", "-"]);
  assert.deepEqual(readColumn(page, "Limit"), [
    "2 uploads",
    "2 uploads",
    "down 1.0 KiB/s, 2 uploads",
  ]);
});

test("the table of peers shows the counts of bytes.sent and their waste, not those of the trace", () => {
  const traffic = [
    { peer: "peer-1", sent: 900, wasted: 200, received: 0 },
    { peer: "peer-2", sent: 0, wasted: 0, received: 700 },
  ];
  const page = render({ ...result, stats: { ...result.stats, traffic } });
  assert.deepEqual(readColumn(page, "Sent"), ["900 B", "0 B", "0 B"]);
  assert.deepEqual(readColumn(page, "Wasted"), ["200 B", "0 B", "0 B"]);
  assert.deepEqual(readColumn(page, "Received"), ["0 B", "700 B", "0 B"]);
});

test("the report of an earlier release's run claims neither a limit nor waste", () => {
  const { peers: _peers, traffic: _traffic, ...stats } = result.stats;
  const page = render({ ...result, stats }, lines.filter(({ kind }) => kind !== "lab.limit"));
  assert.equal(readColumn(page, "Limit")![2], "not recorded");
  assert.match(readColumn(page, "Download time")![1]!, /^0\.5\d\d s$/);
  assert.equal(readColumn(page, "Sent")![0], "1.3 MiB");
  assert.equal(readColumn(page, "Wasted"), undefined);
});

test("the rows and curves of the peers show the groups of `measure`", () => {
  const page = render();
  assert.deepEqual(readColumn(page, "Group"), ["not slow", "not slow", "slow"]);
  assert.deepEqual(listKeys(findChart(page)), ["not slow", "slow"]);
});

test("a report compares the distributions of the groups in one chart, unless they are constant", () => {
  const samples = { "download.time": { unit: "ms", values: [700], unfinished: [3_000] } } as const;
  const other = { ...result, seed: "2", stats: { ...result.stats, samples } };
  assert.match(
    renderHtml({ ...input, results: [result, other] }),
    /Distribution of download time.*>slow \(n=2\)<.*>not slow \(n=2\)</s,
  );
  assert.doesNotMatch(renderHtml({ ...input, results: [result, result] }), /Distribution/);
});

test("downloads lead a report, and the election is folded unless the tracker was disturbed", () => {
  const passed = { ...result, verdict: "pass" } as const;
  assert.match(
    render(passed),
    /Mean download time \(slow\).*id="peers".*<player>.*id="checks"\s*>/s,
  );
  const isOpen = (spurious: number): boolean =>
    renderReport({ ...input, results: [{ ...passed, stats: { ...result.stats, spurious } }] })
      .player.isOpen;
  assert.deepEqual([isOpen(0), isOpen(1)], [false, true]);
});

test("unfinished and failed downloads stand beside the verdict of a passing run", () => {
  assert.match(
    renderHtml({ ...input, verdict: "pass" }),
    />PASS<\/strong>\s*<strong[^>]*>1 of 2 downloads unfinished</,
  );
  const stats = { ...result.stats, downloads: { done: 1, failed: 2, running: 1, bytes: 0 } };
  assert.match(
    renderHtml({ ...input, results: [{ ...result, stats }] }),
    />2 of 4 downloads failed<\/strong>\s*<strong[^>]*>1 of 4 downloads unfinished</,
  );
});

test("the chart of 100 peers has a line for each downloader, and a key for each limit", () => {
  const more = Array.from({ length: 97 }, (_, i) => progressOf(`peer-${i + 4}`, 1_000, 1));
  const chart = findChart(render(result, [...lines, ...more], []));
  assert.equal(chart.match(/<title>peer-\d+</g)!.length, 99);
  assert.deepEqual(listKeys(chart), ["other peers", "limit &quot;slow&quot;"]);
});

test("a peer's curve includes the small files of a folder, and counts a large file once", () => {
  const activities = new PeerActivities();
  const large = progressOf("peer-2", 1, 500);
  activities.add(large);
  activities.add({ ...large, t: 2, data: { id: "d2", name: "folder", fileId: "", done: 800 } });
  assert.deepEqual(activities.peers.get("peer-2")!.progress, [[1, 0], [1, 500], [2, 800]]);
});

test("a long transfer that two requests share counts once, and keeps evenly spread points", () => {
  const activities = new PeerActivities();
  for (let t = 0; t <= 5_000; t++) {
    for (const id of ["d1", "d2"]) activities.add(progressOf("peer-2", t, t, id));
  }
  const { progress } = activities.peers.get("peer-2")!;
  assert.equal(activities.peers.get("peer-1")!.sent, 5_000);
  assert.deepEqual([progress[0], progress.at(-1)], [[0, 0], [5_000, 5_000]]);
  assert.ok(progress.length <= 400);
  assert.ok(progress.slice(1).every(([t], i) => t - progress[i]![0] < 100));
});

test("the table of peers shows each peer's busy share and wait, or says why it cannot", () => {
  const wait = { "peer-1": 1_500, "peer-2": 2, "peer-3": 0 };
  const busy = { "peer-1": 0.95, "peer-2": 0.125, "peer-3": 0 };
  const renderLoad = (load: object, mode: "sim" | "live") =>
    render({ ...result, mode, stats: { ...result.stats, load: { wait, targets: {}, ...load } } });
  const page = renderLoad({ busy }, "sim");
  assert.deepEqual(readColumn(page, "Busy"), ["95.0 %", "12.5 %", "0.0 %"]);
  assert.deepEqual(readColumn(page, "Longest wait"), ["1500.0 ms", "2.0 ms", "0.0 ms"]);
  const onDeno = renderLoad({}, "live");
  assert.deepEqual(readColumn(onDeno, "Busy"), Array(3).fill("not measured"));
  assert.match(onDeno, /cannot measure how busy a thread is/);
  assert.equal(readColumn(render(), "Busy"), undefined);
  assert.match(render(), /In simulation, a peer is busy only under/);
});

test("a run without downloads has a table of peers if a peer was slow", async () => {
  const { schedule, result, lines } = await play(
    ["at: 0s, do: slow, who: 2, by: 10ms"],
    "cluster: { peers: 2, tracker: 1 }\nwork: [{ at: 1s, do: search, who: 2 }]",
  );
  const traced = [{ why: "the run", result, lines }];
  const page = renderHtml({ ...input, schedule, results: [result], traced });
  assert.match(readColumn(page, "Busy")!.join(), /^0\.0 %,[1-9]\d\.\d %$/);
  assert.deepEqual(readColumn(page, "Failed searches"), ["-", "0 of 1"]);
  for (const title of ["Progress", "Sent"]) assert.equal(readColumn(page, title), undefined);
});
