// Draws runs from distributions with a known mean and known quantiles, and counts how often the
// lab's intervals and tests are right.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Draws } from "../../../../src/simulation/draws.ts";
import type { RunResult, Samples } from "../../../../src/lab/core/results/run_result.ts";
import { compare } from "../../../../src/lab/summary/compare.ts";
import { computeMatrixFigures } from "../../../../src/lab/summary/matrix.ts";
import { listRecorded } from "../../../../src/lab/core/statistics/metrics.ts";
import { measureStat, parseStat } from "../../../../src/lab/core/statistics/stat.ts";
import { budget } from "../../../support/budget.ts";
import { differInLetters, systemResult } from "../../summary/results.ts";
import { listSamples } from "../../../../src/lab/summary/read_samples.ts";

/** Returns the next uniform number from 0 to 1. */
type Random = () => number;

interface Population {
  readonly mean: number;
  readonly p50: number;
  readonly p90: number;
  /** Draws the samples of one run. */
  draw(random: Random): number[];
}

const exponential = (random: Random): number => -100 * Math.log(1 - random());
const normal = (random: Random): number =>
  Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
const repeat = <T>(n: number, create: (i: number) => T): T[] =>
  Array.from({ length: n }, (_, i) => create(i));

const EXPONENTIAL = { mean: 100, p50: 100 * Math.LN2, p90: 100 * Math.LN10 };
const SIGMA = 0.75;
const LOGNORMAL = {
  mean: 100 * Math.exp(SIGMA ** 2 / 2),
  p50: 100,
  p90: 100 * Math.exp(1.2816 * SIGMA),
};

const POPULATIONS = {
  "one skewed sample per run": { ...EXPONENTIAL, draw: (random) => [exponential(random)] },
  "independent samples in a run": {
    ...EXPONENTIAL,
    draw: (random) => repeat(8, () => exponential(random)),
  },
  "nearly equal samples in a run": {
    ...EXPONENTIAL,
    draw(random) {
      const outage = exponential(random);
      return repeat(8, () => outage * (0.995 + random() / 100));
    },
  },
  "0 to 11 related samples in a run": {
    ...LOGNORMAL,
    draw(random) {
      const shared = normal(random);
      return repeat(
        Math.floor(12 * random()),
        () => 100 * Math.exp(SIGMA * Math.SQRT1_2 * (shared + normal(random))),
      );
    },
  },
} satisfies Record<string, Population>;

const TRIALS = budget(200, 1_000);
const UNITS = new Map([["wait", "ms" as const]]);

function createRandom(key: string): Random {
  const draws = new Draws(key);
  let next = 0;
  return () => draws.at(next++, 0);
}

/** Multiplies each sample by `factor`. A sample above `cutoff` is unfinished. */
function drawRuns(
  { draw }: Population,
  random: Random,
  count: number,
  { firstSeed = 0, factor = 1, cutoff = Infinity } = {},
): RunResult[] {
  return repeat(count, (i) => {
    const all = draw(random).map((value) => factor * value);
    const values = all.filter((value) => value <= cutoff);
    const unfinished = repeat(all.length - values.length, () => cutoff);
    return systemResult(firstSeed + i, { wait: { unit: "ms", values, unfinished } });
  });
}

/** Returns the share of trials in which `trial` returns true. */
function shareOf(trial: () => boolean, trials = TRIALS): number {
  return repeat(trials, trial).filter(Boolean).length / trials;
}

/** Allows for two standard errors of a share of 5%, so that more trials make the limits stricter. */
const TOLERANCE = 2 * Math.sqrt(0.05 * 0.95 / TRIALS);

function assertWithin(share: number, least: number, most: number, what: string): void {
  assert.ok(
    share >= least - TOLERANCE && share <= most + TOLERANCE,
    `${what}: ${share}, expected ${least} to ${most}`,
  );
}

