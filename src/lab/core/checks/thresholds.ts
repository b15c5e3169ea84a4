// Checks a statistic against a threshold of `expect.stats`.

import { nearest, printable } from "../../../actors/util/text.ts";
import { wasAborted } from "../results/aborted_run.ts";
import type { CheckResult, Verdict } from "../results/run_result.ts";
import { NO_ERRORS } from "./built_in_checks.ts";
import type { PlannedCheck } from "../schedule/schedule.ts";
import { formatInUnitOf, parseLimit } from "../schedule/thresholds.ts";
import {
  describeEvidence,
  describeSampleCount,
  describeUncertainty,
  markLowerBound,
} from "../statistics/format.ts";
import {
  countSamples,
  listRecorded,
  type MeasuredRun,
  NOT_MEASURED,
  poolSamples,
  readRecorded,
  type SampleReader,
  type SampleSet,
  splitGroup,
  STAT_NAME,
} from "../statistics/metrics.ts";
import {
  boundsOf,
  describeUnknownStat,
  lookUpStat,
  measureStat,
  type Stat,
} from "../statistics/stat.ts";

type Operator = NonNullable<PlannedCheck["op"]>;
type CheckedRun = MeasuredRun & { readonly checks?: readonly CheckResult[] };

/** After an error or a stall, a name without samples may be spelled right. */
export function mayLackSamples(run: CheckedRun): boolean {
  return stoppedEarly(run) || failedWithActorError(run);
}

/** Some systems crash on purpose, so an error counts only if the scenario forbids errors. */
function failedWithActorError({ stats, checks = [] }: CheckedRun): boolean {
  return stats.system?.errors !== undefined &&
    checks.some(({ check, verdict }) => check === NO_ERRORS && verdict === "fail");
}

function stoppedEarly({ stats, checks = [] }: CheckedRun): boolean {
  return wasAborted({ checks }) || stats.system !== undefined &&
      checks.some(({ check, verdict }) =>
        (check === "work" && verdict === "fail") || check === "dead-letters"
      );
}

/**
 * Checks a statistic against its threshold, pooling the samples of all `runs`. The result is
 * inconclusive if nothing was measured, or if it depends on how long unfinished samples would have
 * taken.
 */
export function evaluateStatistic(
  runs: readonly CheckedRun[],
  planned: PlannedCheck,
  read: SampleReader,
): Omit<CheckResult, "check"> {
  const { stat, op, written } = planned;
  const result = compareWithLimit(runs, planned, read);
  return written === undefined ? result : { label: `${stat} ${op} ${written}`, ...result };
}

function compareWithLimit(
  runs: readonly CheckedRun[],
  { stat: name = "", op = "<", limit = 0, written = "" }: PlannedCheck,
  read: SampleReader,
): Omit<CheckResult, "check"> {
  const recorded = listRecorded(runs);
  const uncalled = findUncalledMethod(name, runs);
  const problem = uncalled && describeUnknownMethod(uncalled, runs);
  if (problem) return { verdict: "inconclusive", message: problem, limit };
  const stat = lookUpStat(
    name,
    uncalled === undefined ? recorded : new Map([[`messages.${uncalled}`, "count"]]),
  );
  if (stat === undefined) {
    const reason = runs.some(stoppedEarly) ? "the run stopped early" : "an actor crashed";
    const message = runs.some(mayLackSamples)
      ? `${name}: no samples, and ${reason}`
      : describeUnknownStat(name, recorded);
    return { verdict: "inconclusive", message, limit };
  }
  const ofRuns = runs.map((run) => read(run, stat.metric.name));
  const samples = poolSamples(ofRuns);
  const n = countSamples(samples);
  const [low, high] = boundsOf(stat, samples);
  if (n === 0 && !(low === 0 && isCounted(stat, runs, read))) {
    return { verdict: "inconclusive", message: `${name}: no samples`, limit };
  }
  const verdict = judgeBounds(low, high, op, limit);
  const format = (value: number): string =>
    formatInUnitOf(written, value, (text) => parseLimit(name, text)) ??
      formatStatistic(value, stat.unit);
  const value = markLowerBound(format(low), high > low, stat.unit);
  const evidence = runs.length === 1
    ? describeSampleCount(n, samples.unfinished.length)
    : describeRuns(stat, ofRuns, format);
  return {
    verdict,
    message: `${name} is ${value} (${evidence})`,
    measured: low,
    limit,
    ...(verdict === "fail" && { culprit: name }),
  };
}

