// Warns of a command whose event traces will fill gigabytes of the disk, or did not fit.

import { relative } from "node:path";
import { printable } from "../../actors/util/text.ts";
import { formatBytes } from "../../actors/util/units.ts";
import { timersOf } from "../../distributed/election/mod.ts";
import type { Mode } from "../../lab/core/results/run_result.ts";
import type { Schedule } from "../../lab/core/schedule/schedule.ts";
import { DEFAULT_PEERS } from "../../p2p/cluster/targets.ts";

/** A heartbeat and its reply are each sent and received, in four lines of about 200 bytes. */
const HEARTBEAT_TRACE_BYTES = 800;
const LARGE_TRACE_BYTES = 2 ** 30;

interface PlannedRuns {
  readonly schedule: Schedule;
  readonly mode: Mode;
  readonly seeds: readonly string[];
}

/** Counts only heartbeats, which dominate a long trace. A system's messages are not predictable. */
export function estimateTraceBytes({ system, cluster, until }: Schedule): number {
  if (system !== undefined) return 0;
  const followers = (cluster.peers ?? DEFAULT_PEERS) - 1;
  return followers * until / timersOf(cluster).heartbeat * HEARTBEAT_TRACE_BYTES;
}

/** Returns a line for stderr, or "" if the traces of all `planned` runs are small. */
export function warnOfTraceSize(planned: readonly PlannedRuns[]): string {
  const bytes = planned.reduce(
    (sum, { schedule, mode, seeds }) =>
      sum + estimateTraceBytes(schedule) * (mode === "live" ? seeds.length : 1),
    0,
  );
  if (bytes < LARGE_TRACE_BYTES) return "";
  return `warning: event traces will take about ${formatBytes(bytes)} of disk space. ` +
    'Pass --no-trace to save only the results, or set an earlier "until".\n';
}

export function describeTraceError(path: string, message: string, cwd: string): string {
  return printable(`warning: the trace ${relative(cwd, path)} could not be saved: ${message}.`);
}
