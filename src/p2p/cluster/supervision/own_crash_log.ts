// Logs the crashes of the actors in a cluster's option `children`. The crashes of peers are not
// logged, because scripts cause them on purpose.

import type { SystemEvent } from "../../../actors/mod.ts";
import { CrashReports } from "../../../actors/runtime/core/events/crash_reports.ts";
import { REGISTRY_ID } from "../../../actors/runtime/core/registry_controls.ts";
import type { AnyChildSpec } from "../../../actors/supervision/mod.ts";
import type { ClusterBackend } from "../cluster_backend.ts";
import { CHILD_SUPERVISOR, isBuiltInName } from "./settings.ts";
import type { LiveEvent } from "../../../actors/runtime/core/events/event_map.ts";

/** How long the report of a restart waits for the report of the crash that caused it. */
const REPORT_WAIT_MS = 50;

/** Returns a listener for all events of the cluster, which passes each report to `write`. */
export function createOwnCrashLog(
  children: readonly AnyChildSpec[],
  backend: Pick<ClusterBackend, "after">,
  write: (report: string) => void,
): (event: SystemEvent) => void {
  const reports = new CrashReports(write, undefined, (fn) => backend.after(REPORT_WAIT_MS, fn));
  const ownNames = new Set([CHILD_SUPERVISOR, ...children.flatMap(({ name }) => name ?? [])]);
  return (event) => {
    const { name = "", node, data } = event;
    if (name === "" && data["id"] === REGISTRY_ID) return;
    const isOwn = ownNames.has(name) || (node === "main" && !isBuiltInName(name));
    if (isOwn) reports.handleEvent(event as LiveEvent);
  };
}
