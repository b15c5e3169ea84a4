import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, writeYaml } from "../../../src/lab.ts";
import { costly } from "../../support/costly.ts";

const parse = (work: string, cluster = "{ voters: 1 }") =>
  parseScenario(`scenario: a\ncluster: ${cluster}\nwork: [{ at: 1s, ${work} }]`);

test("limits, arrivals and departures survive JSON and a written file", async () => {
  const cases = {
    "do: limit, up: 1-4MiB/s, down: unlimited, uploads: unlimited, downloads: 2, count: 2": {
      up: { min: 2 ** 20, max: 2 ** 22 },
      down: "unlimited",
      uploads: "unlimited",
      downloads: 2,
      count: 2,
    },
    "do: download, arrivals: { interval: 2s, distribution: exponential }, leave: true": {
      arrivals: { interval: 2_000, distribution: "exponential" },
      leave: 0,
    },
    "do: download, who: 2..5, arrivals: { within: 5s }, leave: 1s..2s": {
      arrivals: { within: 5_000 },
      leave: { min: 1_000, max: 2_000 },
    },
    "do: download, leave: false": undefined,
  };
  for (const [work, details] of Object.entries(cases)) {
    const { schedule, warnings } = await parse(work);
    assert.deepEqual([schedule.work[0].with, warnings], [details, []]);
    assert.deepEqual(JSON.parse(JSON.stringify(schedule)), schedule);
    assert.deepEqual((await parseScenario(await writeYaml(schedule))).schedule, schedule);
  }
});

test("a range in cluster.limits survives a written file, and keeps the IDs of actions", async () => {
  const { schedule } = await parse("do: refresh", "{ limits: { up: 1-2MB/s, down: 3MB/s } }");
  assert.deepEqual(schedule.cluster.limits, { downBytesPerSecond: 3e6 });
  assert.equal(schedule.work.at(-1)!.id, "w1");
  assert.deepEqual((await parseScenario(await writeYaml(schedule))).schedule, schedule);
});

costly.test("a wrong value gets an error that names its key", async () => {
  const cases = {
    "do: limit": /work\[0\] has no effect. Set at least one of up, down/,
    "do: limit, up: 0": /work\[0\]\.up is 0, expected a positive rate.*or unlimited/,
    "do: limit, down: 8Mb/s": /work\[0\]\.down is "8Mb\/s", expected a positive rate/,
    "do: limit, uploads: 0": /work\[0\]\.uploads is 0, expected a positive number/,
    "do: limit, upload: 1MiB/s": /Use "up" for the rate/,
    "do: download, count: -1": /work\[0\]\.count is -1, expected an integer/,
    "do: download, leave: soon": /work\[0\]\.leave is "soon", expected true/,
    "do: download, arrivals: 2s": /work\[0\]\.arrivals is "2s", expected a mapping, such as/,
    "do: download, arrivals: {}": /work\[0\]\.arrivals: expected either "within" or "interval"/,
    "do: download, arrivals: { within: 1s, interval: 1s }": /arrivals: expected either/,
    "do: download, arrivals: { interval: often }": /arrivals\.interval is "often", expected a dur/,
    "do: download, arrivals: { interval: 1s, distribution: poisson }":
      /arrivals\.distribution is "poisson", expected one of uniform, exponential/,
    "do: download, arrivals: { interval: 1s..2s, distribution: exponential }": /needs its mean/,
    "do: download, who: 2..6": /work\[0\]\.who is "2..6", expected one of peer-1 to peer-5/,
    "do: download, who: 4..2": /expected the smaller number first/,
    "do: download, who: 2-4": /did you mean "2..4"/,
  };
  for (const [work, expected] of Object.entries(cases)) {
    const { problems = [] } = await parse(work).catch((error) => error);
    assert.match(problems.map(({ message }) => message).join("\n"), expected);
  }
});

test("values that were probably not intended get a warning", async () => {
  const cases = [
    ["do: download, arrivals: { interval: 2 }", /interval is 2, which is read as milliseconds/],
    ["do: download, arrivals: { interval: 5s }", /may last until about 16s/],
    ["do: download, who: all, leave: true", /loses its quorum.*cluster\.voters/, "{}"],
  ] as const;
  for (const [work, message, cluster] of cases) {
    assert.match((await parse(work, cluster)).warnings.map((one) => one.message).join(), message);
  }
  assert.deepEqual((await parse("do: download, who: 4..5, leave: true", "{}")).warnings, []);
});
