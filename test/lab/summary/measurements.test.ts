import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { evaluateStatistic } from "../../../src/lab/core/checks/thresholds.ts";
import { csvLines, sampleCsvLines } from "../../../src/lab/summary/csv.ts";
import type { RunResult, Samples } from "../../../src/lab/core/results/run_result.ts";
import { readThreshold } from "../../../src/lab/core/schedule/thresholds.ts";
import { compare } from "../../../src/lab/summary/compare.ts";
import { computeMatrixFigures } from "../../../src/lab/summary/matrix.ts";
import { summarise } from "../../../src/lab/summary/summarise.ts";
import { findMetric, listRecorded, METRICS } from "../../../src/lab/core/statistics/metrics.ts";
import { failover, result, systemResult, timedResult } from "./results.ts";
import { readSamples } from "../../../src/lab/summary/read_samples.ts";

const judge = (runs: RunResult[], stat: string, threshold: string) =>
  evaluateStatistic(runs, { check: "stat", stat, ...readThreshold(stat, threshold)! }, readSamples);

const count = (...values: number[]): Samples => ({ unit: "count", values, unfinished: [] });

/** One run for each time. A negative time stands for an unfinished failover. */
const timed = (times: number[], firstSeed = 1): RunResult[] =>
  times.map((ms, i) =>
    ms < 0 ? timedResult(firstSeed + i, [], [-ms]) : timedResult(firstSeed + i, [ms])
  );

const from = (first: number, n: number): number[] => Array.from({ length: n }, (_, i) => first + i);

describe("a figure that was not measured", () => {
  const system = systemResult(1, {});

  it("has no samples", () => {
    for (const { name } of [...METRICS, findMetric("messages.vote")]) {
      assert.deepEqual(readSamples(system, name), { values: [], unfinished: [] }, name);
    }
    const uncounted = result(1, [], { stats: { messages: {} } });
    assert.deepEqual(readSamples(uncounted, "messages").values, []);
  });

  it("cannot be compared, and meets no threshold", () => {
    for (const metric of ["messages", "unavailable", "spurious"]) {
      assert.throws(
        () => compare([result(1, [])], [system], { metric }),
        /samples in the second set/,
      );
      assert.equal(judge([system], `${metric}.sum`, "<= 0").verdict, "inconclusive");
    }
    assert.equal(judge([system], "failover.n", "== 0").verdict, "inconclusive");
    assert.equal(judge([result(1, [])], "failover.n", "== 0").verdict, "pass");
  });

  it("is empty in the matrix and the CSV", () => {
    const [row] = computeMatrixFigures([[system]]);
    assert.deepEqual([row!.needless, row!.unavailable], [{ letters: "" }, { letters: "" }]);
    assert.equal(csvLines([system])[1], `a scenario,1,sim,pass${",".repeat(17)}`);
  });

  it("is absent from the summary", () => {
    const election = systemResult(1, { spurious: count(0), unavailable: count(0) });
    assert.deepEqual(
      [system, election, result(1, [])].map((run) =>
        ["spurious", "downloads"].filter((key) => key in summarise([run]))
      ),
      [[], ["spurious"], ["spurious", "downloads"]],
    );
  });

  it("adds nothing to the totals of a system", () => {
    assert.deepEqual(summarise([system, result(2, [])]).system, summarise([system]).system);
  });

  it("differs from a kind of message that was counted 0 times", () => {
    const runs = [result(1, [], { stats: { messages: { ping: 4 } } }), result(2, [])];
    assert.equal(summarise(runs, {}, ["messages.ping.mean"]).measured![0]!.value, 2);
  });
});

it("a run that was saved without named samples still has the cluster's metrics", () => {
  const downloads = { done: 4, failed: 1, bytes: 900 };
  const run = result(1, [failover(150, { epochs: 3, split: true })], { stats: { downloads } });
  const names = [
    "failover.epochs",
    "split",
    "epochs",
    "downloads",
    "downloads.failed",
    "bytes",
    "lag",
  ];
  assert.deepEqual(names.flatMap((name) => readSamples(run, name).values), [
    3,
    1,
    2,
    4,
    1,
    900,
    0,
  ]);
  assert.deepEqual(readSamples(result(1, [], { stats: { lag: 40 } }), "lag").values, [40]);
});

