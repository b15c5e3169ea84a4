// Provides the notes of a saved run, so that its report and its matrix show those of its summary.

import { listSelectedStats } from "../notes/relevance.ts";
import { collectNotes } from "../notes/summary_notes.ts";
import type { RunResult } from "../results/run_result.ts";
import type { RunFolder } from "./read.ts";

/** A run that was killed has no summary, so its notes are collected from its `results`. */
export async function loadNotes(
  folder: RunFolder,
  results: readonly RunResult[],
): Promise<readonly string[]> {
  const summary = await folder.summary();
  if (summary?.notes !== undefined) return summary.notes;
  const schedule = await folder.schedule();
  return collectNotes(results, schedule.cluster, listSelectedStats(schedule));
}
