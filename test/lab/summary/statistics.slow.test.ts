import assert from "node:assert/strict";
import process from "node:process";
import { describe, it } from "node:test";
import { compare } from "../../../src/lab/summary/compare.ts";
import { failoverFloor, summarise, type Summary } from "../../../src/lab/summary/summarise.ts";
import {
  type Distribution,
  distributionOf,
} from "../../../src/lab/core/statistics/distribution.ts";
import { ecdf } from "../../../src/lab/core/statistics/descriptive.ts";
import { parseStat } from "../../../src/lab/core/statistics/stat.ts";
import type { RunResult } from "../../../src/lab/run/mod.ts";
import { Draws } from "../../../src/simulation/draws.ts";
import { failover, result } from "./results.ts";
import { readSamples } from "../../../src/lab/summary/read_samples.ts";

/** About normal, from 12 uniform draws. */
function normal(n: number, mean: number, deviation: number, key: string): number[] {
  const draws = new Draws(key);
  return Array.from({ length: n }, (_, i) => {
    let sum = -6;
    for (let k = 0; k < 12; k++) sum += draws.at(i, k);
    return mean + deviation * sum;
  });
}

/** One run for each value. */
const ofRuns = (values: readonly number[]): Distribution | undefined =>
  distributionOf(values.map((value) => ({ values: [value], unfinished: [] })), "ms");

describe("a distribution", () => {
  it("summarizes its samples, and omits p99 for fewer than 500", () => {
    const few = ofRuns([4, 1, 3, 2, 5])!;
    assert.deepEqual(
      [few.n, few.mean, few.min, few.p50, few.p90, few.p99, few.max],
      [5, 3, 1, 3, 4.6, undefined, 5],
    );
    const many = ofRuns(Array.from({ length: 501 }, (_, i) => i))!;
    assert.equal(many.p99, 495);
    assert.equal(ofRuns([]), undefined);
  });

  it("has an ECDF that rises to 1 with one step per distinct value", () => {
    assert.deepEqual(ecdf([3, 1, 3, 2]), [[1, 0.25], [2, 0.5], [3, 1]]);
  });
});

describe("parseStat()", () => {
  it("accepts a metric with an aggregate suffix, and defaults to the maximum", () => {
    const runs = [result(1, [failover(150), failover(190)]), result(2, [failover(160)])];
    const value = (name: string): number => {
      const { metric, of } = parseStat(name);
      return of(runs.flatMap((run) => readSamples(run, metric.name).values));
    };
    assert.equal(value("failover.p50"), 160);
    assert.equal(value("failover.win.max"), 188);
    assert.equal(value("failover"), 190);
    assert.equal(value("spurious"), 0);
    assert.equal(value("failover.n"), 3);
    assert.equal(value("download.time.p50"), NaN);
  });

  it("rejects an unknown name and lists the valid names", () => {
    assert.throws(() => parseStat("failovr.p99"), /"failovr.p99" - did you mean "failover"/);
    assert.throws(() => parseStat("nothing"), /statistic "nothing", expected one of failover/);
    assert.throws(() => parseStat("spurious.avg"), /expected spurious\.mean \(or .* of mean\)$/);
    assert.throws(() => parseStat("downloads.avg"), /; related statistics: downloads\.failed$/);
  });
});

