// OTP's restart rules as pure functions: which exits cause a restart, which siblings restart too,
// and which exits shut down the supervisor.

import { isEarlyShutdown } from "../exit_reason.ts";
import type { ExitReason } from "../mod.ts";
import { isAbnormal } from "../mod.ts";
import type { Restart, SupervisorFlags } from "./spec.ts";
import type { Child, ChildTable } from "./child_table.ts";
import { inStartOrder } from "./child_table.ts";

/** What happens to an exited child: it is restarted, kept listed as stopped, or removed. */
type Verdict = "restart" | "keep" | "forget";

export function restartVerdict(restart: Restart, reason: ExitReason): Verdict {
  if (restart === "temporary") return "forget";
  if (restart === "permanent" || isAbnormal(reason)) return "restart";
  return "keep";
}

/** Whether an exit is reported as a failure (OTP's `child_terminated`). */
export function isFailure(restart: Restart, reason: ExitReason): boolean {
  return restart === "permanent" || isAbnormal(reason);
}

/** The keys of the children that one restart stops and starts, each in execution order. */
interface RestartGroup {
  readonly stops: readonly string[];
  readonly starts: readonly string[];
}

export function restartGroupOf(
  strategy: SupervisorFlags["strategy"],
  table: ChildTable,
  key: string,
): RestartGroup {
  switch (strategy) {
    case "one_for_one":
    case "simple_one_for_one":
      return { stops: [], starts: [key] };
    case "rest_for_one":
      return restGroup(inStartOrder(table), key);
    case "one_for_all":
      return toRestartGroup(inStartOrder(table), key);
  }
}

function restGroup(children: readonly Child[], key: string): RestartGroup {
  return toRestartGroup(children.slice(children.findIndex((child) => child.key === key)), key);
}

/**
 * Returns the order in which to stop and start `children` after one of them, the child `key`, has
 * exited. As in OTP, a child that was already stopped is started too. A `temporary` child is
 * stopped but not started again.
 */
function toRestartGroup(children: readonly Child[], key: string): RestartGroup {
  const others = children.filter((child) => child.key !== key);
  return {
    stops: others.map((child) => child.key).reverse(),
    starts: children.filter((child) => child.spec.restart !== "temporary").map((child) =>
      child.key
    ),
  };
}

/** `child` has exited and will not be restarted. `table` must already reflect that exit. */
export function triggersAutoShutdown(
  autoShutdown: SupervisorFlags["autoShutdown"],
  child: Child,
  table: ChildTable,
): boolean {
  if (!child.spec.significant) return false;
  switch (autoShutdown) {
    case "never":
      return false;
    case "any_significant":
      return true;
    case "all_significant":
      return !inStartOrder(table).some(isSignificantAndActive);
  }
}

/** As in OTP, a stopped child is inactive regardless of why it stopped. */
function isSignificantAndActive(child: Child): boolean {
  return child.spec.significant && child.status.kind !== "stopped";
}

/** Returns whether a child that was asked to stop exited with an expected reason. */
export function stoppedCleanly(child: Child, reason: ExitReason): boolean {
  const { shutdown, restart } = child.spec;
  if (isEarlyShutdown(reason)) return true;
  if (shutdown === "brutal_kill" && reason.kind === "killed") return true;
  if (shutdown !== "brutal_kill" && reason.kind === "shutdown" && reason.detail === undefined) {
    return true;
  }
  return !isAbnormal(reason) && restart !== "permanent";
}