describe("a user's own samples", () => {
  const runs = [systemResult(1, { hops: count(1, 2) }), systemResult(2, { hops: count(6) })];

  it("can be summarized, compared and limited", () => {
    assert.deepEqual(summarise(runs, {}, ["hops.mean", "hops"]).measured, [
      {
        stat: "hops.mean",
        unit: "count",
        n: 3,
        sampledRuns: 2,
        unfinished: 0,
        value: 3,
        noInterval: "too few runs",
      },
      { stat: "hops.max", unit: "count", n: 3, sampledRuns: 2, unfinished: 0, value: 6 },
    ]);
    assert.equal(compare(runs, runs, { metric: "hops" }).a.mean, 3);
    assert.match(
      compare(runs, [systemResult(3, { hops: count(9) })], { metric: "hops" }).says,
      /A was 3\.00 x lower/,
    );
    assert.equal(judge(runs, "hops.p50", "<= 2").verdict, "pass");
    assert.equal(judge(runs, "hops.max", "< 6").verdict, "fail");
  });

  it("are suggested for a misspelled name", () => {
    const { verdict, message } = judge(runs, "hosp.sum", "< 100");
    assert.deepEqual(
      [verdict, message],
      ["inconclusive", 'unknown statistic "hosp.sum" - did you mean "hops"?'],
    );
    const { n, value } = summarise(runs, {}, ["hosp.sum"]).measured![0]!;
    assert.deepEqual([n, value], [0, undefined]);
    assert.throws(() => compare(runs, runs, { metric: "hosp" }), /Did you mean "hops"/);
    assert.throws(() => compare(runs, runs, { metric: "hops.p50" }), /Use "hops", without/);
  });

  it("are not taken for the cluster's figures of the same name", () => {
    const run = systemResult(1, { downloads: count(7), lag: count(7), epochs: count(7) });
    const { downloads, lag } = summarise([run]);
    assert.deepEqual([downloads, lag], [undefined, undefined]);
    assert.doesNotMatch(csvLines([run])[1]!, /7/);
  });

  it("do not hide a statistic of `messages` behind a method of the same name", () => {
    const run = result(1, [], { stats: { messages: { sum: 1, ping: 4 } } });
    const { measured } = summarise([run], {}, ["messages.sum", "messages.sum.max"]);
    assert.deepEqual(measured!.map(({ value }) => value), [5, 1]);
  });

  it("may have the name of an object's property", () => {
    const all = [systemResult(1, { constructor: count(3) }), systemResult(2, {})];
    assert.equal(judge(all, "constructor.sum", "== 3").verdict, "pass");
  });
});

describe("an unfinished sample", () => {
  const runs = timed([100, 110, 120, 130, -1_500]);

  it("makes only the statistics that depend on it lower bounds", () => {
    const { failover: { all }, worst } = summarise(runs);
    assert.deepEqual(
      [all!.n, all!.unfinished, all!.p50, all!.max, all!.ci],
      [5, 1, 120, 1_500, undefined],
    );
    assert.deepEqual(all!.lowerBounds, ["mean", "p90", "max"]);
    assert.equal(worst, "5");
  });

  for (
    const [stat, threshold, verdict] of [
      ["failover.max", "< 3s", "inconclusive"],
      ["failover.max", "< 1s", "fail"],
      ["failover.max", "> 1s", "pass"],
      ["failover.max", "> 3s", "inconclusive"],
      ["failover.max", "== 2s", "inconclusive"],
      ["failover.mean", "< 3s", "inconclusive"],
      ["failover.p75", "<= 130ms", "pass"],
      ["failover.win.max", "< 3s", "inconclusive"],
      ["split.mean", "< 50%", "pass"],
      ["split.mean", "< 10%", "inconclusive"],
    ] as const
  ) {
    it(`leaves ${stat} ${threshold} with the verdict ${verdict}`, () => {
      assert.equal(judge(runs, stat, threshold).verdict, verdict);
    });
  }

  it("is stated in the message of a threshold", () => {
    assert.equal(
      judge(runs, "failover.max", "< 3s").message,
      "failover.max is > 1.5 s (5 samples from 5 runs, 1 of 5 unfinished)",
    );
  });

  it("lets compare() claim only that the other set is lower", () => {
    const cut = timed([...from(500, 7), -500]);
    const below = compare(timed(from(100, 8)), cut);
    assert.deepEqual([below.same, below.differenceIs, below.ci], [false, "at least", undefined]);
    assert.match(below.says, /A was at least 4\.8\d x faster\.$/);
    assert.equal(compare(cut, timed(from(100, 8))).differenceIs, "at most");
    for (const other of [timed(from(900, 8)), timed([...from(900, 7), -900])]) {
      for (const { same, says } of [compare(cut, other), compare(other, cut)]) {
        assert.ok(same);
        assert.match(says, /unfinished samples leave open/);
      }
    }
  });

  it("is never the lowest value of a matrix, and hides no difference between other values", () => {
    const cut = (ms: number): RunResult[] => timed(from(ms, 12).map((one) => -one));
    const rows = computeMatrixFigures([
      cut(70),
      timed(from(100, 12)),
      timed(from(200, 12)),
      cut(900),
      cut(150),
    ]);
    assert.deepEqual(rows.map(({ median }) => [median.letters, median.lowerBound]), [
      ["?", true],
      ["a", undefined],
      ["b", undefined],
      ["c", true],
      ["bc", true],
    ]);
  });

  it("of `downloads` is counted as late in the summary", () => {
    const samples = { downloads: { unit: "count", values: [], unfinished: [2] } } as const;
    const downloads = { done: 3, failed: 1, bytes: 30 };
    const run = result(1, [], { stats: { downloads, samples } });
    assert.deepEqual(summarise([run]).downloads, { ...downloads, late: 1 });
  });

  it("of `unavailable` still counts in the share of time without a tracker, and in the CSV", () => {
    const unavailable = { unit: "ms", values: [], unfinished: [2_500] } as const;
    const run = result(1, [], { stats: { samples: { unavailable } } });
    assert.deepEqual(computeMatrixFigures([[run]])[0]!.unavailable, {
      value: 0.25,
      noInterval: "too few runs",
      letters: "a",
    });
    assert.match(csvLines([run])[1]!, /,pass,1,0,2500,/);
  });

  it("is exported with its lower bound", () => {
    const run = timedResult(7, [120], [1_500]);
    assert.deepEqual(
      sampleCsvLines([run], [findMetric("failover", listRecorded([run]))], { peers: "3" }),
      [
        "name,seed,metric,value,unit,finished,peers,peer",
        "a scenario,7,failover,120,ms,true,3,",
        "a scenario,7,failover,1500,ms,false,3,",
      ],
    );
  });
});

