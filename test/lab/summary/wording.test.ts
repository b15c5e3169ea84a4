// The sentences and formatted values in which statistics reach a report.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { compare } from "../../../src/lab/summary/compare.ts";
import { summarise } from "../../../src/lab/summary/summarise.ts";
import {
  describeEvidence,
  describeSampleCount,
  describeUncertainty,
  formatEstimate,
  formatValue,
  markLowerBound,
} from "../../../src/lab/core/statistics/format.ts";
import { describeUnknownStat } from "../../../src/lab/core/statistics/stat.ts";
import { result, systemResult } from "./results.ts";

const inMs = (value: number) => formatValue(value, "ms");

describe("a value", () => {
  it("is rounded to suit its unit", () => {
    assert.deepEqual([2.567, 1500.4, -1500.4].map(inMs), ["2.57 ms", "1500 ms", "-1500 ms"]);
    assert.equal(formatValue(2 ** 20, "bytes"), "1.0 MiB");
    assert.equal(formatValue(-2_048, "bytes"), "-2048");
    assert.equal(formatValue(0.125, "part"), "12.5 %");
    assert.equal(formatValue(1 / 3, "count"), "0.333");
  });

  it("shows its interval, with units only if they differ", () => {
    assert.equal(formatEstimate(143, undefined, inMs), "143 ms");
    assert.equal(formatEstimate(143, [138, 150], inMs), "143 ms (138..150)");
    assert.equal(formatEstimate(4, [3, 5], String), "4 (3..5)");
    const inBytes = (value: number) => formatValue(value, "bytes");
    assert.equal(formatEstimate(1_024, [512, 2_048], inBytes), "1.0 KiB (512 B..2.0 KiB)");
    assert.equal(describeUncertainty({ ci: [138, 150] }, inMs), "95% interval 138 ms to 150 ms");
  });

  it("says why it has no interval, and whether it is a lower bound", () => {
    const unfinished = describeUncertainty({ noInterval: "unfinished" }, inMs);
    assert.equal(unfinished, "no interval: unfinished samples");
    assert.equal(describeUncertainty({}, inMs), "");
    assert.deepEqual([markLowerBound("5", true), markLowerBound("5", undefined)], ["> 5", "5"]);
  });

  it("names its samples and their runs", () => {
    assert.deepEqual([1, 2].map((n) => describeSampleCount(n, 0)), ["1 sample", "2 samples"]);
    assert.equal(describeEvidence({ n: 0, sampledRuns: 0 }, 20), "no samples");
    assert.equal(describeEvidence({ n: 40 }, 20), "40 samples");
    assert.equal(describeEvidence({ n: 40, sampledRuns: 20 }, 20), "40 samples from 20 runs");
    assert.equal(
      describeEvidence({ n: 9, unfinished: 2, sampledRuns: 9 }, 20),
      "9 samples from only 9 of 20 runs, 2 of 9 unfinished",
    );
  });
});

describe("a comparison", () => {
  const withSpurious = (spurious: number) => [result(1, [], { stats: { spurious } })];
  const describeSpurious = (a: number, b: number) =>
    compare(withSpurious(a), withSpurious(b), { metric: "spurious" }).says;

  it("calls a count lower, and not faster", () => {
    assert.match(describeSpurious(6, 2), /^spurious: B was 3\.00 x lower/);
  });

  it("states both means instead of a ratio to 0", () => {
    assert.match(describeSpurious(0, 4 / 3), /^spurious: A was lower, 0 compared with 1\.33 count/);
  });
});

describe("an unknown suffix of a statistic", () => {
  it("leads to the valid suffixes, and to the parts of the metric", () => {
    assert.match(describeUnknownStat("spurious.avg"), /expected spurious\.mean \(.*mean\)$/);
    assert.match(describeUnknownStat("failover.avg"), /; related statistics: .*failover\.win/);
  });
});

describe("the notes on a user's system", () => {
  function withSystem(seed: number, system: object, stats: object = {}, mode = "sim") {
    const run = systemResult(seed, {});
    return {
      ...run,
      mode,
      stats: { ...run.stats, ...stats, system: { ...run.stats.system, ...system } },
    };
  }

  it("count the dead letters of all runs", () => {
    const runs = [2, 3].map((count) =>
      withSystem(count, { deadLetters: { count, example: "add" } })
    );
    assert.deepEqual(summarise([...runs, systemResult(1, {})]).notes, [
      "In 2 of 3 runs, 5 messages reached no actor, such as add.",
    ]);
  });

  it("average the time with several leaders over the runs that had any", () => {
    const runs = [[[0], []], [[100], []], [[], [300]]].map(([values, unfinished], seed) =>
      systemResult(seed, { "split-brain": { unit: "ms", values, unfinished } })
    );
    assert.deepEqual(summarise(runs).notes, [
      "In 2 of 3 runs, several members served at once, for 200 ms on average (split-brain).",
    ]);
  });

  it("name the options that a live run ignores, and the runs that were late", () => {
    const runs = [25, 26].map((lag) =>
      withSystem(lag, { ignoredOptions: ["latency"] }, { lag }, "live")
    );
    const [ignored, late] = summarise(runs).notes;
    assert.match(ignored, /only in simulation: latency\.$/);
    assert.match(late, /^In 1 of 2 runs, the main thread ran more than 25 ms late/);
  });
});

describe("the note on the burst of a rate limit", () => {
  const MIB = 2 ** 20;
  function hasNote(cluster: object, bytes: number, values: number[]): boolean {
    const samples = { "download.time": { unit: "ms", values, unfinished: [] } } as const;
    const run = result(1, [], { stats: { downloads: { done: 1, failed: 0, bytes }, samples } });
    return summarise([run], cluster).notes.some((note) => note.includes("burst"));
  }
  const down = { limits: { downBytesPerSecond: MIB } };

  it("appears if a small file has arrived faster than the limit", () => {
    assert.equal(hasNote(down, MIB / 4, [10]), true);
    assert.equal(hasNote({ limits: { upBytesPerSecond: MIB } }, MIB / 4, [10]), true);
  });

  it("is absent without a limit, at the limit, for a large file, and without the times", () => {
    assert.equal(hasNote({}, MIB / 4, [10]), false);
    assert.equal(hasNote(down, MIB / 4, [250]), false);
    assert.equal(hasNote(down, 100 * MIB, [10]), false);
    assert.equal(hasNote(down, MIB / 4, []), false);
  });

  it("adds up the upload limits of all holders", () => {
    const cluster = { limits: { upBytesPerSecond: MIB }, files: { holders: 4 } };
    assert.equal(hasNote(cluster, MIB, [250]), false);
  });
});
