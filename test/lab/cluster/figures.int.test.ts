// The figures of a cluster run, each checked against a value that is known from the scenario.
import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule, scenario, type TraceLine } from "../../../src/lab.ts";

async function run(text: string, seed = 1) {
  const { schedule } = await parseScenario(`scenario: figures\n${text}`);
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine): void => void lines.push(line);
  const { stats, verdict, ms } = await runSchedule(schedule, { seed, mode: "sim", onLine });
  const since = (time: number, kind: string): TraceLine[] =>
    lines.filter((line) => line.kind === kind && line.t >= time);
  return { ...stats, samples: stats.samples!, verdict, ms, since };
}

function assertBetween(value: number | undefined, min: number, max: number): void {
  assert.ok(value !== undefined && value >= min && value <= max, `${value} not in ${min}..${max}`);
}

const ISOLATE_FOLLOWER = "{ at: 100ms, do: partition, who: follower }";

for (
  const fault of ["crash, for: 1s", "crash, how: hang", "pause, for: 1s", "partition, for: 1s"]
) {
  test(`a failover ends when the other peers have a tracker (${fault})`, async () => {
    const { failovers, unavailable, spurious } = await run(
      `faults: [{ at: 110ms, who: tracker, do: ${fault} }]\nuntil: 1500ms`,
    );
    assert.deepEqual([failovers.map(({ at }) => at), spurious], [[110], 0]);
    // The successor waits 150 ms from the last heartbeat, which is up to 50 ms before the fault.
    assertBetween(failovers[0]!.all, 100, 155);
    assertBetween(unavailable, failovers[0]!.win - 1, failovers[0]!.all + 1);
  });
}

test("a crash at a fixed time meets every phase of the heartbeat", async () => {
  const times: number[] = [];
  for (let seed = 1; seed <= 30; seed++) {
    const text =
      "cluster: { peers: 3 }\nfaults: [{ at: 200ms, do: crash, who: tracker }]\nuntil: 500ms";
    times.push((await run(text, seed)).failovers[0]!.detect);
  }
  // The last heartbeat is 0 to 50 ms before the crash, and the successor's timeout is 150 ms.
  assertBetween(Math.min(...times), 100, 110);
  assertBetween(Math.max(...times), 140, 151);
  assertBetween(times.reduce((sum, ms) => sum + ms) / times.length, 118, 132);
});

test("an isolated follower hides no failover", async () => {
  const crash = "{ at: every 600ms, do: crash, who: tracker }";
  const { samples } = await run(`faults: [${ISOLATE_FOLLOWER}, ${crash}]\nuntil: 2300ms`);
  assert.equal(samples["failover"]!.values.length, 3);
  for (const ms of samples["failover"]!.values) assertBetween(ms, 100, 400);
});

test("a failover that never ends is a lower bound, and passes no upper limit", async () => {
  for (const limit of ["failover.max", "failover.win.max", "unavailable"]) {
    const { samples, failovers, verdict, ms } = await run(`cluster: { peers: 3 }
faults:
  - { at: 100ms, do: crash, who: tracker, stay: true }
  - { at: 600ms, do: crash, who: tracker, stay: true }
expect: { stats: { ${limit}: "< 10s" } }
until: 1s
quiet: 500ms`);
    assert.equal(failovers.length, 1);
    assert.deepEqual(samples["failover"]!.unfinished, [ms - 600]);
    assert.equal(verdict, "inconclusive");
  }
});

test("a failover that finishes only after `until` undid a fault is a lower bound", async () => {
  const { samples, failovers, spurious } = await run(`faults:
  - { at: 500ms, do: link, who: all, loss: 99% }
  - { at: 500ms, do: crash, who: tracker, hold: true }
until: 1500ms`);
  assert.deepEqual([failovers, spurious], [[], 0]);
  assert.deepEqual(samples["failover"], { unit: "ms", values: [], unfinished: [1_000] });
  assert.deepEqual(samples["failover.messages"]!.values, []);
  assertBetween(samples["unavailable"]!.unfinished[0], 1_000, 1_500);
  assertBetween(samples["failover.detect"]!.values[0], 100, 300);
});