describe("a significance test", () => {
  const letters = (a: number[], b: number[], column: "median" | "p90"): string[] =>
    computeMatrixFigures([timed(a), timed(b)]).map((row) => row[column].letters);

  it("uses all runs if only a few seeds are shared", () => {
    const { paired, same } = compare(timed(from(130, 20)), timed(from(26, 20), 19));
    assert.deepEqual([paired, same], [false, false]);
  });

  it("of a matrix includes the seeds that only one setting ran", () => {
    assert.deepEqual(letters(from(100, 1), from(900, 20), "median"), ["a", "a"]);
    assert.deepEqual(letters(from(100, 5), from(900, 20), "median"), ["a", "b"]);
  });

  it("numbers its letters after z", () => {
    const rows = computeMatrixFigures(from(1, 27).map((n) => timed(from(100 * n, 15))));
    assert.deepEqual(rows.slice(-2).map(({ median }) => median.letters), ["z", "a1"]);
  });

  it("distinguishes the p90 of ten runs with one failover each", () => {
    assert.deepEqual(letters(from(142, 10), from(2_752, 10), "p90"), ["a", "b"]);
  });

  it("distinguishes the medians of eight overlapping runs if every seed is slower", () => {
    const times = [103, 110, 118, 124, 128, 139, 146, 150];
    assert.deepEqual(letters(times, times.map((ms) => ms + 30), "median"), ["a", "b"]);
  });

  it("does not call a value the lowest if most of its runs have no samples", () => {
    const lucky = from(1, 16).map((seed) => timedResult(seed, seed <= 8 ? [70] : []));
    assert.deepEqual(
      computeMatrixFigures([lucky, timed(Array(16).fill(180))]).map((row) => row.median),
      [
        { value: 70, noInterval: "too few runs", sampledRuns: 8, letters: "?" },
        { value: 180, ci: [180, 180], letters: "a" },
      ],
    );
  });

  it("distinguishes quantiles of equal samples", () => {
    assert.deepEqual(letters(Array(100).fill(3), Array(100).fill(5), "p90"), ["a", "b"]);
  });
});

it("the default CSV keeps its columns", () => {
  assert.deepEqual(csvLines([result(1, [failover(150)])]), [
    "name,seed,mode,verdict,epochs,spurious,unavailableMs,atMs,lost,next,epoch,detectMs,prevoteMs," +
    "voteMs,registerMs,adoptMs,winMs,allMs,failoverEpochs,split,lowerBounds",
    "a scenario,1,sim,pass,2,0,148,1000,peer-1,peer-2,2,144,2,2,1,1,148,150,1,false,",
  ]);
});
