// Computes the verdict of a run from the results of its checks.

import { pluralize } from "../../../actors/util/text.ts";
import type { CheckResult, FiredFault, RunResult, Verdict } from "../results/run_result.ts";
import type { PlannedCheck, Schedule, Trigger } from "../schedule/schedule.ts";

/**
 * Makes a run inconclusive if a planned fault was never injected or could not act, because such a
 * run proves nothing about that fault. This check runs even if the scenario does not list it.
 */
function checkFaultsFired(
  schedule: Schedule,
  fired: readonly FiredFault[],
  idle: readonly string[],
): CheckResult {
  const check = "faults-fired";
  const failed = fired.filter((fault) => fault.failed !== undefined);
  const never = schedule.faults.filter(({ id, verb }) =>
    verb !== "undo" && !fired.some(({ planned, failed }) => planned === id && failed === undefined)
  );
  if (never.length + idle.length === 0) {
    const message = `${pluralize(fired.length - failed.length, "fault")} injected`;
    return { check, verdict: "pass", message };
  }
  const why = never.map(({ id, verb, when }) => {
    const error = failed.find(({ planned }) => planned === id)?.failed;
    return `${id} (${verb}) ${
      error === undefined ? `never fired${describeMissingEvent(when)}` : `failed: ${error}`
    }`;
  });
  return { check, verdict: "inconclusive", message: [...why, ...idle].join("; ") };
}

/** Returns a message suffix, or "" if the trigger is not an event. */
export function describeMissingEvent(when: Trigger): string {
  if (!("event" in when)) return "";
  const { event, nth = 1, where = {} } = when;
  const fields = Object.entries(where).map(([name, value]) => `${name} ${value}`);
  const which = fields.length === 0 ? "" : ` with ${fields.join(", ")}`;
  return nth > 1
    ? `: fewer than ${nth} ${event} events${which} occurred in time`
    : `: no ${event} event${which} occurred in time`;
}

export function isListed({ checks }: Schedule, name: string): boolean {
  return checks.some(({ check }) => check === name);
}

/**
 * Turns the failure of an unlisted check into a pass with a note, if the schedule tolerates that
 * failure. A schedule tolerates it if `allow` names the check, or if `fails` is set, which means
 * that the run is expected to fail. Otherwise returns the failure unchanged.
 */
export function excuseIfAllowed(failure: CheckResult, { allow, fails }: Schedule): CheckResult {
  const { check, message } = failure;
  if (fails === undefined && !allow?.includes(check)) return failure;
  return {
    check,
    verdict: "pass",
    message: "not required",
    caveat: `allowed to break: ${message}`,
  };
}

/** Adds the check that every planned fault was injected, and computes the verdict of a run. */
export function concludeChecks(
  results: readonly CheckResult[],
  schedule: Schedule,
  fired: readonly FiredFault[],
  idleFaults: readonly string[] = [],
): Pick<RunResult, "verdict" | "checks"> {
  const checks = [...results, checkFaultsFired(schedule, fired, idleFaults)];
  const has = (verdict: Verdict): boolean => checks.some((check) => check.verdict === verdict);
  if (has("fail")) return { verdict: "fail", checks };
  return { verdict: has("inconclusive") ? "inconclusive" : "pass", checks };
}

/** A statistic check includes its threshold, such as `failover.p99 < 500`. */
export function formatCheckName({ check, stat, op, limit }: PlannedCheck): string {
  return check === "stat" ? `${stat} ${op} ${limit}` : check;
}
