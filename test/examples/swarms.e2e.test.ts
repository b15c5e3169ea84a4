// The tables that the swarm experiments print agree with their events and their stated bounds.

import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import type { TraceLine } from "../../src/lab.ts";
import { run } from "../cli/fake_io.ts";
import { root } from "../root.ts";
import { tempDir } from "../support/temp_dir.ts";

const mean = (values: number[]): number => values.reduce((a, b) => a + b) / values.length;

/** Runs a matrix of one setting with one seed. Returns the figures and the events of each value. */
async function runMatrix(name: string, key: string, values: string[], ...options: string[]) {
  await using dir = await tempDir();
  const file = join(root(), "examples", "swarms", name);
  const matrix = ["--matrix", `${key}=${values.join()}`, ...options];
  const { code, stdout, stderr } = await run(["run", file, ...matrix], { cwd: dir.path });
  assert.equal(code, 0, stdout + stderr);
  const runs = join(dir.path, ".troupe", "runs");
  const traces = new Map<string, TraceLine[]>();
  for (const folder of (await readdir(runs)).filter((one) => one !== "latest")) {
    const read = (...path: string[]) => readFile(join(runs, folder, ...path), "utf8");
    const lines = (await read("runs", "1", "events.ndjson")).trim().split("\n");
    const value = JSON.parse(await read("schedule.json")).name.split("=").at(-1);
    traces.set(value, lines.map((line) => JSON.parse(line)));
  }
  return values.map((value) => {
    const row = stdout.split("\n").find((line) => line.startsWith(`${value} `)) ?? "";
    assert.doesNotMatch(row, />/, "Every download must finish before the end of the run");
    const printed = [...row.matchAll(/(\d+) ms/g)].map(([, ms]) => Number(ms));
    return { value, printed, events: traces.get(value)! };
  });
}

/** Returns the time from each peer's arrival, or else from `startMs`, until it has the file. */
function downloadTimes(events: TraceLine[], startMs?: number): number[] {
  return events.filter(({ kind }) => kind === "download.done").map(({ t, peer }) => {
    const arrival = events.find(({ kind, data }) => kind === "lab.arrival" && data.peer === peer);
    return t - (startMs ?? arrival!.t);
  });
}

/** A figure also includes the latency of the peer's reply to the lab, and is rounded. */
function assertFigure(printed: number, computed: number, [min, max] = [5, 15]): void {
  const message = `printed ${printed} ms, but the events show ${computed} ms`;
  assert.ok(computed + min - 1 <= printed && printed <= computed + max + 1, message);
}

test("the free riders' experiment prints the mean and the longest download", async () => {
  const rows = await runMatrix("free_riders.yaml", "work.1.count", ["0", "9"]);
  for (const { value, printed, events } of rows) {
    const times = downloadTimes(events, 1_000);
    assert.equal(times.length, 9);
    assertFigure(printed[0], mean(times));
    assertFigure(printed[1], Math.max(...times));
    assert.ok(Math.min(...times) >= 4_000, String(times));
    assert.ok(Math.max(...times) >= (value === "9" ? 33_000 : 4_000), String(times));
  }
});

test("the arrivals' experiment prints the mean time from an arrival to the file", async () => {
  const interval = ["--set", "work.1.arrivals.interval=4s"];
  const rows = await runMatrix("arrivals.yaml", "work.1.leave", ["false", "true"], ...interval);
  for (const { value, printed, events } of rows) {
    const times = downloadTimes(events);
    assert.equal(times.length, 9);
    assertFigure(printed[0], mean(times));
    assert.equal(
      events.filter(({ kind }) => kind === "peer.down").length,
      value === "true" ? 9 : 0,
    );
  }
  assert.ok(rows[0].printed[0] < rows[1].printed[0], "Peers that stay must help");
});

test("the latency experiment prints the time of its download", async () => {
  // The package ships this file, so users' commands depend on the path of its rate.
  const rate = ["--set", "faults.0.up=2MiB/s"];
  const rows = await runMatrix("latency.yaml", "cluster.latency", ["1ms", "100ms"], ...rate);
  for (const { value, printed, events } of rows) {
    const [time, ...others] = downloadTimes(events, 5_000);
    assert.deepEqual(others, []);
    assertFigure(printed[0], time, [parseInt(value), parseInt(value)]);
    assert.ok(time >= 8_000, `${time} ms for 16 MiB at 2 MiB/s`);
  }
});
