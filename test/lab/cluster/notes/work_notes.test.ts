import assert from "node:assert/strict";
import { test } from "node:test";
import { type RunResult, summarise } from "../../../../src/lab.ts";
import { costly } from "../../../support/costly.ts";
import { renderHtml, sampleInput } from "../../report/sample.ts";
import { play } from "../../core/faults/support.ts";
import { readSamples } from "../../../../src/lab/summary/read_samples.ts";

const CALM = "tracker: 1, timers: { heartbeat: 500ms, timeout: 2s..3s }";
const listNotes = ({ notes = [] }: RunResult) => notes.map(({ message }) => message);

test("the searches of a peer that is down count neither as failures nor as samples", async () => {
  const { result } = await play(
    ["at: 100ms, do: crash, who: 3, stay: true"],
    `cluster: { peers: 3, ${CALM} }\nwork: [{ at: 500ms, do: search, who: all }]`,
  );
  assert.deepEqual(readSamples(result, "searches:failed").values, [0]);
  const { values, unfinished } = readSamples(result, "search.time");
  assert.deepEqual([values.length, unfinished, listNotes(result)], [2, [], []]);
});

test("a search on a peer that its supervisor restarts waits, and has no note", async () => {
  const { result } = await play(
    ["at: 100ms, do: crash, who: 3"],
    `cluster: { peers: 3, ${CALM} }\nwork: [{ at: 200ms, do: search, who: 3 }]`,
  );
  assert.ok(result.stats.samples!["search.time"].values[0] > 400);
  assert.deepEqual(listNotes(result), []);
});

test("recent open searches leave searches:failed exact, and a stuck search does not", async () => {
  const { result } = await play(
    ["at: 0s, do: link, delay: 20ms", "at: 100ms, do: pause, who: 3"],
    `cluster: { peers: 3, ${CALM} }\n` +
      "work: [{ at: 1.99s, do: search, who: 2 }, { at: 500ms, do: search, who: 3 }]\n" +
      'expect: { stats: { searches:failed(2): "== 0", searches:failed: "== 0" } }',
  );
  assert.deepEqual(result.checks.slice(0, 2).map(({ verdict, message }) => [verdict, message]), [
    ["pass", "searches:failed(2) is 0 (1 sample)"],
    ["inconclusive", "searches:failed is >= 0 (1 of 1 unfinished)"],
  ]);
});

const DOWNLOAD = "work: [{ at: 1s, do: download, who: 2, file: peer-1-1.bin }]\nquiet: 2s";
const FILES = "files: { per-peer: 1, size: 1MiB }";

costly.test("a download that the end of the run cuts off is unfinished, and has a note", async () => {
  const { result } = await play(
    [],
    `cluster: { peers: 2, ${CALM}, ${FILES}, lines: [{ up: 200KiB/s }] }\n${DOWNLOAD}`,
  );
  assert.deepEqual(result.stats.downloads, { done: 0, failed: 0, running: 1, bytes: 0 });
  for (const name of ["downloads.failed", "downloads.failed(1..2)"]) {
    assert.deepEqual(readSamples(result, name), { values: [], unfinished: [0] });
  }
  assert.equal(summarise([result, result]).downloads?.running, 2);
  assert.match(listNotes(result).join(), /^the run ended with 1 download unfinished.*"until"/);
  const report = renderHtml({ ...sampleInput(1), results: [result] });
  assert.match(report, />1 of 1 download unfinished</);
  assert.doesNotMatch(report, /download failed/);
});

test("a download of a file that no peer has is failed, and has no note", async () => {
  const { result } = await play([], `cluster: { peers: 2, ${CALM} }\n${DOWNLOAD}`);
  assert.deepEqual(result.stats.downloads, { done: 0, failed: 1, bytes: 0 });
  assert.deepEqual(listNotes(result), []);
});

test("a peer that requests the file that it is adding does not count as a downloader", async () => {
  const { result } = await play(
    [],
    `cluster: { peers: 2, ${CALM}, latency: 10ms }\nwork:\n` +
      "  - { at: 100ms, do: add-file, who: 1, file: new.bin, size: 1KiB }\n" +
      "  - { at: 100ms, do: download, who: all, file: new.bin }",
  );
  assert.deepEqual(readSamples(result, "download.time").peers, ["peer-2"]);
});

test("files.scanned follows add-file and remove-file, but not a refresh without a change", async () => {
  const { lines } = await play(
    [],
    "cluster: { peers: 1 }\nwork:\n" +
      "  - { at: 100ms, do: add-file, file: new.bin, size: 1KiB }\n" +
      "  - { at: 1s, do: refresh }\n" +
      "  - { at: 1.5s, do: remove-file, file: new.bin }",
  );
  const scans = lines.filter(({ kind, t }) => kind === "files.scanned" && t > 50);
  assert.deepEqual(scans.map(({ data }) => data), [
    { files: 1, added: 1, removed: 0, refused: 0 },
    { files: 0, added: 0, removed: 1, refused: 0 },
  ]);
});

test("a threshold on the load removes the note about a short slowdown", async () => {
  const { result } = await play(
    ["at: 0s, do: slow, who: 1, by: 1ms"],
    `cluster: { peers: 2, ${CALM} }\nexpect: { stats: { peer:busy: "< 80%" } }`,
  );
  assert.deepEqual(listNotes(result), []);
});
