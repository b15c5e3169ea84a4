// Tests whether a candidate schedule still reproduces the failure that is being shrunk.

import { formatCheckName } from "../checks/evaluate.ts";
import { findFarthestMiss } from "../checks/thresholds.ts";
import type { CheckResult, RunResult } from "../results/run_result.ts";
import { runSchedule } from "../run/mod.ts";
import type { Schedule } from "../scenario/schedule.ts";

/** A candidate schedule, and the seeds to run it with until a seed reproduces the failure. */
export interface Trial {
  readonly schedule: Schedule;
  readonly seeds: readonly string[];
  readonly culprit: Culprit;
  /** Time limit in milliseconds, after which no further seed starts. The first seed always runs. */
  readonly ms: number;
}

export interface TrialResult {
  /** Index of the first seed that reproduced the failure, or undefined if none did. */
  readonly seedIndex: number | undefined;
  readonly runs: number;
}

/** Runs the seeds in order, until a seed reproduces the failure or the time limit expires. */
export async function runTrial(
  { schedule, seeds, culprit, ms }: Trial,
  signal?: AbortSignal,
): Promise<TrialResult> {
  const began = performance.now();
  for (const [seedIndex, seed] of seeds.entries()) {
    if (seedIndex > 0 && performance.now() - began >= ms) {
      return { seedIndex: undefined, runs: seedIndex };
    }
    const result = await runSchedule(schedule, { seed, mode: "sim", ...(signal && { signal }) });
    if (reproducesFailure(result, culprit)) return { seedIndex, runs: seedIndex + 1 };
  }
  return { seedIndex: undefined, runs: seeds.length };
}

/**
 * Identifies a failure, so that shrinking can check whether a smaller schedule fails the same way.
 */
export interface Culprit {
  /** Name of the failed check. */
  readonly check: string;
  /** ID of the violated invariant, or the check's name if the check has no invariant. */
  readonly id: string;
}

/** Returns the first failed check in `result`, or `undefined` if no check failed. */
export function culpritOf(result: RunResult): Culprit | undefined {
  const failed = result.checks.find(({ verdict }) => verdict === "fail");
  return failed && { check: failed.check, id: idOf(failed) };
}

export function reproducesFailure(result: RunResult, culprit: Culprit): boolean {
  return result.checks.some((check) =>
    check.verdict === "fail" && check.check === culprit.check && idOf(check) === culprit.id
  );
}

function idOf({ check, culprit }: CheckResult): string {
  return culprit ?? check;
}

/**
 * Finds the single run that misses a statistic threshold by the largest margin, so that a threshold
 * failure across many runs can be shrunk. Returns undefined if no single run misses a threshold.
 *
 * @param check limits the search to this threshold, such as `failover.max < 200`
 */
export function findWorstThresholdMiss(
  results: readonly RunResult[],
  { checks }: Schedule,
  check?: string,
): { readonly result: RunResult; readonly culprit: Culprit } | undefined {
  for (const planned of checks) {
    const name = formatCheckName(planned);
    if (planned.check !== "stat" || (check !== undefined && check !== name)) continue;
    const result = findFarthestMiss(results, planned);
    if (result !== undefined) return { result, culprit: { check: name, id: planned.stat ?? name } };
  }
  return undefined;
}
