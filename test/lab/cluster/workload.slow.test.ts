import assert from "node:assert/strict";
import { describe, test } from "node:test";
import {
  parseScenario,
  runSchedule,
  scenario,
  summarise,
  type TraceLine,
} from "../../../src/lab.ts";
import { nextEvent } from "../../../src/mod.ts";
import { keyedRandom } from "../../../src/actors/mod.ts";
import { planArrivals } from "../../../src/lab/cluster/arrivals.ts";

const KIB = 1_024;

/** Runs a cluster in which peer-1 has the file `f`. `work` and `faults` are YAML mappings. */
async function run({ work, faults = [], peers = 4, size = "64KiB", until = "10s", cluster = "" }) {
  const { schedule } = await parseScenario(`
scenario: a
cluster: { peers: ${peers}, voters: 1, profile: wan, ${cluster} }
faults: [${faults.join()}]
work: [{ at: 0s, do: add-file, who: 1, file: f, size: ${size} }, ${work.join()}]
until: ${until}
expect: { always: [agreed, downloads, catalogue-truth] }
`);
  const lines: TraceLine[] = [];
  const result = await runSchedule(schedule, {
    seed: 1,
    mode: "sim",
    onLine: (l) => lines.push(l),
  });
  const timesOf = (wanted: string): Record<string, number> =>
    Object.fromEntries(lines.filter(({ kind }) => kind === wanted).map(({ peer, t }) => [peer, t]));
  assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
  return {
    result,
    done: timesOf("download.done"),
    left: timesOf("peer.down"),
    times: result.stats.samples!["download.time"]!.values,
  };
}

function assertBetween(value: number, min: number, max: number): void {
  assert.ok(min <= value && value <= max, `${value}, but expected ${min} to ${max}`);
}

describe("the action limit", () => {
  const download = "{ at: 1s, do: download, who: 2, file: f }";
  const lone = { peers: 2, size: "1MiB" };

  test("limits only the chosen peers", async () => {
    const { done } = await run({
      size: "1MiB",
      work: [
        "{ at: 0s, do: limit, who: 3..4, down: 256KiB/s }",
        "{ at: 1s, do: download, who: all, file: f }",
      ],
    });
    assertBetween(done["peer-2"], 1_000, 1_500);
    assertBetween(Math.min(done["peer-3"], done["peer-4"]), 3_500, 6_000);
  });

  test("changes the rate of a running download", async () => {
    const { times } = await run({
      ...lone,
      cluster: "limits: { up: 16KiB/s }",
      work: [download, "{ at: 3s, do: limit, who: 1, up: unlimited }"],
    });
    assertBetween(times[0], 2_000, 3_000);
  });

  test("applies the newest limits when a crashed peer is back", async () => {
    const { times } = await run({
      ...lone,
      until: "40s",
      faults: ["{ at: 1s, do: crash, who: 2, for: 20s }"],
      work: [
        "{ at: 2s, do: limit, who: 2, down: 16KiB/s }",
        "{ at: 10s, do: limit, who: 2, down: 256KiB/s }",
        "{ at: 25s, do: download, who: 2, file: f }",
      ],
    });
    assertBetween(times[0], 2_500, 5_000);
  });

  test("gives each peer its own rate from a range in cluster.limits", async () => {
    const { times } = await run({
      size: "1MiB",
      cluster: "limits: { down: 128..512KiB/s }",
      work: ["{ at: 1s, do: download, who: all, file: f }"],
    });
    for (const time of times) assertBetween(time, 1_250, 8_000);
    assert.ok(Math.max(...times) > Math.min(...times) * 1.1, String(times));
  });
});

describe("arrivals", () => {
  const arrive = (keys: string) => [`{ at: 1s, do: download, file: f, ${keys} }`];

  test("start each peer's download once, and give the owner no turn", async () => {
    const { done, times } = await run({ work: arrive("arrivals: { interval: 2s }") });
    const seconds = Object.values(done).map((ms) => Math.floor(ms / 1_000));
    assert.deepEqual([seconds, times.length], [[1, 3, 5], 3]);
  });

  test("within a period are independent", async () => {
    const { done } = await run({ peers: 6, work: arrive("arrivals: { within: 8s }") });
    for (const ms of Object.values(done)) assertBetween(ms, 1_000, 9_500);
    assert.equal(new Set(Object.values(done).map((ms) => Math.round(ms / 50))).size, 5);
  });

  test("with exponential intervals have the given mean, and a tail", () => {
    const peers = Array.from({ length: 4_001 }, (_, i) => `peer-${i}`);
    const arrivals = { interval: 100, distribution: "exponential" } as const;
    const times = [...planArrivals(peers, arrivals, keyedRandom("1")).values()];
    const intervals = times.slice(1).map((time, i) => time - times[i]);
    assertBetween(times.at(-1)! / 4_000, 95, 105);
    // The expected share is e^-2.
    assertBetween(intervals.filter((ms) => ms > 200).length / 4_000, 0.115, 0.155);
  });

  test("after the end of the run are reported", async () => {
    const { result } = await run({ until: "2s", work: arrive("arrivals: { interval: 2s }") });
    assert.equal(result.stats.downloads.done, 1);
    assert.match(summarise([result]).notes.join(), /2 peers did not arrive/);
  });

  test("of a count of peers exclude the owner", async () => {
    const { times } = await run({ work: arrive("count: 2") });
    assert.equal(times.length, 2);
  });
});