describe("summarise()", () => {
  const runs = [
    result(1, [failover(150)]),
    result(2, [failover(210, { split: true, epochs: 2 })], {
      verdict: "fail",
      checks: [{ check: "agreed", verdict: "fail", message: "peer-3 follows nobody" }],
      stats: { spurious: 1 },
    }),
    result(3, [], { verdict: "inconclusive" }),
  ];

  it("counts verdicts and identifies the worst run", () => {
    const summary = summarise(runs, { peers: 5 });
    assert.deepEqual(summary.runs, { all: 3, pass: 1, fail: 1, inconclusive: 1 });
    assert.equal(summary.verdict, "fail");
    assert.equal(summary.worst, "2");
    assert.equal(summary.checks[0]?.firstFailure?.seed, "2");
  });

  it("summarizes failovers and compares them with the baseline", () => {
    const { failover, floor, splitRate, epochs, spurious, messages } = summarise(runs, {
      peers: 5,
    });
    assert.equal(failover.all?.mean, 180);
    assert.equal(floor?.ms, 156.375);
    assert.equal(floor?.ratio, 178 / 156.375);
    assert.equal(splitRate, 0.5);
    assert.equal(epochs, 1.5);
    assert.deepEqual(spurious, { count: 1, perHour: 120 });
    assert.deepEqual(messages, { HB: 300, VOTE: 12 });
  });

  it("adds a note about event loop lag in live runs", () => {
    const late = result(4, [failover(400)], { mode: "live", stats: { lag: 40 } });
    const notes = summarise([late], { peers: 5, latency: 2 }).notes.join("\n");
    assert.doesNotMatch(notes, /ignored/);
    assert.doesNotMatch(notes, /p99/);
    assert.match(notes, /In 1 of 1 run, an event loop was delayed by more than 37.5 ms/);
    // What a simulated machine is late by says nothing about this one.
    assert.deepEqual(summarise([{ ...late, mode: "sim" }]).notes, []);
  });

  it("takes linear time in the number of runs", () => {
    const caveat = { check: "agreed", verdict: "pass", message: "", caveat: "at the end" } as const;
    const one = result(1, [], { checks: [caveat] });
    const began = process.cpuUsage();
    const { checks } = summarise(Array.from({ length: 100_000 }, () => one));
    const { user, system } = process.cpuUsage(began);
    assert.equal(checks[0]!.caveats![0]!.seeds.length, 100_000);
    assert.ok(user + system < 10e6, `${(user + system) / 1e6} s of processor time`);
  });

  it("merges the reasons that differ only in a duration", () => {
    const notes = ["down for 80 ms after f1", "down for 9 ms after f2", "down for 700 ms after f1"];
    const { checks } = summarise(
      notes.map((caveat, seed) =>
        result(seed, [], { checks: [{ check: "agreed", verdict: "pass", message: "", caveat }] })
      ),
    );
    assert.deepEqual(checks[0]!.caveats, [
      { message: "down for 80 to 700 ms after f1", seeds: ["0", "2"] },
      { message: "down for 9 ms after f2", seeds: ["1"] },
    ]);
  });

  it("notes faults that could not be injected, and nothing else about them", () => {
    const fault = { id: "f1", planned: "f1", at: 1, peers: [], with: {}, failed: "no tracker" };
    const run = result(1, [], { fired: [{ ...fault, verb: "link" }] });
    assert.deepEqual(summarise([run]).notes, ["1 fault could not be injected: no tracker"]);
  });

  it("states in how many runs the faults of a total occurred", () => {
    const fault = { id: "f1", planned: "f1", verb: "crash", at: 1, peers: [], with: {} } as const;
    const missed = { ...fault, failed: "no tracker" };
    const runs = [[fault], [missed, missed], [missed]]
      .map((fired, seed) => result(seed, [], { fired }));
    assert.deepEqual(summarise(runs).notes, [
      "In 2 of 3 runs, a total of 3 faults could not be injected: no tracker",
    ]);
  });

  it("notes faults that the end of the run cut short", () => {
    const crash = { id: "f1", planned: "f1", verb: "crash", peers: ["peer-1"], with: {} } as const;
    const cut = { ...crash, at: 1_000, for: 10_000, undoneAt: 3_000 };
    const whole = { ...crash, id: "f2", at: 1_000, for: 500, undoneAt: 1_500 };
    const run = { ...result(1, []), fired: [cut, whole], undone: ["f1"] };
    assert.deepEqual(summarise([run]).notes, [
      "1 fault ended early because the run ended: f1 (crash) lasted 2s of 10s.",
    ]);
  });

  it("passes only if most runs were conclusive, and gives the reasons for the others", () => {
    const why = {
      check: "faults-fired",
      verdict: "inconclusive",
      message: "f2 never fired",
    } as const;
    const of = (passed: number): Summary =>
      summarise(
        Array.from(
          { length: 30 },
          (_, i) => result(i, [], i < passed ? {} : { verdict: "inconclusive", checks: [why] }),
        ),
      );
    assert.deepEqual([2, 15, 16].map((passed) => of(passed).verdict), [
      "inconclusive",
      "inconclusive",
      "pass",
    ]);
    const [reason] = of(28).checks[0]!.undecided!;
    assert.deepEqual(reason, { message: "f2 never fired", seeds: ["28", "29"] });
  });

  it("is inconclusive if all runs were, and rejects an empty list", () => {
    assert.equal(summarise([runs[2]!]).verdict, "inconclusive");
    assert.throws(() => summarise([]), /results is \[\], expected at least one run/);
  });

  it("counts the last heartbeat's flight and two round trips in the failover baseline", () => {
    assert.equal(failoverFloor({ latency: 41 }) - failoverFloor({ latency: 1 }), 5 * 40);
  });

  it("computes the failover baseline of each timing profile", () => {
    const floors = (["default", "fast", "turbo"] as const).map((profile) =>
      failoverFloor({ peers: 5, profile, latency: 0.25 })
    );
    assert.deepEqual(floors, [156.25, 32.25, 16.75]);
  });
});

