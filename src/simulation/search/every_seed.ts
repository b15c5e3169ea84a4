// Runs a test once per seed, and reports the event trace of the first seed that fails.

import process from "node:process";
import { InvalidOptionError, TroupeError } from "../../actors/mod.ts";
import { checkFunction, checkKeys } from "../../actors/validate.ts";
import { pluralize } from "../../actors/util/text.ts";
import { getPlatformHooks } from "../ambient.ts";
import type { SimulationOptions } from "../api.ts";
import { FaultPlanner } from "../nemesis/fault_planner.ts";
import {
  type RandomFaultKind,
  type RandomFaults,
  resolveRandomFaults,
} from "../nemesis/schedule.ts";
import { EXIT_FAILURES, failOnActorErrors } from "./actor_errors.ts";
import {
  checkCoverage,
  type Coverage,
  type CoverageRequirements,
  describeCoverage,
  mergeCoverage,
} from "./coverage.ts";
import { SearchProgress } from "./progress.ts";
import { runTrial, type SeedTest, type Trial, type TrialOptions } from "./trial.ts";
import {
  formatOrderings,
  iterateSeeds,
  OrderingCounter,
  type SeedRange,
  type Seen,
} from "./seeds.ts";
import {
  failureSignature,
  minimizeAcrossSeeds,
  minimizeFaults,
  minimizeSteps,
} from "./shrinking.ts";
import { formatTrace } from "../trace/failure_trace.ts";
import { escapeTraceText, formatTraceValue } from "../trace/format_value.ts";
import { formatEventCounts, type Happened, type TraceEntry } from "../trace/trace_recorder.ts";
import { WORLD_OPTIONS } from "../system.ts";
import { errorMessage, isError } from "../../actors/util/is_error.ts";

/**
 * The stop conditions of `everySeed` if the caller gives no number of seeds. It stops once fewer
 * than 1 in `rare` seeds produces a new message ordering, or after `minutes` of real time. The time
 * limit is below the five-second timeout of common test runners.
 */
const OPEN_ENDED_LIMITS = { rare: 100, minutes: 4 / 60 } as const;

/** The number of seeds of a search with random faults, unless the caller sets it. */
const DEFAULT_FAULT_SEEDS = 300;

/**
 * Before injecting random faults, `everySeed` runs the test once without faults, using this seed.
 * The events of that run determine where faults can begin in all later runs.
 */
const PROFILE_SEED = 1;

/** The characters of a replay's options, which hold up to some hundred faults. */
const MAX_REPLAY_LENGTH = 200_000;

type WorldOptions = Omit<SimulationOptions, "seed">;

/** Runs the test once, in a new world. */
type RunTest = (seed: number, options: TrialOptions) => Promise<Trial>;

/** Options of {@linkcode everySeed}, in addition to the simulation settings. */
export interface SeedOptions extends Omit<SimulationOptions, "seed"> {
  /**
   * Injects random faults into the actors: `true` for the default kinds, an array of kinds, or further
   * settings. The test first runs once without faults, to find the events at which faults can
   * begin. A seed is inconclusive, rather than failed, if a call of the test is rejected because a
   * fault made an actor unavailable. Default: `false`.
   */
  readonly faults?: boolean | readonly RandomFaultKind[] | RandomFaults;
  /**
   * Events that must occur in the run of at least one seed. Use this option to detect a test that
   * passes only because the interesting case never occurs. Each entry is a counter of
   * {@linkcode Happened}, such as `crashes`, or an event kind. Custom event kinds such as
   * `lease.taken` are allowed. Default: none.
   */
  readonly sometimes?: readonly string[];
  /**
   * Called once after all seeds pass, with the total event counts and the number of distinct
   * message orderings.
   */
  readonly onDone?: (happened: Happened, seen: Seen) => void;
  /**
   * Whether the test fails when an actor exits with an error. To decide for each exit, pass a
   * function that receives the actor's name and the error. An injected crash, or a call that fails
   * under random faults, never fails the test. By default, the test passes, so that it can exercise
   * restarts, and a warning shows the first unexpected error. `false` turns that warning off.
   */
  readonly failOnError?: boolean | ((name: string, error: Error) => boolean);
  /**
   * Whether to rerun a failing seed, to check that the failure is reproducible. Default: `true`.
   */
  readonly replay?: boolean;
  /**
   * Whether to minimize a failure by rerunning the test with fewer, shorter faults and fewer steps (see
   * {@linkcode TestWorld.step}), up to a few thousand times. If shrinking finds another seed that
   * fails with fewer steps, the error reports that other seed. Default: `true` if `faults` is
   * set, and `false` otherwise.
   */
  readonly shrink?: boolean;
}