test("trackers that never hold a lease neither serve nor end a failover", async () => {
  const { samples, unavailable } = await run(`faults:
  - { at: 100ms, do: link, who: all, delay: 200ms }
  - { at: 100ms, do: crash, who: tracker }
until: 3s`);
  assert.deepEqual(samples["failover"], { unit: "ms", values: [], unfinished: [2_900] });
  assertBetween(unavailable, 2_900, 4_000);
});

for (const first of ["pause", "partition"]) {
  test(`a failover starts at a ${first} of the tracker, not at its later crash`, async () => {
    const { failovers } = await run(`faults:
  - { at: 110ms, do: ${first}, who: tracker, for: 500ms }
  - { at: 200ms, do: crash, who: tracker }
until: 1s`);
    assert.deepEqual(failovers.map(({ at }) => at), [110]);
  });
}

test("a short pause of the tracker is unavailable time, but no failover", async () => {
  const { samples, unavailable, spurious } = await run(
    "faults: [{ at: 110ms, do: pause, who: tracker, for: 20ms }]\nuntil: 500ms",
  );
  assert.deepEqual(samples["failover"], { unit: "ms", values: [], unfinished: [] });
  assert.deepEqual([unavailable, spurious], [20, 0]);
  assert.deepEqual(samples["unavailable"], { unit: "ms", values: [20], unfinished: [] });
});

for (const fault of ["partition, who: follower", "link, who: follower, both: true, delay: 100ms"]) {
  test(`a fault that leaves the quorum intact explains no election (${fault})`, async () => {
    const { samples, spurious, since } = await run(`faults:
  - { at: 0ms, do: link, who: all, loss: 35% }
  - { at: 100ms, do: ${fault} }
until: 1500ms`);
    assert.deepEqual(samples["failover"], { unit: "ms", values: [], unfinished: [] });
    assert.ok(spurious > 0);
    assert.equal(spurious, since(0, "election.win").length);
  });
}

for (
  const fault of ["resign", "restart", "campaign", "remove-voter", "slow, by: 60ms, for: 500ms"]
) {
  test(`an election that a fault provokes is a failover (${fault})`, async () => {
    const { failovers, spurious } = await run(
      `faults: [{ at: 100ms, who: tracker, do: ${fault} }]\nuntil: 1500ms`,
    );
    assert.deepEqual([failovers.map(({ at }) => at), spurious], [[100], 0]);
  });
}

test("a learner does not count towards the quorum", async () => {
  const { samples } = await run(`cluster: { peers: 3, voters: 2 }
faults: [{ at: 100ms, do: pause, who: follower }]
until: 600ms`);
  assert.deepEqual(samples["failover"]!.unfinished, [500]);
});

test("a protocol without leases has a serving tracker", async () => {
  const { unavailable } = await run(
    "cluster: { protocol: unsafe-voting, unsafe: true }\nuntil: 500ms",
  );
  assert.equal(unavailable, 0);
});

test("messages and elections before time 0 are not counted", async () => {
  const { messages, samples, since } = await run("until: 300ms");
  assert.equal(messages["vote"], undefined);
  assert.deepEqual(samples["messages"]!.values, [since(0, "message.sent").length]);
  assert.deepEqual(samples["messages.heartbeat"]!.values, [messages["heartbeat"]]);
  const slow = await run("cluster: { latency: 200ms }\nuntil: 2s\nquiet: 100ms");
  assert.ok(slow.spurious > 0);
  assert.equal(slow.spurious, slow.since(0, "election.win").length);
});

test("failover.messages and failover.register match the trace", async () => {
  const { samples, failovers: [failover], since } = await run(
    "faults: [{ at: 110ms, do: crash, who: tracker }]\nuntil: 500ms",
  );
  const { at, all, register } = failover!;
  const sent = since(at, "message.sent").filter(({ t }) => t < at + all);
  assert.deepEqual(samples["failover.messages"]!.values, [sent.length]);
  assert.ok(register > 0);
  assert.equal(register, since(at, "tracker.registered")[0]!.t - since(at, "election.win")[0]!.t);
});

