// Runs a test once in a new world, and collects the outcome.

import { isAfterExit } from "../../actors/cell/lifetime.ts";
import { ActorError, TroupeError } from "../../actors/mod.ts";
import { afterEvents } from "../../actors/runtime/core/platform.ts";
import { getPlatformHooks } from "../ambient.ts";
import type { SimulationOptions } from "../api.ts";
import { formatWaits, StrayError, TimeStandsError } from "../errors.ts";
import { FailureClassifier } from "../nemesis/failure_classifier.ts";
import type { FaultPlan } from "../nemesis/fault_planner.ts";
import type { InjectedFault, Nemesis } from "../nemesis/nemesis.ts";
import type { Profile, RunFaults } from "../nemesis/profile.ts";
import { describeScheduledFault, type ScheduledFault } from "../nemesis/schedule.ts";
import { createTestWorld, internalsOf, type TestWorld } from "../simulate.ts";
import { buildFailureTrace } from "../trace/failure_trace.ts";
import { escapeTraceText, formatNames } from "../trace/format_value.ts";
import type { Happened, TraceEntry } from "../trace/trace_recorder.ts";
import { describeUnfinished, NOT_SIMULATED } from "../waits.ts";
import { type Crash, describeCrash, findUnexpectedCrash } from "./actor_errors.ts";
import { type Coverage, HistoryObserver } from "./coverage.ts";
import { StallWatchdog } from "./stall_watchdog.ts";
import { isError } from "../../actors/util/is_error.ts";

/** A test function that receives a new simulated world. The test fails if the function throws. */
export type SeedTest = (world: TestWorld) => Promise<void>;

/** The options of a world, and the settings of its seed's random faults. */
export type TrialOptions =
  & Omit<SimulationOptions, "seed">
  & Pick<FaultPlan, "startSeries">
  & Pick<RunFaults, "sparesRoot">;

export interface Trial {
  /** Undefined if the test passed, or if injected faults explain its failure. */
  readonly failure: { readonly error: unknown } | undefined;
  /** Whether the run failed because it made no progress. Each rerun would take as long to fail. */
  readonly hasStalled: boolean;
  readonly happened: Happened;
  readonly story: readonly string[];
  readonly entries: readonly TraceEntry[];
  /** Extra lines for the failure report, such as injected faults and pending work. */
  readonly notes: readonly string[];
  /** A sentence for each thing that the actors did outside the control of the seed. */
  readonly unsimulated: readonly string[];
  /** A hash of the order in which the actors received their messages. */
  readonly order: number;
  readonly coverage: Coverage;
  readonly steps: readonly string[];
  /** The scheduled faults that began. */
  readonly injected: readonly InjectedFault[];
  /** The same faults, as a schedule that repeats them. */
  readonly begun: readonly ScheduledFault[];
  /** The recording from which faults are generated, if the world has a schedule. */
  readonly profile: Profile | undefined;
}

export async function runTrial(
  seed: number,
  test: SeedTest,
  { startSeries, sparesRoot, ...options }: TrialOptions,
): Promise<Trial> {
  const watchdog = new StallWatchdog(seed, options.stallTimeout);
  const series = startSeries?.();
  const world = await createTestWorld({ ...options, seed }, { watchdog, series, sparesRoot });
  const trial = await runTest(world, test, watchdog);
  try {
    await watchdog.watch(world.close(), internalsOf(world).simulated.resources);
    return trial;
  } catch (error) {
    if (!watchdog.hasFired) throw error;
    return { ...trial, failure: trial.failure ?? { error }, hasStalled: true };
  }
}