describe("departures", () => {
  test("stop each downloader when it finishes, but not the owner", async () => {
    const { done, left } = await run({
      work: [
        "{ at: 1s, do: download, who: all, file: f, leave: true }",
        "{ at: 5s, do: download, who: all, file: f }",
      ],
    });
    assert.deepEqual(Object.keys(left).sort(), ["peer-2", "peer-3", "peer-4"]);
    for (const peer of Object.keys(left)) assertBetween(left[peer] - done[peer], 0, 200);
  });

  test("follow the download by the given time", async () => {
    const work = ["{ at: 1s, do: download, who: 2, file: f, leave: 3s }"];
    const { done, left } = await run({ work });
    assertBetween(left["peer-2"] - done["peer-2"], 3_000, 3_200);
  });

  test("wait for the peer's other downloads", async () => {
    const { left, times } = await run({
      work: [
        "{ at: 0s, do: add-file, who: 3, file: g, size: 1MiB }",
        "{ at: 0s, do: limit, who: 3, up: 256KiB/s }",
        "{ at: 1s, do: download, who: 2, file: g }",
        "{ at: 2s, do: download, who: 2, file: f, leave: true }",
      ],
    });
    assertBetween(left["peer-2"] - Math.max(...times), 1_000, 1_200);
  });

  test("follow a request that joins a running download", async () => {
    const { left, done } = await run({
      size: "1MiB",
      cluster: "limits: { up: 256KiB/s }",
      work: [
        "{ at: 1s, do: download, who: 2, file: f }",
        "{ at: 2s, do: download, who: [1, 2], file: f, leave: true }",
        "{ at: 2s, do: download, who: 1, file: f, leave: true }",
      ],
    });
    assert.deepEqual(Object.keys(left), ["peer-2"]);
    assertBetween(left["peer-2"] - done["peer-2"], 0, 200);
  });

  test("of the tracker are followed by a new agreement", async () => {
    const { schedule } = await parseScenario(`
scenario: a
cluster: { peers: 5 }
work:
  - { at: 0s, do: add-file, who: follower, file: f }
  - { at: 3s, do: download, who: tracker, file: f, leave: true }
until: 3s
expect: { eventually: { agreed: 1s } }
`);
    const { verdict, checks } = await runSchedule(schedule, { seed: 1, mode: "sim" });
    assert.equal(verdict, "pass", JSON.stringify(checks));
    assert.match(checks[0].message, /the last departure/);
  });
});

describe("the statistics of downloads", () => {
  test("count an action's download as one request", async () => {
    const { result } = await run({ work: ["{ at: 1s, do: download, who: 2, file: f }"] });
    const { message } = result.checks.find(({ check }) => check === "downloads")!;
    assert.match(message, /^1 file downloaded, /);
  });

  test("count a request that joins a running download only once", async () => {
    const { result, done, times } = await run({
      size: "1MiB",
      cluster: "limits: { up: 256KiB/s }",
      work: ["{ at: every 1s, until: 3s, do: download, who: 2, file: f }"],
    });
    assert.deepEqual(result.stats.downloads, { done: 1, failed: 0, bytes: 1_024 * KIB });
    assert.equal(times.length, 1);
    assertBetween(times[0] - (done["peer-2"] - 1_000), 0, 10);
    const { message } = result.checks.find(({ check }) => check === "downloads")!;
    assert.match(message, /^1 file downloaded for \d requests/);
  });

  test("include a request that is repeated at once after a cancellation", async () => {
    const { result } = await scenario("a", async (c) => {
      await c.start({ peers: 2, limits: { upBytesPerSecond: 256 * KIB } });
      c.do("addFile", "peer-1", { file: "f", size: 1_024 * KIB });
      await c.sleep("1s");
      const [peer, controller] = [c.cluster.peer(2), new AbortController()];
      const first = peer.download("f", { signal: controller.signal });
      await c.sleep("1s");
      controller.abort();
      await Promise.all([assert.rejects(first), peer.download("f")]);
    }).run({ seed: 1, mode: "sim" });
    assert.deepEqual(result.stats.downloads, { done: 1, failed: 1, bytes: 1_024 * KIB });
  });

  test("include a file whose name begins with that of a folder in progress", async () => {
    const { result } = await scenario("a", async (c) => {
      await c.start({ peers: 2, limits: { upBytesPerSecond: 256 * KIB } });
      c.do("addFile", "peer-1", { file: "film/part", size: 1_024 * KIB });
      c.do("addFile", "peer-1", { file: "film.txt", size: KIB });
      await c.sleep("1s");
      const peer = c.cluster.peer(2);
      await Promise.all([peer.downloadFolder("film"), peer.download("film.txt")]);
    }).run({ seed: 1, mode: "sim" });
    assert.deepEqual(result.stats.downloads, { done: 2, failed: 0, bytes: 1_025 * KIB });
  });

  test("include a program's downloads through c.cluster", async () => {
    const { result } = await scenario("a", async (c) => {
      await c.start({ peers: 3, files: { perPeer: 1, size: 4 * KIB } });
      c.do("addFile", "peer-1", { file: "large", size: 2_048 * KIB });
      await c.sleep("1s");
      await Promise.all([1, 2].map(() => c.cluster.peer(2).download("large")));
      await c.cluster.peer(2).download("large");
      await assert.rejects(c.cluster.peer(2).download("missing"), { code: "not_found" });
      await c.cluster.peer(3).downloadFolder("");
    }).run({ seed: 1, mode: "sim" });
    assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
    const bytes = (2 * 2_048 + 2 * 4) * KIB;
    assert.deepEqual(result.stats.downloads, { done: 2, failed: 1, bytes });
    assert.equal(result.stats.samples!["download.time"]!.values.length, 2);
  });
});

