// Summarizes the runs of one schedule: verdict, checks, failover statistics and notes.

import { InvalidOptionError } from "../../actors/mod.ts";
import { DEFAULT_PEERS } from "../../p2p/cluster/targets.ts";
import { INVARIANT_NAMES } from "../cluster/checks/elections.ts";
import {
  type CheckResult,
  measuredMs,
  type Mode,
  type RunResult,
  type RunStats,
  type SystemStats,
  type Verdict,
  WORK_FIRED,
} from "../core/results/run_result.ts";
import type { ClusterPlan, Span } from "../core/schedule/schedule.ts";
import { mean } from "../core/statistics/descriptive.ts";
import { type Distribution, distributionOf } from "../core/statistics/distribution.ts";
import {
  atLowerBounds,
  FAILOVER_PHASES,
  type FailoverPart,
  listRecorded,
} from "../core/statistics/metrics.ts";
import { lookUpStat, measureStat, type StatValue } from "../core/statistics/stat.ts";
import { collectNotes } from "./summary_notes.ts";
import { timersOf } from "../../distributed/election/mod.ts";
import { listSamples, readSamples } from "./read_samples.ts";

/** The results of one check across all runs. */
export interface CheckSummary {
  /** Name of the check. */
  readonly check: string;
  /** The name to display, if it differs from `check`. See {@linkcode CheckResult.label}. */
  readonly label?: string;
  /** Number of runs that passed the check. */
  readonly pass: number;
  /** Number of runs that failed the check. */
  readonly fail: number;
  /** Number of runs in which the check was inconclusive. */
  readonly inconclusive: number;
  /** The result and seed of the first run that failed the check. */
  readonly firstFailure?: CheckResult & { readonly seed: string };
  /** The reasons why the check was inconclusive, each with the affected seeds. */
  readonly undecided?: readonly Reason[];
  /**
   * The runs that passed this check with a caveat, grouped by explanation. For example, the cluster
   * recovered only after its remaining faults were undone at the end of the run.
   */
  readonly caveats?: readonly Reason[];
}

/** An explanation that applies to one or more runs. */
interface Reason {
  /** The explanation. */
  readonly message: string;
  /** Seeds of the runs that the explanation applies to. */
  readonly seeds: readonly string[];
}

/**
 * The combined results of all runs of one schedule, as stored in `summary.json`. Times are
 * milliseconds.
 */
export interface Summary {
  /** Format version. */
  readonly v: 1;
  /** The scenario's name. */
  readonly name: string;
  /** Whether the runs were simulated or live. */
  readonly mode: Mode;
  /**
   * The verdict is `fail` if any run failed. It is `pass` if no run failed and most runs were
   * conclusive. Otherwise `inconclusive`.
   */
  readonly verdict: Verdict;
  /** Number of runs with each verdict, and in total (`all`). */
  readonly runs: Readonly<Record<Verdict, number>> & { readonly all: number };
  /** Seeds of the failed runs. */
  readonly failed: readonly string[];
  /**
   * Seed of the worst run, which is the first run that failed. If no run failed, the worst run is
   * the run with the longest failover. In `summary.json`, the run farthest beyond a failed threshold
   * takes precedence over that run.
   */
  readonly worst?: string;
  /** The results of each check. */
  readonly checks: readonly CheckSummary[];
  /** The statistics that the scenario's `measure` key selects, in order. */
  readonly measured?: readonly StatValue[];
  /**
   * Distribution of the duration of each failover phase. Empty if no leader was lost. `all` includes
   * unfinished failovers. The other parts cover only the finished failovers of a cluster.
   */
  readonly failover: Readonly<Partial<Record<FailoverPart, Distribution>>>;
  /**
   * A baseline (floor) against which to judge the failover time. `ms` is the expected mean time to
   * elect a new tracker if the peers rely only on random election timeouts. `ratio` is the measured
   * mean time divided by `ms`. The ratio can be below 1 if the cluster's `successor` option is on,
   * because a designated successor does not wait for a random timeout.
   */
  readonly floor?: { readonly ms: number; readonly ratio?: number };
  /**
   * Fraction of finished failovers with a split vote, in which several candidates competed in an
   * epoch that none of them won. Absent if there were no failovers.
   */
  readonly splitRate?: number;
  /** Mean number of epochs per finished failover. */
  readonly epochs?: number;
  /**
   * Number and hourly rate of spurious elections. An election is spurious if it replaces a tracker
   * although no fault has disabled that tracker or its quorum. Absent for a system whose actors emit
   * no `leader` events.
   */
  readonly spurious?: { readonly count: number; readonly perHour: number };
  /** Total number of messages between peers, by kind. */
  readonly messages: Readonly<Record<string, number>>;
  /** Distribution of the total time in each run during which no tracker was available. */
  readonly unavailable?: Distribution;
  /**
   * Total numbers of completed downloads, failed downloads and downloaded bytes. `late` counts the
   * completed downloads that finished only after `until` undid a fault, and is absent if none did.
   * Absent for a system.
   */
  readonly downloads?: RunStats["downloads"] & { readonly late?: number };
  /** The totals of all runs, if they tested a user's system. */
  readonly system?: SystemStats;
  /** Largest delay of a peer's election timer. Absent if no delay was noticeable. */
  readonly lag?: number;
  /** Total duration of all runs on the cluster's clock. In simulation, this is virtual time. */
  readonly ms: number;
  /** Total elapsed real time of all runs. */
  readonly tookMs: number;
  /** Notes on how the statistics should be read, one sentence each. */
  readonly notes: readonly string[];
}