async function runTest(world: TestWorld, test: SeedTest, watchdog: StallWatchdog): Promise<Trial> {
  const { recorder, simulated, nemesis } = internalsOf(world);
  const { resources } = simulated;
  const platformHooks = getPlatformHooks();
  let failure: Trial["failure"];
  const observer = new HistoryObserver();
  const classifier = nemesis &&
    new FailureClassifier(nemesis, (id) => nemesis.targets.isSupervised(id));
  let firstCrash: Crash | undefined;
  simulated.observeEvents((event) => {
    classifier?.observe(event);
    firstCrash ??= findUnexpectedCrash(event, world);
  });
  let stray: StrayError | undefined;
  const recordStray: typeof resources.onUncaughtError = (error, threadName) => {
    if (!isAfterExit(error)) stray ??= new StrayError(threadName, world.now, error);
  };
  resources.onUncaughtError = recordStray;
  // A failed invariant rejects every call that the test awaits, so an uncaught ("stray") error
  // fails the test immediately.
  const strayInvariant = world.always(() => stray === undefined);
  try {
    const work = platformHooks ? platformHooks.observing(observer, () => test(world)) : test(world);
    await watchdog.watch(work, resources);
  } catch (error) {
    failure = { error };
  }
  // Unhandled rejections from the last event are reported only in the next event loop iteration.
  await new Promise<void>((resolve) => afterEvents(resolve));
  strayInvariant[Symbol.dispose]();
  // If an invariant failed or an actor had an uncaught error, report that instead of the test's own
  // outcome. The test may have caught that error or thrown a different one.
  const broken = stray ?? world.world.broken;
  if (broken !== undefined) failure = { error: broken };
  // If the test passed, stop intercepting uncaught errors, so that errors during shutdown reach the
  // process. If the test failed, keep suppressing them.
  if (failure === undefined) resources.onUncaughtError = undefined;
  const inconclusiveReason = failure && broken === undefined
    ? classifier?.findInconclusiveReason(failure.error)
    : undefined;
  if (inconclusiveReason !== undefined) failure = undefined;
  const { happened, steps } = world;
  const injected = [...nemesis?.injected ?? []];
  const { cancelledAsks, world: { pauses } } = resources;
  const counts: Record<string, number> = { worlds: 1, pauses, cancelledAsks };
  if (inconclusiveReason !== undefined) counts["inconclusive"] = 1;
  if (nemesis?.isCalmed) counts["calmed"] = 1;
  if (nemesis?.hasSparedRoot) counts["sparedRoot"] = 1;
  for (const { fault } of injected) counts[fault.do] = (counts[fault.do] ?? 0) + 1;
  const passed = {
    failure,
    hasStalled: watchdog.hasFired,
    happened,
    story: [],
    entries: [],
    notes: [],
    unsimulated: [...resources.unsimulated],
    steps,
    injected,
    begun: [...nemesis?.begun ?? []],
    profile: nemesis?.profile,
    coverage: {
      happened,
      counts,
      crashes: nemesis?.targets.countCrashes() ?? {},
      inconclusiveReason,
      firstError: firstCrash && describeCrash(firstCrash, world.seed),
      names: [...new Set(resources.names)],
      // A disk fault is no mistake just because its actor, or key, has not used its disk.
      unknownTargets: simulated.targetNames.unknown.filter(({ name, call }) =>
        call !== "world.disk" ||
        !recorder.claimedNames.values().some((claimed) => `${name}/`.startsWith(`${claimed}/`))
      ),
      ...observer.totals,
    },
    order: recorder.order,
  };
  if (failure === undefined) return passed;
  const notes = [
    ...nemesis === undefined ? [] : describeFaults(nemesis, failure.error),
    ...describePendingWork(failure.error, describeUnfinished(resources.loops)),
    ...watchdog.hasFired && !(failure.error instanceof TimeStandsError)
      ? ["If the test is only slow, or awaits real I/O, increase stallTimeout."]
      : [],
    ...describeReordering([...resources.reorderedCallers]),
  ];
  return { ...passed, ...buildFailureTrace(recorder.entries, failure.error), notes };
}

function describeReordering(callers: readonly string[]): string[] {
  if (callers.length === 0) return [];
  return [
    `This seed reordered the ctx.real() calls of ${
      formatNames(callers)
    }, as a connection pool can. ` +
    "If your client keeps the order of its calls, use ctx.real(work, { ordered: true }).",
  ];
}

/** Lists the injected faults of a failed run, and points out common mistakes in the test. */
function describeFaults(nemesis: Nemesis, error: unknown): string[] {
  if (nemesis.injected.length === 0) return ["No fault was injected in this run."];
  const lines = nemesis.injected.map(({ at, fault }) =>
    `${at.toFixed(3).padStart(10)}  ${escapeTraceText(describeScheduledFault(fault))}`
  );
  const onlyDrops = nemesis.injected.every(({ fault }) => /loss|partition/.test(fault.do));
  const tcp = "The only faults were lost messages, which TCP would not lose. To leave out such " +
    'faults, set faults: ["pause", "delay", "crash"].';
  return ["Injected faults:", ...lines, ...onlyDrops ? [tcp] : [], ...hintsFor(nemesis, error)];
}

function hintsFor(nemesis: Nemesis, error: unknown): string[] {
  if (nemesis.mayHaveCaused(error)) {
    return ["A call of the test failed during a fault. If the call may fail, catch its error."];
  }
  if (error instanceof ActorError) {
    return ["The call failed although the actors had time to recover from the faults."];
  }
  // Suggest waiting for recovery with `world.calm()` only if the test's own assertion failed during
  // faults. troupe's checks, such as invariants and linearizability, must hold during faults too.
  if (!nemesis.isDisturbed || error instanceof TroupeError) return [];
  return ["If the assertion holds only after the actors have recovered, await world.calm() first."];
}

function describePendingWork(error: unknown, waits: readonly string[]): readonly string[] {
  if (!isTimeout(error)) return [];
  const { code } = error as { readonly code?: unknown };
  if (code === "start_failed") {
    return [`The actor may be waiting for real I/O during its start: ${NOT_SIMULATED}`];
  }
  return waits.length === 0 ? [] : ["Pending work:", ...formatWaits(waits)];
}

function isTimeout(error: unknown): boolean {
  if (!isError(error)) return false;
  return (error as { readonly code?: unknown }).code === "timeout" || isTimeout(error.cause);
}