for (const [name, population] of Object.entries<Population>(POPULATIONS)) {
  describe(`with ${name}`, () => {
    /** Returns whether each trial's interval covers the truth. Omits trials without an interval. */
    const cover = (suffix: "mean" | "p50" | "p90", runs: number, cutoff = Infinity): boolean[] => {
      const random = createRandom(`${name} ${suffix} ${runs}`);
      const stat = parseStat(`wait.${suffix}`, UNITS);
      return repeat(
        TRIALS,
        () =>
          measureStat(stat, listSamples(drawRuns(population, random, runs, { cutoff }), "wait")),
      )
        .flatMap(({ ci, noInterval }) => {
          assert.notEqual(ci === undefined, noInterval === undefined);
          return ci ? [ci[0] <= population[suffix] && population[suffix] <= ci[1]] : [];
        });
    };

    it("five runs are too few for an interval, and ten are too few for a tail", () => {
      assert.deepEqual(cover("p90", 10), []);
      const runs = drawRuns(population, createRandom(name), 5);
      for (const suffix of ["mean", "p50", "p90"]) {
        const { ci, noInterval } = measureStat(
          parseStat(`wait.${suffix}`, UNITS),
          listSamples(runs, "wait"),
        );
        assert.deepEqual([ci, noInterval], [undefined, "too few runs"]);
      }
    });

    it("about 95% of the intervals cover the truth", () => {
      const experiments = [
        ["mean", 12],
        ["mean", 30],
        ["p50", 12],
        ["p50", 30],
        ["p90", 50],
      ] as const;
      for (const [suffix, runs] of experiments) {
        const covered = cover(suffix, runs);
        assert.ok(covered.length > 0.85 * TRIALS, `${covered.length} intervals of ${suffix}`);
        const share = covered.filter(Boolean).length / covered.length;
        assertWithin(share, 0.94, 0.995, `${suffix} of ${runs} runs`);
      }
    });

    it("few intervals miss the truth, if the runs barely reach a tail or do not finish", () => {
      const experiments = [
        ["p90", 20, Infinity],
        ["mean", 10, population.p90],
        ["p50", 10, population.p90],
        ["p50", 30, 1.5 * population.p50],
      ] as const;
      for (const [suffix, runs, cutoff] of experiments) {
        const misses = cover(suffix, runs, cutoff).filter((isCovered) => !isCovered).length;
        assertWithin(misses / TRIALS, 0, 0.06, `${suffix} of ${runs} runs up to ${cutoff}`);
      }
    });

    const differs = (random: Random, ofA: number, ofB: number, options: object): boolean =>
      !compare(
        drawRuns(population, random, ofA, { ...options, firstSeed: 0, factor: 1 }),
        drawRuns(population, random, ofB, options),
        { metric: "wait" },
      ).same;

    it("equal settings differ in at most about 5% of the comparisons", () => {
      const random = createRandom(`${name} equal`);
      const unpaired = { firstSeed: 100 };
      for (
        const [ofA, ofB, least, options] of [
          [5, 5, 0, unpaired],
          [5, 40, 0, unpaired],
          [20, 20, 0.035, unpaired],
          [7, 7, 0, {}],
          [20, 20, 0.035, {}],
          [10, 10, 0, { ...unpaired, cutoff: 1.5 * population.p90 }],
        ] as const
      ) {
        const share = shareOf(() => differs(random, ofA, ofB, options));
        assertWithin(share, least, 0.055, `${ofA} and ${ofB} runs, ${JSON.stringify(options)}`);
      }
    });

    it("a comparison finds a real difference, and its interval covers that difference", () => {
      const random = createRandom(`${name} different`);
      for (const firstSeed of [0, 100]) {
        const comparisons = repeat(TRIALS, () =>
          compare(
            drawRuns(population, random, 30),
            drawRuns(population, random, 30, { firstSeed, factor: 3 }),
            { metric: "wait" },
          ));
        const truth = 2 * population.mean;
        const found = comparisons.filter(({ same }) => !same).length;
        const covered = comparisons.filter(({ ci }) => ci![0] <= truth && truth <= ci![1]).length;
        assertWithin(found / TRIALS, 0.9, 1, "found");
        assertWithin(covered / TRIALS, 0.94, 0.99, "covered");
      }
    });

    it("a matrix separates equal settings in at most about 5% of its columns, and finds a slow one", () => {
      const random = createRandom(`${name} matrix`);
      for (const stat of ["wait.mean", "wait.p50"].map((one) => parseStat(one, UNITS))) {
        const lettersOf = (factors: number[], runs: number, cutoff = Infinity): string[] =>
          computeMatrixFigures(
            factors.map((factor) => drawRuns(population, random, runs, { factor, cutoff })),
            [stat],
          ).map(({ measured }) => measured![stat.name]!.letters);
        for (const cutoff of [Infinity, 1.5 * population.p90]) {
          const share = shareOf(() => lettersOf([1, 1, 1], 15, cutoff).join().includes("b"));
          assertWithin(share, 0, 0.06, `${stat.name} up to ${cutoff}`);
        }
        const found = shareOf(() => !lettersOf([1, 1, 4], 30)[2]!.includes("a"), TRIALS / 5);
        assertWithin(found, 0.85, 1, `${stat.name} found`);
      }
    });
  });
}

/** A setting, and the true value of the statistic that a case examines. */
interface Setting {
  readonly truth: number;
  draw(random: Random): Samples;
}

interface HardCase {
  readonly suffix: "mean" | "p50" | "p90";
  readonly runs: number;
  /** A setting, a setting with the same true value, and a setting with a higher one. */
  readonly settings: readonly [base: Setting, equal: Setting, higher: Setting];
}

const times = (values: number[], unfinished: number[] = []): Samples => ({
  unit: "ms",
  values,
  unfinished,
});

const steady = (ms: number): Setting => ({
  truth: ms,
  draw: (random) => times([ms + normal(random)]),
});

const skewed = (truth: number): Setting => ({
  truth,
  draw: (random) => times([exponential(random)]),
});