const HOUR_MS = 3_600_000;

/**
 * Summarizes the runs of one schedule. The same results always produce the same summary.
 *
 * @param cluster The cluster's settings, used to calculate the `floor` baseline.
 * @param measure Statistics to compute for `measured`, such as `download.time.p90`. Default: none.
 * @throws InvalidOptionError if `results` is empty.
 *
 * @example
 * ```ts
 * const summary = summarise(results, schedule.cluster);
 * summary.failover.all?.mean; // 162.3
 * ```
 */
export function summarise(
  results: readonly RunResult[],
  cluster?: ClusterPlan,
  measure: readonly string[] = [],
): Summary {
  const [first] = results;
  if (first === undefined) throw new InvalidOptionError("results", results, "at least one run");
  const failovers = results.flatMap(({ stats }) => stats.failovers);
  const distribution = (name: string): Distribution | undefined =>
    distributionOf(listSamples(results, name), "ms");
  const ofFinished = (part: FailoverPart): Distribution | undefined =>
    distributionOf(
      results.map(({ stats }) => ({
        values: stats.failovers.map((one) => one[part]),
        unfinished: [],
      })),
      "ms",
    );
  const spurious = results.reduce((total, { stats }) => total + stats.spurious, 0);
  const ms = results.reduce((total, result) => total + result.ms, 0);
  const observedMs = results.reduce((total, result) => total + measuredMs(result), 0);
  const lag = results.reduce((most, { stats }) => Math.max(most, stats.lag ?? 0), 0);
  const system = first.stats.system && sumSystemStats(results);
  const unavailable = distribution("unavailable");
  const total = distribution("failover.all");
  const failed = results.filter(({ verdict }) => verdict === "fail").map(({ seed }) => seed);
  const worst = findWorstSeed(results);
  const floor = system ? undefined : cluster && failoverFloor(cluster);
  const wins = failovers.map(({ win }) => win);
  return {
    v: 1,
    name: first.name,
    mode: first.mode,
    verdict: combineVerdicts(results),
    runs: { all: results.length, ...countVerdicts(results) },
    failed,
    ...(worst !== undefined && { worst }),
    checks: summariseChecks(results),
    ...(measure.length > 0 && { measured: measureAll(measure, results) }),
    failover: {
      ...Object.fromEntries(
        failovers.length === 0 ? [] : [...FAILOVER_PHASES, "win" as const].map((part) => [
          part,
          ofFinished(part),
        ]),
      ),
      ...(total && { all: total }),
    },
    ...(floor !== undefined && {
      floor: { ms: floor, ...(wins.length > 0 && { ratio: mean(wins) / floor }) },
    }),
    ...(failovers.length > 0 && {
      splitRate: mean(failovers.map(({ split }) => split ? 1 : 0)),
      epochs: mean(failovers.map(({ epochs }) => epochs)),
    }),
    ...((!system || unavailable) && {
      spurious: { count: spurious, perHour: observedMs > 0 ? spurious / observedMs * HOUR_MS : 0 },
    }),
    messages: messagesByKind(results),
    ...(unavailable && { unavailable }),
    ...(system ? { system } : { downloads: sumDownloads(results) }),
    ...(lag > 0 && { lag }),
    ms,
    tookMs: results.reduce((total, { tookMs }) => total + tookMs, 0),
    notes: collectNotes(results, cluster),
  };
}

