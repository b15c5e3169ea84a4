import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule, type TraceLine, writeYaml } from "../../../src/lab.ts";

const parse = async (limits: string) =>
  (await parseScenario(`
scenario: bandwidth
cluster: { peers: 2, files: { per-peer: 1, size: 1MiB }, limits: ${limits} }
work: [{ at: 500ms, do: download, who: 2, file: peer-1-1.bin }]
until: 600ms
`)).schedule;

test("cluster.limits is read in bytes per second and written back", async () => {
  const schedule = await parse("{ up: 1MiB/s, down: 500 kB / s, uploads: 4, downloads: 2 }");
  assert.deepEqual(schedule.cluster.limits, {
    upBytesPerSecond: 2 ** 20,
    downBytesPerSecond: 500_000,
    uploads: 4,
    downloads: 2,
  });
  assert.deepEqual((await parseScenario(await writeYaml(schedule))).schedule, schedule);
});

test("cluster.limits rejects a rate of zero, in bits or per minute", async () => {
  for (const rate of ["0", "0B/s", "8Mb/s", "8Mbit/s", "1MiB/min"]) {
    await assert.rejects(parse(`{ up: ${rate} }`), /cluster\.limits\.up.*bytes per second/);
  }
});

test("a limited download takes its size less the burst and one chunk, at the rate", async () => {
  for (const limits of ["{ up: 1MiB/s }", "{ down: 1MiB/s }"]) {
    const lines: TraceLine[] = [];
    await runSchedule(await parse(limits), { seed: 1, mode: "sim", onLine: (l) => lines.push(l) });
    const took = lines.find(({ kind }) => kind === "download.done")!.t - 500;
    assert.ok(took >= 500 && took < 550, `${limits}: ${took} ms`);
  }
});
