// Collects all notes of a summary. A note reports that a run or a figure is not what the scenario
// suggests. Each run finds its own notes (`run_notes.ts`), and the others need all results.

import type { RunResult } from "../core/results/run_result.ts";
import type { ClusterPlan } from "../core/schedule/schedule.ts";
import { collectBurstNotes } from "./burst_notes.ts";
import { collectLiveNotes } from "./live_notes.ts";
import { inRuns } from "../core/notes/run_notes.ts";
import { collectSystemNotes } from "./system_notes.ts";
import { collectTotalNotes } from "./total_notes.ts";

export function collectNotes(
  results: readonly RunResult[],
  cluster: ClusterPlan | undefined,
): string[] {
  return [
    // In simulation, lag comes from the scenario's own faults.
    ...results[0]?.mode === "live" ? collectLiveNotes(results, cluster) : [],
    ...collectTotalNotes(results),
    ...mergeRunNotes(results),
    ...collectBurstNotes(results, cluster),
    ...collectSystemNotes(results),
  ];
}

/** Returns one note for each topic. Its details are those of the first run that has the topic. */
function mergeRunNotes(results: readonly RunResult[]): string[] {
  const topics = new Map<
    string,
    { readonly seed: string; readonly message: string; runs: number }
  >();
  for (const { seed, notes = [] } of results) {
    for (const { topic, message } of notes) {
      if (!topics.has(topic)) topics.set(topic, { seed, message, runs: 0 });
      topics.get(topic)!.runs++;
    }
  }
  return [...topics.values()].map(({ seed, message, runs }) =>
    results.length === 1
      ? message
      : `${inRuns(runs, results.length)}, such as seed ${seed}, ${message}`
  );
}