/** A statistic that is neither built in nor recorded by any run has no samples. */
function measureAll(measure: readonly string[], results: readonly RunResult[]): StatValue[] {
  const recorded = listRecorded(results);
  return measure.map((name) => {
    const stat = lookUpStat(name, recorded);
    return stat === undefined
      ? { stat: name, unit: "count", n: 0, sampledRuns: 0, unfinished: 0 }
      : measureStat(stat, listSamples(results, stat.metric.name));
  });
}

function sumDownloads(results: readonly RunResult[]): NonNullable<Summary["downloads"]> {
  const sum = (of: (stats: RunStats) => number): number =>
    results.reduce((total, { stats }) => total + of(stats), 0);
  const late = sum(({ downloads: { done }, samples }) =>
    done - (samples?.["downloads"]?.unfinished[0] ?? done)
  );
  const running = sum(({ downloads }) => downloads.running ?? 0);
  return {
    done: sum(({ downloads }) => downloads.done),
    failed: sum(({ downloads }) => downloads.failed),
    ...(running > 0 && { running }),
    bytes: sum(({ downloads }) => downloads.bytes),
    ...(late > 0 && { late }),
  };
}

function sumSystemStats(results: readonly RunResult[]): SystemStats {
  const sum = (key: keyof SystemStats): number =>
    results.reduce((total, { stats }) => total + (stats.system?.[key] ?? 0), 0);
  return { operations: sum("operations"), answered: sum("answered"), restarts: sum("restarts") };
}

/**
 * Combines several verdicts. Any failure yields `fail`. Otherwise the result is `pass` only if
 * passes outnumber inconclusive verdicts.
 */
export function combineVerdicts(results: readonly { readonly verdict: Verdict }[]): Verdict {
  return verdictOfCounts(countVerdicts(results));
}

/** Combines verdicts like `combineVerdicts`, given the number of each verdict. */
export function verdictOfCounts(
  { pass, fail, inconclusive }: Readonly<Record<Verdict, number>>,
): Verdict {
  if (fail > 0) return "fail";
  return pass > inconclusive ? "pass" : "inconclusive";
}

function countVerdicts(results: readonly { readonly verdict: Verdict }[]): Record<Verdict, number> {
  const counts = { pass: 0, fail: 0, inconclusive: 0 };
  for (const { verdict } of results) counts[verdict]++;
  return counts;
}

/**
 * Returns the seed of the run to inspect first: the first failed run, or else the run with the
 * longest failover. Returns undefined if there is neither.
 */
export function findWorstSeed(results: readonly RunResult[]): string | undefined {
  return results.find(({ verdict }) => verdict === "fail")?.seed ?? findSlowestSeed(results);
}

/** Returns the seed of the run with the longest failover, or undefined if no run had a failover. */
function findSlowestSeed(results: readonly RunResult[]): string | undefined {
  let worst: { readonly seed: string; readonly all: number } | undefined;
  for (const result of results) {
    for (const all of atLowerBounds(readSamples(result, "failover"))) {
      if (all > (worst?.all ?? -1)) worst = { seed: result.seed, all };
    }
  }
  return worst?.seed;
}