const SEED_OPTIONS = Object.keys(
  { faults: 1, sometimes: 1, onDone: 1, failOnError: 1, replay: 1, shrink: 1 } satisfies Record<
    Exclude<keyof SeedOptions, keyof SimulationOptions>,
    1
  >,
);

/**
 * A test run by `everySeed` failed for one seed. `cause` is the test's error. The message contains
 * the event trace and the `simulate` call that replays the failure.
 */
export class SeedFailedError extends TroupeError {
  /** The error code, `seed_failed`. */
  readonly code = "seed_failed";
  /** The seed for which the test failed. */
  readonly seed: number;
  readonly #story: readonly string[];
  readonly #entries: readonly TraceEntry[];

  /** Creates the error for the run of `seed`, which failed with `cause`. */
  constructor(seed: number, cause: unknown, { story = [], deeds: entries = [], more = [] }: {
    /** The event trace, as lines of text. */
    readonly story?: readonly string[];
    /** The event trace, as structured records. */
    readonly deeds?: readonly TraceEntry[];
    /** Additional lines for the error message. */
    readonly more?: readonly string[];
  } = {}) {
    const traceLines = story.length === 0 ? [] : ["Event trace (times in virtual ms):", ...story];
    const lines = [`Seed ${seed} failed: ${errorMessage(cause)}`, ...traceLines, ...more];
    super(lines.join("\n"), { cause });
    this.seed = seed;
    this.#story = story;
    this.#entries = entries;
  }

  /** The event trace that led to the failure: one line per event, with its virtual time in ms. */
  get story(): readonly string[] {
    return this.#story;
  }

  /** The event trace as structured records, which `storyPage` in `troupe/lab` renders as HTML. */
  get deeds(): readonly TraceEntry[] {
    return this.#entries;
  }
}

/**
 * Runs `test` in a new simulated world for each seed, starting at seed 1. The search stops after
 * four seconds, or earlier if fewer than 1 in 100 seeds produces a new message ordering. With the
 * `faults` option, 300 seeds run. A summary is printed to stderr unless `onDone` is set. If stderr
 * is a terminal, a long search prints its progress every five seconds.
 *
 * @throws SeedFailedError for the first seed that fails.
 * @throws NoAnswersError if the test checks histories, but no operation received a reply.
 * @throws NeverHappenedError if an event listed in `sometimes` never occurred.
 * @throws InconclusiveError if `faults` is set, but most seeds were inconclusive.
 *
 * @example
 * ```ts
 * import { everySeed, stragglers } from "troupe/testing";
 * await everySeed((world) => world.advance(1_000), { latency: stragglers() });
 * ```
 */
export function everySeed(test: SeedTest, options?: SeedOptions): Promise<void>;
/**
 * Runs `test` in a new simulated world for each seed from 1 to `seeds`, or for a range such as `{
 * from: 1_000, minutes: 2 }`.
 *
 * @throws SeedFailedError for the first seed at which `test` throws or deadlocks, or an actor has
 * an unhandled error.
 * @throws NoAnswersError if the test checks histories, but no operation received a reply.
 * @throws NeverHappenedError if an event listed in `sometimes` never occurred.
 * @throws InconclusiveError if `faults` is set, but most seeds were inconclusive.
 * @throws InvalidOptionError if `seeds` is neither a positive integer nor a range.
 *
 * @example
 * ```ts
 * import { everySeed } from "troupe/testing";
 * await everySeed(100, async (world) => {
 *   await world.advance(1_000);
 * });
 * ```
 */
export function everySeed(
  seeds: number | SeedRange,
  test: SeedTest,
  options?: SeedOptions,
): Promise<void>;
export function everySeed(
  first: number | SeedRange | SeedTest,
  second?: SeedTest | SeedOptions,
  third?: SeedOptions,
): Promise<void> {
  return typeof first === "function" && typeof second !== "function"
    ? search(undefined, first, second)
    : search(first as number, second as SeedTest, third, true);
}

