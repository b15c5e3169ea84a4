import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule, type TraceLine } from "../../../src/lab.ts";
import { renderReport } from "../../../src/lab/report/mod.ts";
import { PeerActivities } from "../../../src/lab/report/peer_activity.ts";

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

function render(shown = result, trace = lines): string {
  const traced = [{ why: "the run", result: shown, lines: trace }];
  const report = renderReport({ schedule, results: [shown], traced, commands: [], facts: {} });
  return report.verdict.text + report.figures.text;
}

/** Returns the cells from `arrival` onward. */
function findRow(page: string, peer: string): string[] {
  const [row] = new RegExp(`<tr><td>${peer}</td>.*?</tr>`, "s").exec(page)!;
  return [...row.matchAll(/<td>(.*?)<\/td>/gs)].map(([, cell]) => cell!).slice(2);
}

function progressOf(peer: string, t: number, bytes: number, id = "d1"): TraceLine {
  const data = { id, name: "a", fileId: "f", sources: [{ holder: "peer-1", bytes }] };
  return { v: 1, seq: t, t, kind: "download.progress", peer, inc: 1, data };
}

test("the table of peers has each peer's arrival, time, bytes, line and limit", () => {
  const page = render();
  const line =
    "up 2.0 MiB/s\nfrom 1.500 s: up 2.0 MiB/s, down 1.0 MiB/s\nfrom 2.500 s: up 2.0 MiB/s";
  assert.deepEqual(findRow(page, "peer-1"), ["-", "-", "1.3 MiB", "0 B", line, "2 uploads"]);
  assert.match(
    findRow(page, "peer-2").join("|"),
    /^0\.500 s\|0\.5\d\d s\|0 B\|1\.0 MiB\|-\|2 uploads$/,
  );
  const [arrival, time, ...rest] = findRow(page, "peer-3");
  assert.match(`${arrival}|${time}`, /^2\.000 s\|&gt; 2\.\d+ s$/);
  assert.deepEqual(rest, ["0 B", "256 KiB", "-", "down 1.0 KiB/s, 2 uploads"]);
});

test("the report of an earlier release's run does not claim that a peer had no limit", () => {
  const { peers: _, ...stats } = result.stats;
  const page = render({ ...result, stats }, lines.filter(({ kind }) => kind !== "lab.limit"));
  assert.equal(findRow(page, "peer-3").at(-1), "not recorded");
  assert.match(findRow(page, "peer-2")[1]!, /^0\.5\d\d s$/);
});

test("a report compares the groups of `measure` in one chart", () => {
  assert.match(render(), /Distribution of download time.*>slow \(n=1\)<.*>not slow \(n=1\)</s);
});

test("the chart of 100 peers has a line for each downloader, and a key for each group", () => {
  const more = Array.from({ length: 97 }, (_, i) => progressOf(`peer-${i + 4}`, 1_000, 1));
  const [chart] = /<section id="peers">.*?<\/figure>/s.exec(render(result, [...lines, ...more]))!;
  assert.equal(chart.match(/<title>peer-\d+</g)!.length, 99);
  const keys = chart.match(/[^>]+(?=<\/span>)/g)!.map((key) => key.trim());
  assert.deepEqual(keys, ["other peers", "limit &quot;slow&quot;"]);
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
