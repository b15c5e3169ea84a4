// The notes of a summary that apply only to runs on real threads.

import type { RunResult } from "../core/results/run_result.ts";
import type { ClusterPlan } from "../core/schedule/schedule.ts";
import { timersOf } from "../../distributed/election/mod.ts";
import { inRuns } from "../core/notes/run_notes.ts";

/** The lag from which a system's run gets a warning. Its timeouts are unknown. */
const SYSTEM_LAG_LIMIT_MS = 25;

/** Returns a note about ignored options, and a note about an overloaded machine. */
export function collectLiveNotes(
  results: readonly RunResult[],
  cluster: ClusterPlan | undefined,
): string[] {
  const notes: string[] = [];
  const system = results[0]?.stats.system;
  if (system?.ignoredOptions !== undefined) {
    notes.push(
      "These options were ignored, because they apply only in simulation: " +
        `${system.ignoredOptions.join(", ")}.`,
    );
  }
  const limit = system ? SYSTEM_LAG_LIMIT_MS : timersOf(cluster ?? {}).timeoutMin / 4;
  const late = results.filter(({ stats }) => (stats.lag ?? 0) > limit);
  if (late.length === 0) return notes;
  const warning = system
    ? `the main thread ran more than ${limit} ms late. ` +
      "This machine may be overloaded, which distorts the measured times."
    : `an event loop was delayed by more than ${limit} ms (a quarter of the shortest timeout). ` +
      "Load on this machine may have affected the elections.";
  return [...notes, `${inRuns(late.length, results.length)}, ${warning}`];
}