describe("compare()", () => {
  it("pairs runs by seed and detects a difference far below the variation between seeds", () => {
    const spread = normal(60, 200, 40, "a");
    const a = spread.map((all, i) => result(i, [failover(all)]));
    const b = spread.map((all, i) => result(i, [failover(all + 4 + (i % 3))]));
    const paired = compare(a, b);
    assert.ok(paired.paired && !paired.same);
    assert.equal(paired.difference.toFixed(6), "5.000000");
    assert.match(paired.says, /^failover: A was 1\.03 x faster\.$/);
    const others = b.map((run) => ({ ...run, seed: `other ${run.seed}` }));
    const unpaired = compare(a, others);
    assert.ok(!unpaired.paired && unpaired.same);
    assert.match(unpaired.says, /not statistically significant/);
  });

  it("includes unpaired seeds when it reports which set was faster", () => {
    const runs = (from: number): RunResult[] =>
      Array.from({ length: 6 }, (_, i) => result(i, [failover(from + i)]));
    const { difference, says } = compare(runs(200), [...runs(100), result(9, [failover(2_000)])]);
    assert.equal(Math.round(difference), 171);
    assert.equal(says, "failover: A was 1.84 x faster (not statistically significant).");
  });

  it("reports too few runs as not significant, however large the difference", () => {
    const runs = (ms: number, n: number, first = 0): RunResult[] =>
      Array.from({ length: n }, (_, i) => result(first + i, [failover(ms + i)]));
    const three = compare(runs(100, 3), runs(900, 3));
    assert.deepEqual([three.same, three.enough, three.needed], [true, false, 6]);
    assert.match(three.says, /not statistically significant/);
    const apart = compare(runs(100, 3), runs(900, 3, 10));
    assert.deepEqual([apart.same, apart.enough, apart.needed], [true, false, 4]);
    assert.equal(compare(runs(100, 4), runs(900, 4, 10)).same, false);
  });

  it("reports the same mean for identical sets", () => {
    const a = normal(60, 200, 40, "x").map((all, i) => result(i, [failover(all)]));
    assert.match(compare(a, a).says, /same mean/);
  });

  it("rejects a set without samples, and an invalid confidence level", () => {
    assert.throws(
      () => compare([result(1, [])], [result(1, [failover(150)])]),
      /metric is "failover", expected .* samples in the first set/,
    );
    assert.throws(() => compare([], [], { confidence: 2 }), /confidence is 2/);
  });
});