function summariseChecks(results: readonly RunResult[]): CheckSummary[] {
  const names = new Set(results.flatMap(({ checks }) => checks.map(({ check }) => check)));
  return [...names].map((name) => {
    const of = results.flatMap(({ seed, checks }) =>
      checks.filter(({ check }) => check === name).map((check) => ({ ...check, seed }))
    );
    const firstFailure = of.find(({ verdict }) => verdict === "fail");
    const undecided = groupByReason(
      of.filter(({ verdict }) => verdict === "inconclusive"),
      ({ message }) => message,
    );
    const caveats = groupByReason(of, ({ caveat }) => caveat);
    const counts = countVerdicts(of);
    // A run has a result for `work-fired` or an unlisted invariant only if it did not pass.
    if (name === WORK_FIRED || Object.hasOwn(INVARIANT_NAMES, name)) {
      counts.pass += Math.max(0, results.length - of.length);
    }
    const label = of[0]?.label;
    return {
      check: name,
      ...(label !== undefined && { label }),
      ...counts,
      ...(firstFailure && { firstFailure }),
      ...(undecided.length > 0 && { undecided }),
      ...(caveats.length > 0 && { caveats }),
    };
  });
}

type SeededCheck = CheckResult & { readonly seed: string };

/** The milliseconds in a message, which differ between runs that have the same reason. */
const DURATION_IN_MESSAGE = /\d+(?= ms\b)/;

/**
 * Lists the seeds for each message that `reasonOf` returns, most frequent first. Messages that
 * differ only in a duration become one message with the range of the durations.
 */
function groupByReason(
  outcomes: readonly SeededCheck[],
  reasonOf: (outcome: SeededCheck) => string | undefined,
): Reason[] {
  const reasons = new Map<string, { seeds: string[]; least: number; most: number }>();
  for (const outcome of outcomes) {
    const message = reasonOf(outcome);
    if (message === undefined) continue;
    const key = message.replace(DURATION_IN_MESSAGE, "0");
    const ms = Number(DURATION_IN_MESSAGE.exec(message)?.[0] ?? 0);
    const { seeds = [], least = ms, most = ms } = reasons.get(key) ?? {};
    seeds.push(outcome.seed);
    reasons.set(key, { seeds, least: Math.min(least, ms), most: Math.max(most, ms) });
  }
  return [...reasons].map(([key, { seeds, least, most }]) => ({
    message: key.replace(DURATION_IN_MESSAGE, least < most ? `${least} to ${most}` : `${least}`),
    seeds,
  })).sort((a, b) => b.seeds.length - a.seeds.length);
}

function messagesByKind(results: readonly RunResult[]): Record<string, number> {
  const sums = new Map<string, number>();
  for (const { stats } of results) {
    for (const [kind, count] of Object.entries(stats.messages)) {
      sums.set(kind, (sums.get(kind) ?? 0) + count);
    }
  }
  return Object.fromEntries(sums);
}

/** Default one-way message latency in simulation. */
const DEFAULT_LATENCY_MS: Span = { min: 0.05, max: 0.5 };

/**
 * Estimates the mean failover time, in milliseconds, if peers detect the loss by missed heartbeats
 * and there is no designated successor. The estimate is the earliest of the survivors' timeouts,
 * minus half a heartbeat, plus the flight of the last heartbeat and two round trips:
 * `Tmin + (Tmax - Tmin) / (s + 1) - h / 2 + 5 L` for `s` survivors.
 *
 * @example
 * ```ts
 * failoverFloor({ peers: 5 }); // 156.375: 150 + 150 / 5 - 25 + 5 * 0.275
 * ```
 */
export function failoverFloor(cluster: ClusterPlan): number {
  const { peers = DEFAULT_PEERS, voters = peers, latency = DEFAULT_LATENCY_MS } = cluster;
  const { heartbeat, timeoutMin, timeoutMax } = timersOf(cluster);
  const oneWay = typeof latency === "number" ? latency : (latency.min + latency.max) / 2;
  return timeoutMin + (timeoutMax - timeoutMin) / Math.max(voters, 1) - heartbeat / 2 + 5 * oneWay;
}
