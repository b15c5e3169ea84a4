// Counts the faults, events and calls that the runs of `everySeed` exercised, and checks that a
// passing test exercised enough.

import { warnOnce } from "../../actors/validate.ts";
import { describeUnknownTarget, type FaultTarget } from "../fault_target_names.ts";
import { FAULT_KINDS, type RandomFaultKind } from "../nemesis/schedule.ts";
import { formatNames } from "../trace/format_value.ts";
import type { Happened } from "../trace/trace_recorder.ts";
import { InconclusiveError, NeverHappenedError, NoAnswersError } from "./errors.ts";

/** A required operation that never succeeds in fewer calls than this may fail by chance. */
const MIN_CONCLUSIVE_CALLS = 20;
/** In fewer runs than this, faults may be absent or end most runs early by chance. */
const MIN_CONCLUSIVE_WORLDS = 10;
/** Bounds the cost of a search whose names differ in each run. */
const MAX_KEPT_NAMES = 1_000;

const SPARED_ROOT = "Some crashes were left out, because onGiveUp ends the system if the root " +
  "gives up. To test them, raise the root's intensity, or omit onGiveUp.";

/** Counters by name. A missing counter is 0. */
type Counts<Name extends string = string> = Readonly<Partial<Record<Name, number>>>;

/** The behavior that one or more runs exercised. Plain data, so that processes can exchange it. */
export interface Coverage {
  readonly happened: Happened;
  readonly counts: Counts<
    | "worlds"
    | "pauses"
    | "cancelledAsks"
    | "inconclusive"
    | "calmed"
    | "sparedRoot"
    | RandomFaultKind
  >;
  /** For each supervised actor or group, how often it crashed after it had handled a message. */
  readonly crashes: Counts;
  /**
   * An example reason for an inconclusive run, taken from the first such run. A run is inconclusive
   * if it failed only because an injected fault made an actor unavailable.
   */
  readonly inconclusiveReason?: string | undefined;
  /** The first error with which an actor's own code crashed, as a sentence. */
  readonly firstError?: string | undefined;
  /** The names of the threads, and of the actors that used a disk. */
  readonly names: readonly string[];
  /** The targets of the test's own faults whose names no run had. */
  readonly unknownTargets: readonly FaultTarget[];
  /** Number of histories that were checked for linearizability. */
  readonly histories: number;
  /** Number of recorded calls, by operation. */
  readonly calls: Counts;
  /** Number of recorded calls that succeeded, by operation. */
  readonly replies: Counts;
  /** The operations that the workload declared. Each must succeed in at least one run. */
  readonly required: readonly string[];
}

/** The requirements that the runs of `everySeed` must meet together, in addition to passing. */
export interface CoverageRequirements {
  /** Events that must have occurred. */
  readonly sometimes?: readonly string[];
  /** Whether the test has said if the errors of actors are intended. */
  readonly judgesErrors?: boolean;
  /** Lines that list the actors that random faults cannot target. Set only with random faults. */
  readonly faultLimits?: readonly string[] | undefined;
}

/**
 * Counts the operations that a test records for linearizability checks, how many of them succeeded,
 * and how many such checks the test runs.
 */
export class HistoryObserver {
  readonly #calls = new Map<string, number>();
  readonly #replies = new Map<string, number>();
  readonly #required = new Set<string>();
  #histories = 0;

  /** Counts a linearizability check. */
  checked(): void {
    this.#histories++;
  }

  called(operation: string, succeeded: boolean): void {
    this.#calls.set(operation, (this.#calls.get(operation) ?? 0) + 1);
    this.#replies.set(operation, (this.#replies.get(operation) ?? 0) + Number(succeeded));
  }

  /** Records that `operation` must succeed in at least one run. */
  required(operation: string): void {
    this.#required.add(operation);
  }