/** Returns the method that the statistic `name` counts, if no run of a user's system called it. */
function findUncalledMethod(name: string, runs: readonly CheckedRun[]): string | undefined {
  const [, method] = /^messages\.([^.]+)$/.exec(STAT_NAME.exec(name)?.[1] ?? name) ?? [];
  if (method === undefined || runs.length === 0 || runs.some(stoppedEarly)) return undefined;
  const isUncalled = ({ stats }: CheckedRun): boolean =>
    stats.system !== undefined && !Object.hasOwn(stats.messages, method);
  return runs.every(isUncalled) ? method : undefined;
}

/** Returns undefined if an actor has the method, or the method to which it is the reply. */
function describeUnknownMethod(method: string, runs: readonly CheckedRun[]): string | undefined {
  const known = new Set(
    runs.flatMap((
      { stats },
    ) => [...Object.keys(stats.messages), ...stats.system?.uncalledMethods ?? []]),
  );
  if (known.has(method) || known.has(method.replace(/_reply$/, ""))) return undefined;
  const near = nearest(method, known);
  const advice = near === undefined ? "Check the spelling." : `Did you mean "${near}"?`;
  return printable(`no actor has the method "${method}". ${advice}`);
}

/** Returns the run that lies farthest beyond a threshold, or undefined if no single run misses it. */
export function findFarthestMiss<Run extends CheckedRun>(
  runs: readonly Run[],
  planned: PlannedCheck,
  read: SampleReader,
): Run | undefined {
  const misses = runs.flatMap((run) => {
    const { verdict, measured = 0, limit = 0 } = evaluateStatistic([run], planned, read);
    return verdict === "fail" ? [{ run, by: Math.abs(measured - limit) }] : [];
  });
  return misses.sort((a, b) => b.by - a.by)[0]?.run;
}

function describeRuns(
  stat: Stat,
  runs: readonly SampleSet[],
  format: (value: number) => string,
): string {
  const measured = measureStat(stat, runs);
  const evidence = describeEvidence(measured, runs.length);
  if (measured.ci === undefined) return evidence;
  return `${evidence}, ${describeUncertainty(measured, format)}`;
}

/**
 * Returns whether the runs would have recorded a sample if there had been any. Only then does
 * `failover.n == 0` prove that no leader was lost.
 */
function isCounted({ metric }: Stat, runs: readonly MeasuredRun[], read: SampleReader): boolean {
  const { base, group } = splitGroup(metric.name);
  return runs.some((run) =>
    (group === undefined ? read : readRecorded)(run, base) !== NOT_MEASURED
  );
}

/** Passes if every value from `low` to `high` meets the threshold, and fails if none does. */
function judgeBounds(low: number, high: number, op: Operator, limit: number): Verdict {
  const outcomes = [low, high, Math.min(high, Math.max(low, limit))]
    .map((value) => satisfiesThreshold(value, op, limit));
  if (!outcomes.includes(false)) return "pass";
  return outcomes.includes(true) ? "inconclusive" : "fail";
}

/** Fractions get three decimals, because one decimal would show 0.04 as 0. */
function formatStatistic(value: number, unit: Stat["unit"]): string {
  if (unit === "ms") return `${Math.round(value * 10) / 10} ms`;
  const scale = Math.abs(value) < 1 ? 1_000 : 10;
  return String(Math.round(value * scale) / scale);
}

function satisfiesThreshold(value: number, op: Operator, limit: number): boolean {
  switch (op) {
    case "<":
      return value < limit;
    case "<=":
      return value <= limit;
    case ">":
      return value > limit;
    case ">=":
      return value >= limit;
    case "==":
      return value === limit;
  }
}