describe("c.cluster", () => {
  test("does not keep the workload from choosing a file whose download was cancelled", async () => {
    const { result } = await scenario("a", async (c) => {
      await c.start({ peers: 2, files: { perPeer: 1, size: KIB } });
      const signal = AbortSignal.abort();
      await assert.rejects(c.cluster.peer(2).download("peer-1-1.bin", { signal }));
      c.do("download", "peer-2");
      await c.sleep("1s");
    }).run({ seed: 1, mode: "sim" });
    assert.equal(result.stats.downloads.done, 1);
  });

  test("lets a program wrap methods, and still counts its downloads", async () => {
    const requests: string[] = [];
    const { result } = await scenario("a", async (c) => {
      await c.start({ peers: 3, files: { perPeer: 1, size: KIB } });
      const peer = c.cluster.peer.bind(c.cluster);
      c.cluster.peer = (target) => {
        const handle = peer(target);
        const download = handle.download.bind(handle);
        handle.download = (file, options) => {
          requests.push(`${handle.id} ${file}`);
          return download(file, options);
        };
        return handle;
      };
      await c.cluster.peer(2).download("peer-1-1.bin");
      c.do("download", "peer-3", { file: "peer-1-1.bin" });
      c.do("download", "peer-3", { file: "peer-2-1.bin" });
      await c.sleep("1s");
    }).run({ seed: 1, mode: "sim" });
    assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
    assert.deepEqual(requests, [
      "peer-2 peer-1-1.bin",
      "peer-3 peer-1-1.bin",
      "peer-3 peer-2-1.bin",
    ]);
    assert.deepEqual(result.stats.downloads, { done: 3, failed: 0, bytes: 3 * KIB });
  });

  test("passes a wrapper only an action's file, and counts the action's retries once", async () => {
    const calls: unknown[][] = [];
    const { result } = await scenario("a", async (c) => {
      await c.start({ peers: 3, files: { perPeer: 1, size: KIB } });
      const peer = c.cluster.peer.bind(c.cluster);
      c.cluster.peer = (target) => {
        const handle = peer(target);
        const download = handle.download.bind(handle);
        handle.download = (...args) => {
          calls.push(args);
          return download(args[0]);
        };
        return handle;
      };
      await c.cluster.stop("peer-1");
      c.do("download", "peer-3", { file: "peer-1-1.bin" });
      await c.sleep("20s");
      await c.cluster.restart("peer-1");
      await c.sleep("10s");
    }).run({ seed: 1, mode: "sim" });
    assert.deepEqual(result.stats.downloads, { done: 1, failed: 0, bytes: KIB });
    assert.ok(calls.length > 1, "the action did not retry");
    assert.deepEqual(calls[0], ["peer-1-1.bin"]);
  });

  test("returns the function that a program assigned to a method", async () => {
    const { result } = await scenario("a", async (c) => {
      await c.start({ peers: 2 });
      const spy = c.cluster.crash.bind(c.cluster);
      c.cluster.crash = spy;
      c.check("the spy is unchanged", c.cluster.crash === spy);
    }).run({ seed: 1, mode: "sim" });
    assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
  });

  test("ends a wait for an event when the run ends", async () => {
    let code: unknown;
    await scenario("a", async (c) => {
      await c.start({ peers: 2 });
      nextEvent(c.cluster, "download.done", { timeout: Infinity })
        .catch((error) => code = error.code);
    }).run({ seed: 1, mode: "sim" });
    assert.equal(code, "system_closed");
  });
});