/** Throws for the first failing seed, and then checks that the runs tested enough. */
async function search(
  seeds: number | SeedRange | undefined,
  test: SeedTest,
  options: SeedOptions = {},
  hasSeedCount: boolean = false,
): Promise<void> {
  checkFunction(test, "test");
  checkKeys(options, [...WORLD_OPTIONS.filter((name) => name !== "seed"), ...SEED_OPTIONS]);
  const { sometimes = [], onDone, replay, shrink, failOnError, faults, ...world } = options;
  const randomFaults = resolveRandomFaults(faults, world.unorderedLinks);
  if (randomFaults !== undefined && world.faultSchedule !== undefined) {
    throw new InvalidOptionError("faultSchedule", "set", "no schedule together with faults");
  }
  const checkedTest: SeedTest = (testWorld) => {
    if (failOnError) failOnActorErrors(testWorld, failOnError);
    return test(testWorld);
  };
  // All seeds of a search must run the same code.
  getPlatformHooks()?.forgetEditedFiles();
  const progress = new SearchProgress("everySeed");
  const run = async (seed: number, options: TrialOptions): Promise<Trial> => {
    const trial = await runTrial(seed, checkedTest, options);
    if (trial.failure === undefined) return trial;
    let reruns = 0;
    const rerun: RunTest = (otherSeed, options) => {
      reruns++;
      progress.update(() => `seed ${seed} failed; shrinking the failure, run ${reruns}`);
      return runTrial(otherSeed, checkedTest, options);
    };
    const { startSeries, sparesRoot, ...given } = options;
    const replayed = startSeries || sparesRoot ? { ...given, faultSchedule: trial.begun } : given;
    const found: Failure = { seed, trial, world: replayed, more: [] };
    if (trial.hasStalled) throw createSeedError(found);
    // State that the first run left behind can even keep the second world from starting.
    const again = replay === false
      ? trial
      : await rerun(seed, options).catch((error) => ({ ...trial, failure: { error } }));
    const difference = findDifference(trial, again);
    if (difference !== undefined) throw createSeedError({ ...found, more: [difference] });
    if (replay) found.more.push("The same seed failed in the same way when it was replayed");
    if (!(shrink ?? randomFaults !== undefined)) throw createSeedError(found);
    throw createSeedError(await shrinkSteps(await shrinkFaults(found, rerun), rerun));
  };
  let planner: FaultPlanner | undefined;
  const optionsOf = async (seed: number): Promise<TrialOptions> => {
    if (randomFaults === undefined) return world;
    if (planner === undefined) {
      const { profile } = await run(PROFILE_SEED, { ...world, faultSchedule: [] });
      planner = new FaultPlanner(profile!, randomFaults);
    }
    const { latency = planner.latencyOf(seed) } = world;
    const { schedule, ...dense } = planner.planOf(seed);
    const faultSchedule = [...schedule, ...planner.slowCallsOf(seed)];
    // With `onGiveUp`, the root's exit ends the run. Dense crashes respect every restart limit.
    const sparesRoot = world.onGiveUp !== undefined && dense.startSeries === undefined;
    return { ...world, ...dense, sparesRoot, latency, faultSchedule };
  };
  let coverage: Coverage | undefined;
  const orders = new OrderingCounter();
  const { TROUPE_SEEDS: givenSeeds, TROUPE_SEEDS_DONE: reportFile } = process.env;
  const hashes: number[] = [];
  const isOpenEnded = !hasSeedCount && randomFaults === undefined;
  const fixedRange = hasSeedCount ? seeds! : DEFAULT_FAULT_SEEDS;
  const range = isOpenEnded ? { minutes: OPEN_ENDED_LIMITS.minutes } : fixedRange;
  const isEnough = (): boolean => isOpenEnded && orders.areRare(OPEN_ENDED_LIMITS.rare);
  const requirements = (): CoverageRequirements => ({
    sometimes,
    judgesErrors: failOnError !== undefined,
    faultLimits: planner?.describeLimits(),
  });
  const report = () => ({ orders: hashes, coverage, requirements: requirements() });
  for (const seed of iterateSeeds(range, isEnough, report)) {
    const trial = await run(seed, await optionsOf(seed));
    coverage = mergeCoverage(coverage, trial.coverage);
    orders.add(trial.order);
    if (reportFile) hashes.push(trial.order);
    progress.update(() => `ran ${pluralize(orders.seen.worlds, "seed")} without a failure`);
  }
  if (coverage === undefined) return;
  // A child process of `troupe test` runs only some of the seeds, so the command checks the
  // combined coverage instead.
  const gap = reportFile ? undefined : checkCoverage(coverage, requirements());
  if (gap !== undefined && !givenSeeds) throw gap;
  if (gap !== undefined) console.error(`Seeds ${givenSeeds}: ${gap.message}`);
  const { seen } = orders;
  if (onDone !== undefined) onDone(coverage.happened, seen);
  else if (!hasSeedCount || randomFaults !== undefined) {
    const passed = pluralize(seen.worlds - (coverage.counts.inconclusive ?? 0), "seed");
    const lines = describeCoverage(coverage, requirements());
    console.error([`${passed} passed, with ${formatOrderings(seen)}`, ...lines].join("\n"));
  }
}

