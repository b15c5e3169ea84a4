import assert from "node:assert/strict";
import { test } from "node:test";
import {
  parseScenario,
  runSchedule,
  summarise,
  type TraceLine,
  writeYaml,
} from "../../../src/lab.ts";
import { costly } from "../../support/costly.ts";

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

test("a rate with a lowercase b is rejected, because it can mean bits or bytes", async () => {
  const parse = (rate: string) =>
    parseScenario(`scenario: a\ncluster: { limits: { down: ${rate} } }`);
  for (const rate of ["500kb/s", "500 kb / s", "1mb/s", "8Mb/s", "1Mib/s", "100..500kb/s"]) {
    await assert.rejects(parse(rate), /expected a positive rate in bytes per second/, rate);
  }
  assert.equal((await parse("500kB/s")).schedule.cluster.limits?.downBytesPerSecond, 500_000);
});

test("the keys upload and download get a hint that distinguishes the rate from the count", async () => {
  await assert.rejects(parse("{ upload: 1MiB/s }"), /Use "up" for the rate, or "uploads"/);
  await assert.rejects(parse("{ download: 1MiB/s }"), /Use "down" for the rate, or "downloads"/);
});

costly.test("the summary has a note if a limit's burst carried much of a download", async () => {
  const cases = {
    "{ up: 1MiB/s }": true,
    "{ down: 4MiB/s }": true,
    "{ up: 1GiB/s }": false,
    "{ uploads: 1 }": false,
  };
  const hasNote = async (schedule: Awaited<ReturnType<typeof parse>>) => {
    const result = await runSchedule(schedule, { seed: 1, mode: "sim" });
    assert.equal(result.stats.downloads.done, 1);
    return summarise([result], schedule.cluster).notes.some((note) => note.includes("burst"));
  };
  for (const [limits, expected] of Object.entries(cases)) {
    assert.equal(await hasNote(await parse(limits)), expected, limits);
  }
  const { cluster, ...rest } = await parse("{ up: 2MiB/s }");
  const files = { perPeer: 1, size: 4 * 2 ** 20 };
  assert.equal(await hasNote({ ...rest, cluster: { ...cluster, files } }), false);
});

costly.test("a limited download takes its size less the burst and one chunk, at the rate", async () => {
  for (const limits of ["{ up: 1MiB/s }", "{ down: 1MiB/s }"]) {
    const lines: TraceLine[] = [];
    await runSchedule(await parse(limits), { seed: 1, mode: "sim", onLine: (l) => lines.push(l) });
    const took = lines.find(({ kind }) => kind === "download.done")!.t - 500;
    assert.ok(took >= 500 && took < 550, `${limits}: ${took} ms`);
  }
});