/** One run in five is slow. */
const sometimesSlow = (mean: number): Setting => ({
  truth: mean,
  draw: (random) => times([normal(random) + (random() < 0.2 ? 5 * mean - 400 : 100)]),
});

const failing = (rate: number): Setting => ({
  truth: rate,
  draw: (random) => ({ unit: "part", values: [random() < rate ? 1 : 0], unfinished: [] }),
});

/**
 * A client calls in a loop, so a run has 1 to 30 samples, in inverse proportion to its latency. The
 * logarithm of the latency is uniform, and the latency is scaled so that the statistic is `truth`.
 */
const closedLoop = (suffix: "mean" | "p50", truth: number): Setting => ({
  truth,
  draw(random) {
    const unscaled = { mean: 30 * Math.log(30) / 29, p50: 60 / 31 }[suffix];
    const latency = 30 ** random();
    return times(repeat(Math.floor(30 / latency + random()), () => latency * truth / unscaled));
  },
});

const withOpenCall = (median: number): Setting => ({
  truth: median,
  draw(random) {
    const [open, ...finished] = repeat(15, () => median * (0.5 + random()));
    return times(finished, [open! * random()]);
  },
});

const HARD_CASES: Record<string, HardCase> = {
  "equal means and different shapes": {
    suffix: "mean",
    runs: 50,
    settings: [sometimesSlow(150), steady(150), steady(230)],
  },
  "equal medians and different shapes": {
    suffix: "p50",
    runs: 30,
    settings: [skewed(EXPONENTIAL.p50), steady(EXPONENTIAL.p50), steady(170)],
  },
  "equal tails and different medians": {
    suffix: "p90",
    runs: 40,
    settings: [skewed(EXPONENTIAL.p90), steady(EXPONENTIAL.p90), steady(700)],
  },
  "means of very unequal numbers of samples": {
    suffix: "mean",
    runs: 30,
    settings: [closedLoop("mean", 50), steady(50), closedLoop("mean", 150)],
  },
  "medians of very unequal numbers of samples": {
    suffix: "p50",
    runs: 20,
    settings: [closedLoop("p50", 50), steady(50), closedLoop("p50", 400)],
  },
  "rare failures": {
    suffix: "mean",
    runs: 30,
    settings: [failing(0.05), failing(0.05), failing(0.5)],
  },
  "one open call in each run": {
    suffix: "p50",
    runs: 12,
    settings: [withOpenCall(10), withOpenCall(10), withOpenCall(15)],
  },
};

const covers = (ci: readonly [number, number] | undefined, truth: number): boolean =>
  ci !== undefined && ci[0] <= truth && truth <= ci[1];

/** Compares two settings with `compare` and with a matrix, and checks that the two agree. */
function runTrial({ suffix, runs, settings: [base] }: HardCase, other: Setting, random: Random) {
  const firstSeed = random() < 0.5 ? 0 : runs;
  const a = repeat(runs, (i) => systemResult(i, { wait: base.draw(random) }));
  const b = repeat(runs, (i) => systemResult(firstSeed + i, { wait: other.draw(random) }));
  const stat = parseStat(`wait.${suffix}`, listRecorded(a));
  const [ofA, ofB] = computeMatrixFigures([a, b], [stat]).map((row) => row.measured![stat.name]!);
  const comparison = compare(a, b, { metric: "wait" });
  const differs = differInLetters(ofA!.letters, ofB!.letters);
  assert.deepEqual({ ...comparison.a.intervals, mean: comparison.a.ci }[suffix], ofA!.ci);
  if (suffix === "mean") assert.equal(comparison.same, !differs);
  if (comparison.differenceIs === "unknown") assert.ok(comparison.same);
  return {
    differs,
    coversValue: covers(ofA!.ci, base.truth),
    coversDifference: covers(comparison.ci, other.truth - base.truth),
  };
}

for (const [name, hardCase] of Object.entries(HARD_CASES)) {
  it(`compare() and a matrix keep their coverage, error rate and power with ${name}`, () => {
    const random = createRandom(name);
    const [, equal, higher] = hardCase.settings;
    const ofEqual = repeat(TRIALS, () => runTrial(hardCase, equal, random));
    const ofHigher = repeat(TRIALS / 2, () => runTrial(hardCase, higher, random));
    const all = [...ofEqual, ...ofHigher];
    const rate = (trials: typeof all, outcome: keyof typeof all[number]): number =>
      trials.filter((trial) => trial[outcome]).length / trials.length;
    assertWithin(rate(ofEqual, "differs"), 0, 0.055, "false differences");
    assertWithin(rate(ofHigher, "differs"), 0.85, 1, "power");
    assertWithin(rate(all, "coversValue"), 0.94, 1, "coverage of the value");
    if (hardCase.suffix === "mean") {
      assertWithin(rate(all, "coversDifference"), 0.94, 1, "coverage of the difference");
    }
  });
}
