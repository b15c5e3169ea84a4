import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { RunResult } from "../../../../src/lab/run/mod.ts";
import { compare } from "../../../../src/lab/summary/compare.ts";
import { computeMatrixFigures } from "../../../../src/lab/summary/matrix.ts";
import { summarise } from "../../../../src/lab/summary/summarise.ts";
import {
  describeEvidence,
  describeSampleCount,
  describeUncertainty,
  formatEstimate,
  formatValue,
} from "../../../../src/lab/core/statistics/format.ts";
import {
  measureStat,
  parseStat,
  type StatValue,
} from "../../../../src/lab/core/statistics/stat.ts";
import type { Unit } from "../../../../src/lab/core/statistics/metrics.ts";
import { costly } from "../../../support/costly.ts";
import { result, systemResult, timedResult } from "../../summary/results.ts";
import { listSamples } from "../../../../src/lab/summary/read_samples.ts";

const upTo = (n: number): number[] => Array.from({ length: n }, (_, i) => i + 1);

/** One run for each list of samples of the metric `x`. */
const runsOf = (lists: number[][], unit: Unit = "ms", firstSeed = 0): RunResult[] =>
  lists.map((values, i) => systemResult(firstSeed + i, { x: { unit, values, unfinished: [] } }));

const oneEach = (values: number[]): number[][] => values.map((value) => [value]);

function measure(suffix: string, lists: number[][], unit: Unit = "ms"): StatValue {
  return measureStat(
    parseStat(`x.${suffix}`, new Map([["x", unit]])),
    listSamples(runsOf(lists, unit), "x"),
  );
}

const rounded = (ci: readonly number[] | undefined): number[] | undefined =>
  ci?.map((end) => Number(end.toFixed(2)));

describe("the interval of a mean", () => {
  it("is Student's t interval for symmetric runs, however often a run repeats its sample", () => {
    // 5.5 ± 2.262 * 3.028 / sqrt(10)
    for (const copies of [1, 50]) {
      const { ci } = measure("mean", upTo(10).map((value) => Array(copies).fill(value)));
      assert.deepEqual(rounded(ci), [3.33, 7.67]);
    }
  });

  it("reaches further toward a long tail", () => {
    for (const sign of [1, -1]) {
      const { value, ci } = measure("mean", oneEach([...upTo(9), 30].map((x) => 100 + sign * x)));
      const [below, above] = [value! - ci![0], ci![1] - value!];
      assert.ok((above / below) ** sign > 1.5, `${below} below, ${above} above`);
    }
  });

  it("stays within the possible values", () => {
    const rare = [0.5, ...Array(9).fill(0)];
    assert.equal(measure("mean", oneEach(rare), "count").ci![0], 0);
    assert.equal(measure("mean", oneEach(rare.map((x) => 1 - x)), "part").ci![1], 1);
    assert.ok(measure("mean", oneEach(rare.map((x) => -x))).ci![0] < 0);
  });

  costly.test("is exact for samples that are all 0 or 1, however often a run repeats its sample", () => {
    for (
      const [failures, runs, ...exact] of [
        [0, 20, 0, 0.17],
        [3, 20, 0.03, 0.38],
        [2, 12, 0.02, 0.48],
        [12, 12, 0.74, 1],
        [5_000, 10_000, 0.49, 0.51],
      ] as const
    ) {
      for (const [unit, copies] of [["count", 1], ["part", 5]] as const) {
        const lists = upTo(runs).map((n) => Array(copies).fill(n <= failures ? 1 : 0));
        const { ci, noInterval } = measure("mean", lists, unit);
        // A count that is always 1 is not limited to 1.
        if (unit === "count" && failures === runs) assert.equal(noInterval, "no variation");
        else assert.deepEqual(rounded(ci), exact);
      }
    }
    const zeros = oneEach(Array(20).fill(0));
    assert.deepEqual(rounded(measure("sum", zeros, "count").ci), [0, 3.37]);
    assert.equal(measure("mean", zeros, "ms").noInterval, "no variation");
  });

  it("stays near the exact interval if a few runs are much slower", () => {
    for (const [slow, exact] of [[2, 317], [3, 379], [4, 437]] as const) {
      const [, high] = measure("mean", oneEach(upTo(20).map((n) => n <= slow ? 1_000 : 0))).ci!;
      assert.ok(high > exact && high < 1.2 * exact, `${slow} slow runs: ${high}`);
    }
  });

  it("needs ten runs with samples that differ", () => {
    assert.equal(measure("mean", [...upTo(9).map(upTo), [], []]).noInterval, "too few runs");
    const equal = upTo(12).map((n) => Array(n).fill(0.1));
    assert.equal(measure("mean", equal).noInterval, "no variation");
  });

  it("scales to a total, for which a run without samples counts as 0", () => {
    const lists = upTo(10).map((n) => Array(n - 1).fill(2));
    assert.deepEqual(rounded(measure("n", lists).ci), [23.34, 66.66]);
    assert.deepEqual(rounded(measure("sum", lists).ci), [46.68, 133.32]);
  });

  it("applies to the rates of a matrix", () => {
    const runs = upTo(10).map((n) =>
      result(n, [], { stats: { spurious: n, unavailable: 1_000 * n } })
    );
    const { needless, unavailable } = computeMatrixFigures([runs])[0]!;
    assert.deepEqual([rounded(needless.ci), rounded(unavailable.ci)], [[20, 46], [0.33, 0.77]]);
  });
});

