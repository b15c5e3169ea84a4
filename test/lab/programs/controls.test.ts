import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type Controls,
  parseScenario,
  type RunResult,
  runSchedule,
  scenario,
} from "../../../src/lab.ts";

async function run(
  cluster: Parameters<Controls["start"]>[0],
  body: (c: Controls) => unknown,
): Promise<RunResult> {
  const program = scenario("program", async (c) => {
    await c.start({ peers: 2, ...cluster });
    await body(c);
  });
  return (await program.run({ seed: 1, mode: "sim" })).result;
}

async function timeSearch(c: Controls): Promise<number> {
  const start = c.now;
  await c.cluster.peer("peer-2").search("*");
  return c.now - start;
}

test("a program's downloads take as long as those of a file with the same text", async () => {
  const cluster = {
    peers: 3,
    voters: 1,
    profile: "wan",
    latency: "20ms",
    files: { "per-peer": 1, size: "512KiB" },
    limits: { down: "512KiB/s..600KiB/s" },
  } as const;
  const download = { file: "peer-1-1.bin", arrivals: { interval: "1s" } };
  const ofProgram = await run(cluster, async (c) => {
    c.do("limit", 1, { up: "256KiB/s" });
    await c.sleep("500ms");
    c.do("download", undefined, download);
    await c.sleep("4s");
  });
  const work = [
    { at: 0, do: "limit", who: 1, up: "256KiB/s" },
    { at: "500ms", do: "download", ...download },
  ];
  const text = JSON.stringify({ scenario: "file", cluster, work, until: "4.5s" });
  const ofFile = await runSchedule((await parseScenario(text)).schedule, { seed: 1, mode: "sim" });
  const [times, expected] = [ofProgram, ofFile].map(({ stats }) =>
    stats.samples!["download.time"]!.values.map((ms) => Math.round(ms / 10) * 10)
  );
  assert.deepEqual(times, expected);
  assert.ok(times!.length === 2 && times![0]! > 500, String(times));
  assert.deepEqual(ofProgram.stats.peers!.targets, ofFile.stats.peers!.targets);
});

test("slow() keeps the peer busy for its duration after each event", async () => {
  let ms = NaN;
  await run({ voters: 1, profile: "wan" }, async (c) => {
    await c.slow("peer-1", "200ms");
    await timeSearch(c);
    ms = await timeSearch(c);
  });
  assert.ok(ms > 150 && ms < 1_000, `${ms} ms`);
});

test("heal() ends link faults and partitions, but no other fault", async () => {
  let ms = NaN;
  const { fired } = await run({ peers: 3, voters: 1, profile: "wan" }, async (c) => {
    await c.link("*", "*", { delay: "200ms" });
    await c.partition.isolate({ who: 2 });
    await c.slow(3, 1);
    await c.heal();
    ms = await timeSearch(c);
    await c.sleep("1s");
  });
  assert.ok(ms < 200, `${ms} ms`);
  assert.deepEqual(fired.map(({ undoneAt }) => undoneAt! < 1_000), [true, true, false]);
});

test("fault() takes a file's keys without `with`, and can undo an earlier fault", async () => {
  const { fired } = await run({}, async (c) => {
    await c.fault("link", { id: "lossy", who: 1, loss: "10%", duplicate: "5%" });
    await c.sleep(100);
    await c.fault("undo", { faults: "lossy" });
    await c.sleep(100);
  });
  const [{ with: { loss, duplication }, undoneAt }] = fired as [RunResult["fired"][0]];
  assert.deepEqual([loss, duplication, Math.round(undoneAt!)], [0.1, 0.05, 100]);
});

test("the methods for faults reject a misspelled option or target", async () => {
  await run({}, async (c) => {
    await assert.rejects(c.pause("peer-1", { for: 1, aslep: true } as object), /mean "asleep"/);
    await assert.rejects(c.pause(["peer-1", "per-2"]), /who\[1\] is "per-2"/);
    await assert.rejects(c.partition.halves({ foor: "1s" } as object), /mean "for"/);
  }).then(({ verdict, fired }) => assert.deepEqual([verdict, fired], ["pass", []]));
});

test("expect() reads a limit as a threshold of a file does", async () => {
  const { checks } = await run({ peers: 1 }, (c) => {
    for (const limit of ["2M", "2m", "1KiB", "10%", "0.3"]) c.expect(0).below(limit);
    c.expect(2_000).equals("2s");
  });
  const limits = checks.slice(0, 6).map(({ verdict, limit }) => verdict === "pass" && limit);
  assert.deepEqual(limits, [2_000_000, 120_000, 1_024, 0.1, 0.3, 2_000]);
});

test("expect() reads m as minutes, even if its label is the name of a count", async () => {
  const { checks } = await run({ peers: 1 }, (c) => c.expect(90_000, "downloads").below("1m"));
  assert.deepEqual([checks[0]!.verdict, checks[0]!.limit], ["fail", 60_000]);
});

test("arrivals spread an action that is not a download", async () => {
  const times: number[] = [];
  const program = scenario("program", async (c) => {
    await c.start({ peers: 2 });
    c.do("search", "all", { query: "*", arrivals: { interval: 100 } });
    await c.sleep(300);
  });
  const { result } = await program.run({
    seed: 1,
    mode: "sim",
    onLine: ({ kind, t }) => void (kind === "lab.arrival" && times.push(t)),
  });
  assert.equal(result.stats.samples!["search.time"]!.values.length, 2);
  assert.equal(Math.round(times[1]! - times[0]!), 100);
});