test("detect ignores the pre-votes of a follower that was already isolated", async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const crash = "{ at: 1010ms, do: crash, who: tracker }";
    const { failovers } = await run(`faults: [${ISOLATE_FOLLOWER}, ${crash}]\nuntil: 1500ms`, seed);
    assertBetween(failovers[0]?.detect, 100, 300);
  }
});

test("detect is right if message loss begins at the time of the crash", async () => {
  const { failovers } = await run(`faults:
  - { at: 500ms, do: link, who: all, loss: 95%, for: 2s }
  - { at: 500ms, do: crash, who: tracker, hold: true }
until: 3500ms`);
  assertBetween(failovers[0]?.detect, 100, 300);
});

test("lag is the measured delay, which is at most one election timeout less than a pause", async () => {
  for (const ms of [400, 3_000]) {
    const { lag } = await run(
      `faults: [{ at: 110ms, do: pause, who: follower, for: ${ms}ms }]\nuntil: ${ms + 200}ms`,
    );
    assertBetween(lag, ms - 300, ms);
  }
});

test("a request for a file that the peer already has is not a download", async () => {
  const { downloads, samples } = await run(
    `cluster: { files: { per-peer: 1, size: 8KiB, holders: 4 } }
work:
  - { at: 200ms, do: download, who: all, file: peer-1-1.bin }
  - { at: 200ms, do: search, who: all }
until: 500ms`,
  );
  assert.deepEqual(downloads, { done: 1, failed: 0, bytes: 8_192 });
  assert.equal(samples["download.time"]!.values.length, 1);
  assertBetween(samples["download.time"]!.values[0], 0.1, 100);
  assert.equal(samples["search.time"]!.values.length, 5);
});

test("a download that completes only after `until` is a lower bound, and proves nothing", async () => {
  const { samples, verdict } = await run(`cluster: { files: { per-peer: 1, size: 8KiB } }
faults: [{ at: 100ms, do: crash, who: peer-2, hold: true }]
work: [{ at: 400ms, do: download, who: peer-1, file: peer-2-1.bin }]
expect: { stats: { downloads.failed: "<= 0" } }
until: 1s`);
  assert.deepEqual(samples["download.time"], { unit: "ms", values: [], unfinished: [600] });
  assert.equal(verdict, "inconclusive");
});

test("a run has no samples of what it did not measure", async () => {
  const { schedule } = await parseScenario(
    "scenario: calm\ncluster: { peers: 1, profile: lan }\nuntil: 50ms",
  );
  const { samples = {} } = (await runSchedule(schedule, { seed: 1, mode: "live" })).stats;
  const names = ["failover", "messages", "failover.messages", "download.time", "search.time"];
  assert.deepEqual(names.filter((name) => name in samples), names.slice(0, 3));
});

test("a scenario program records its own samples, and faults on c.cluster are measured", async () => {
  const { result } = await scenario("own samples", async (c) => {
    await c.start({ peers: 3 });
    c.record("hops", 3);
    await c.time("nap", () => c.sleep("50ms"));
    assert.throws(() => c.record("bytes", 1), /no built-in measurement/);
    const tracker = await c.tracker();
    await using _partition = c.cluster.faults.partition([
      [tracker],
      c.cluster.peers.filter((id) => id !== tracker),
    ]);
    c.expect((await c.measure.failover()).all).below("300ms");
  }).run({ seed: 1, mode: "sim" });
  assert.deepEqual(result.checks.filter(({ verdict }) => verdict !== "pass"), []);
  assert.deepEqual(result.stats.samples!["hops"], { unit: "count", values: [3], unfinished: [] });
  assertBetween(result.stats.samples!["nap"]!.values[0], 49.99, 50.01);
});