describe("the interval of a percentile", () => {
  it("lies between the order statistics of the binomial tables", () => {
    assert.deepEqual(measure("p50", oneEach(upTo(20))).ci, [6, 15]);
    assert.deepEqual(measure("p50", oneEach(upTo(100))).ci, [40, 61]);
    assert.deepEqual(measure("p50", upTo(20).map((value) => Array(30).fill(value))).ci, [6, 15]);
  });

  it("needs enough runs to reach the tail", () => {
    for (const suffix of ["p10", "p90"]) {
      assert.equal(measure(suffix, oneEach(upTo(35))).noInterval, "too few runs");
    }
    assert.deepEqual(measure("p90", oneEach(upTo(36))).ci, [29, 36]);
  });

  it("uses all samples if at least 20 runs are alike", () => {
    assert.equal(measure("p99", Array(19).fill(upTo(1_000))).noInterval, "too few runs");
    assert.deepEqual(measure("p99", Array(20).fill(upTo(1_000))).ci, [989, 992]);
  });

  it("is absent if its upper end is unfinished", () => {
    const medianOf = (finished: number): StatValue => {
      const runs = upTo(20).map((n) =>
        n <= finished ? timedResult(n, [n]) : timedResult(n, [], [n])
      );
      return measureStat(parseStat("failover.p50"), listSamples(runs, "failover"));
    };
    assert.deepEqual(medianOf(15).ci, [6, 15]);
    assert.deepEqual([medianOf(14).value, medianOf(14).noInterval], [10.5, "unfinished"]);
  });

  it("does not exist for a minimum or maximum", () => {
    for (const suffix of ["min", "max"]) {
      const { ci, noInterval } = measure(suffix, oneEach(upTo(50)));
      assert.deepEqual([ci, noInterval], [undefined, undefined]);
    }
  });
});

it("a summary has the same intervals for `failover` with and without `measure`", () => {
  const runs = upTo(40).map((n) => timedResult(n, n % 10 === 0 ? [] : [100 + n, 102 + n]));
  const { failover: { all }, measured } = summarise(runs, {}, ["failover.mean", "failover.p50"]);
  assert.ok(all!.ci && all!.intervals!.p50);
  assert.deepEqual(measured!.map(({ ci }) => ci), [all!.ci, all!.intervals!.p50]);
  assert.deepEqual([all!.n, all!.sampledRuns], [72, 36]);
});

it("a matrix counts the runs with samples whenever a run has none", () => {
  const stat = parseStat("x.mean", new Map([["x", "ms"]]));
  const settings = [oneEach(upTo(20)), [...oneEach(upTo(19)), []]].map((lists) => runsOf(lists));
  const cells = computeMatrixFigures(settings, [stat]).map(({ measured }) => measured!["x.mean"]!);
  assert.deepEqual(cells.map(({ sampledRuns, letters }) => [sampledRuns, letters]), [
    [undefined, "a"],
    [19, "a"],
  ]);
});

it("a run that took no time has no rate", () => {
  assert.deepEqual(computeMatrixFigures([[result(1, [], { ms: 0 })]])[0]!.needless, {
    letters: "",
  });
  assert.equal(summarise([result(1, [], { ms: 0 })]).spurious.perHour, 0);
});

it("the evidence and the uncertainty of a value have descriptions", () => {
  assert.deepEqual(
    [{ n: 0 }, { n: 3 }, { n: 3, sampledRuns: 2 }].map((one) => describeEvidence(one, 4)),
    [
      "no samples",
      "3 samples",
      "3 samples from only 2 of 4 runs",
    ],
  );
  assert.equal(describeSampleCount(1, 0), "1 sample");
  const all = [{}, { ci: [1, 2] }, { noInterval: "no variation" }] as const;
  assert.deepEqual(all.map((one) => describeUncertainty(one, String)), [
    "",
    "95% interval 1 to 2",
    "no interval: same result in every run",
  ]);
});

describe("compare()", () => {
  const of = (a: number[][], b: number[][], firstSeed = 100) =>
    compare(runsOf(a), runsOf(b, "ms", firstSeed), { metric: "x" });

  it("counts runs, not samples", () => {
    const many = (from: number): number[] => upTo(100).map((n) => from + n);
    const { enough, same, needed, ci } = of([0, 1, 2].map(many), [900, 901, 902].map(many));
    assert.deepEqual([enough, same, needed, ci], [false, true, 4, undefined]);
    assert.equal(of([many(0)], oneEach(many(900))).enough, false);
  });

  it("gives the textbook interval for ten runs, and only a verdict for fewer", () => {
    const shifted = (n: number) => of(oneEach(upTo(n)), oneEach(upTo(n).map((x) => x + 20)));
    // 20 ± 2.101 * 3.028 * sqrt(2 / 10)
    assert.deepEqual(rounded(shifted(10).ci), [17.16, 22.84]);
    assert.deepEqual([shifted(5).same, shifted(5).ci], [false, undefined]);
  });

  it("compares settings in which every run has the same result", () => {
    const constant = (value: number, copies = 1): number[][] =>
      Array(10).fill(Array(copies).fill(value));
    const { ci, says } = of(constant(0), constant(5));
    assert.deepEqual([ci, says], [[5, 5], "x: A was lower, 0 compared with 5 ms."]);
    for (const firstSeed of [0, 100]) {
      assert.ok(of(constant(0.1), constant(0.1, 30), firstSeed).same, "rounding is no difference");
    }
  });
});

it("an interval repeats a unit only if it differs from that of the value", () => {
  const format = (unit: Unit) => (value: number) => formatValue(value, unit);
  assert.equal(formatEstimate(143, [138, 150], format("ms")), "143 ms (138..150)");
  assert.equal(formatEstimate(-1, [-2.5, 1], format("count")), "-1 (-2.5..1)");
  assert.equal(formatEstimate(1_024, [900, 2_048], format("bytes")), "1.0 KiB (900 B..2.0 KiB)");
});