  get totals(): Pick<Coverage, "histories" | "calls" | "replies" | "required"> {
    return {
      histories: this.#histories,
      calls: Object.fromEntries(this.#calls),
      replies: Object.fromEntries(this.#replies),
      required: [...this.#required],
    };
  }
}

export function mergeCoverage(a: Coverage | undefined, b: Coverage): Coverage {
  if (a === undefined) return b;
  const names = new Set([...a.names, ...b.names]);
  const targets = new Map([...a.unknownTargets, ...b.unknownTargets].map((one) => [one.name, one]));
  return {
    happened: addCounts(a.happened, b.happened) as Happened,
    counts: addCounts(a.counts, b.counts),
    crashes: addCounts(a.crashes, b.crashes),
    inconclusiveReason: a.inconclusiveReason ?? b.inconclusiveReason,
    firstError: a.firstError ?? b.firstError,
    names: [...names].slice(0, MAX_KEPT_NAMES),
    unknownTargets: [...targets.values()].filter(({ name }) => !names.has(name))
      .slice(0, MAX_KEPT_NAMES),
    histories: a.histories + b.histories,
    calls: addCounts(a.calls, b.calls),
    replies: addCounts(a.replies, b.replies),
    required: [...new Set([...a.required, ...b.required])],
  };
}

function addCounts(a: Counts, b: Counts): Counts {
  const sum = new Map(Object.entries(a));
  for (const [name, count = 0] of Object.entries(b)) sum.set(name, (sum.get(name) ?? 0) + count);
  return Object.fromEntries(sum);
}

/**
 * Checks that the passing runs of a test exercised enough behavior, such as the required events and
 * operations. Returns an error that describes the gap, or `undefined` if there is none. Some gaps
 * may be intentional, such as a single operation that never succeeded, and only print a warning.
 */
export function checkCoverage(
  coverage: Coverage,
  { sometimes = [], judgesErrors, faultLimits }: CoverageRequirements,
): Error | undefined {
  const { firstError, names, unknownTargets: [unknown] } = coverage;
  if (firstError !== undefined && !judgesErrors) {
    warnOnce(`${firstError}. Set failOnError to true, or to false if such errors are intended.`);
  }
  // If some names were not kept, the target may have been one of them.
  if (unknown !== undefined && names.length < MAX_KEPT_NAMES) {
    return new InconclusiveError(
      `All runs passed, but a fault had no effect. ${describeUnknownTarget(unknown, names)}`,
    );
  }
  const gap = faultLimits && checkFaults(coverage, faultLimits);
  if (gap !== undefined) return gap;
  const missing = sometimes.filter((event) => !(coverage.happened[event]! > 0));
  if (missing.length > 0) return new NeverHappenedError(missing, coverage.happened);
  return checkReplies(coverage);
}

/**
 * Returns an error if no run had an injected fault, or if most runs were inconclusive (they failed
 * only because a fault made an actor unavailable).
 */
function checkFaults(coverage: Coverage, limits: readonly string[]): Error | undefined {
  const { worlds = 0, inconclusive = 0 } = coverage.counts;
  if (worlds < MIN_CONCLUSIVE_WORLDS) return undefined;
  if (2 * inconclusive > worlds) return new InconclusiveError(describeInconclusive(coverage));
  if (FAULT_KINDS.some((kind) => coverage.counts[kind])) return undefined;
  return new InconclusiveError(
    ["No fault could be injected.", ...adviseOnNoFaults(coverage), ...limits].join(" "),
  );
}

/** Returns the likely reasons why no run had an injected fault, with their remedies. */
function adviseOnNoFaults({ counts, crashes }: Coverage): string[] {
  const noTargets = "Crashes need supervised actors, and other faults need actors that handle " +
    "messages in worker threads.";
  if (!counts.calmed) return [noTargets];
  const earlyCalm = "world.calm() ends the faults, and may have come before the actors' work " +
    "began. To let sent messages and timers run first, await world.advance(ms) before calm().";
  const hasSupervisedActors = Object.keys(crashes).length > 0;
  return hasSupervisedActors ? [earlyCalm] : [noTargets, earlyCalm];
}

function describeInconclusive({ counts, inconclusiveReason }: Coverage): string {
  return `${counts.inconclusive} of ${counts.worlds} seeds were inconclusive, for example because ` +
    `${inconclusiveReason}. Catch the errors of calls that may fail, and supervise actors that ` +
    "may crash.";
}

/**
 * Checks that the operations that a test recorded for linearizability checks were not all failures.
 * Returns an error if no operation ever succeeded, or if a required operation never succeeded. Only
 * warns about any other operation that never succeeded.
 */
function checkReplies({ histories, calls, replies, required }: Coverage): Error | undefined {
  if (histories === 0) return undefined;
  const failing = Object.keys(calls).filter((name) => replies[name] === 0);
  if (failing.length === Object.keys(calls).length) return new NoAnswersError();
  const fatal = failing.filter((name) =>
    required.includes(name) && calls[name]! >= MIN_CONCLUSIVE_CALLS
  );
  if (fatal.length > 0) return new NoAnswersError(fatal);
  for (const name of failing) {
    warnOnce(`No recorded call to ${name} succeeded, so the histories show nothing about it`);
  }
  return undefined;
}

/** Returns the summary lines that state which failures the runs did and did not exercise. */
export function describeCoverage(
  coverage: Coverage,
  { faultLimits }: CoverageRequirements,
): string[] {
  const { happened, counts, crashes } = coverage;
  const spared = Object.keys(crashes).filter((name) => crashes[name] === 0).sort();
  const untried = Object.entries({
    "no message was lost": happened.lost,
    "no actor was paused": counts.pauses,
    "no actor crashed": happened.crashes || happened.errors || happened["fault.crash"],
    "no ask timed out": counts.cancelledAsks,
  }).filter(([, count]) => !count).map(([text]) => text);
  const advice = faultLimits === undefined ? " To inject faults, set faults: true." : "";
  const injected = FAULT_KINDS.flatMap((kind) => counts[kind] ? `${counts[kind]} ${kind}` : []);
  return [
    ...(injected.length > 0 ? [`Injected faults: ${injected.join(", ")}.`] : []),
    ...(counts.inconclusive ? [describeInconclusive(coverage)] : []),
    ...(untried.length > 0 ? [`Not tested: ${untried.join(", ")}.${advice}`] : []),
    ...(spared.length > 0
      ? [`Never crashed after handling a message: ${formatNames(spared, Infinity)}.`]
      : []),
    ...(counts.sparedRoot ? [SPARED_ROOT] : []),
    ...faultLimits ?? [],
  ];
}
