// Decides whether a note of a run matters for the statistics that the user selected.

import type { RunNote, RunStats } from "../results/run_result.ts";
import type { Schedule } from "../scenario/schedule.ts";
import { IDLE_SLOWDOWN } from "./outcome_notes.ts";
import { DOWN_SEARCHERS, omitsDownSearchers } from "./search_notes.ts";

/** Returns the statistics of `measure` and of the thresholds. */
export function listSelectedStats({ measure = [], checks = [] }: Partial<Schedule>): string[] {
  return [...measure, ...checks.flatMap(({ stat }) => stat ?? [])];
}

/**
 * A run applies this test, and a summary repeats it. A single run knows neither the thresholds that
 * apply to all runs together, nor the `--measure` of a program.
 */
export function isRelevant(
  { topic }: RunNote,
  stats: RunStats,
  selected: readonly string[],
): boolean {
  if (topic === DOWN_SEARCHERS) return !omitsDownSearchers(selected, stats);
  // If the load is measured, a `slow` fault stands for the cost of a message, and not for a delay.
  const isAboutLoad = selected.some((stat) => /^peer:(busy|wait)/.test(stat));
  return !(topic.endsWith(` ${IDLE_SLOWDOWN}`) && isAboutLoad);
}