/** A failed run, with the options that reproduce it and additional lines for its report. */
interface Failure {
  readonly seed: number;
  readonly trial: Trial;
  readonly world: WorldOptions;
  readonly more: string[];
}

function failsAlike(first: Trial, { failure }: Trial): boolean {
  return failure !== undefined &&
    failureSignature(failure.error) === failureSignature(first.failure?.error);
}

/** Returns the run with the fewest and shortest faults that still fails. */
async function shrinkFaults(found: Failure, rerun: RunTest): Promise<Failure> {
  const all = found.world.faultSchedule ?? [];
  if (all.length === 0) return found;
  let { seed, trial, world } = found;
  await minimizeFaults(all, async (faultSchedule) => {
    const smaller = await rerun(seed, { ...world, faultSchedule });
    if (!failsAlike(found.trial, smaller)) return false;
    [trial, world] = [smaller, { ...world, faultSchedule }];
    return true;
  });
  const needed = `${trial.injected.length} of ${pluralize(all.length, "scheduled fault")}`;
  return { seed, trial, world, more: [...found.more, `The failure needs ${needed}`] };
}

/** Returns the run with the fewest steps that still fails, possibly with another seed. */
async function shrinkSteps(found: Failure, rerun: RunTest): Promise<Failure> {
  const { seed: first, trial: { steps: all }, world } = found;
  if (all.length === 0) return found;
  let { seed, trial } = found;
  const fails = async (other: number, steps: readonly string[]): Promise<boolean> => {
    const smaller = await rerun(other, { ...world, steps });
    if (!failsAlike(found.trial, smaller)) return false;
    [seed, trial] = [other, smaller];
    return true;
  };
  const left = await minimizeSteps(all, (steps) => fails(first, steps));
  const { steps } = await minimizeAcrossSeeds({ seed, steps: left }, fails);
  const origin = seed === first ? "" : ` (seed ${first} failed first and needs ${left.length})`;
  const needed = `${steps.length} of ${all.length} steps: ${steps.map(escapeTraceText).join(", ")}`;
  const more = [...found.more, `The failure needs ${needed}${origin}`];
  return { seed, trial, world: { ...world, steps }, more };
}

function createSeedError({ seed, trial, world, more }: Failure): SeedFailedError {
  return new SeedFailedError(seed, trial.failure?.error, {
    story: trial.story,
    deeds: trial.entries,
    more: [
      ...trial.notes,
      ...trial.unsimulated,
      `Totals for this seed: ${formatEventCounts(trial.happened)}`,
      ...more,
      describeReplay(seed, world, trial.failure?.error),
    ],
  });
}

function describeReplay(seed: number, world: WorldOptions, error: unknown): string {
  if (!isError(error) || !EXIT_FAILURES.has(error.cause as object)) {
    return `Replay it with simulate(${replayOptions(`seed: ${seed}`, world)})`;
  }
  const options = replayOptions("failOnError", world);
  return `Replay it with everySeed({ from: ${seed}, to: ${seed} }, test, ${options})`;
}

/** Explains how the replay `second` differs from the failed run `first`, if it does. */
function findDifference(first: Trial, second: Trial): string | undefined {
  // The results of real calls are left out, because they often contain generated IDs or times.
  const [before, after] = [first, second].map(({ failure, entries }) =>
    [
      errorMessage(failure?.error),
      ...formatTrace(entries.map(({ outcome: _outcome, ...entry }) => entry)),
    ].join("\n")
  );
  if (second.failure !== undefined && before === after) return undefined;
  const outcome = second.failure === undefined ? "passed" : "failed differently";
  const cause = first.unsimulated[0] ?? "The test depends on something outside the simulation, " +
      "such as a file or database that is not reset, a module-level variable (isolate modules " +
      "with world.load), the real clock, or Math.random() in the test function.";
  return `This failure is not reproducible: the same seed ${outcome} when it was replayed. ${cause}`;
}

/**
 * Returns source code that starts with the property `first`. The root actor cannot be printed, so it
 * appears as the variable `root`.
 */
function replayOptions(first: string, world: WorldOptions): string {
  const { onTrace: _trace, onEvent: _event, onCrash: _crash, root, faultSchedule, ...rest } = world;
  const text = formatTraceValue(
    { first: 0, ...rest, ...(faultSchedule?.length && { faultSchedule }) },
    MAX_REPLAY_LENGTH,
  );
  return text.replace("first: 0", root === undefined ? first : `${first}, root`);
}
