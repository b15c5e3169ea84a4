// Merges the notes of several runs.

import type { RunResult } from "../results/run_result.ts";

/** Returns one note for each topic. Its details are those of the first run that has the topic. */
export function mergeRunNotes(results: readonly Pick<RunResult, "seed" | "notes">[]): string[] {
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
      : `In ${runs} of ${results.length} runs, such as seed ${seed}, ${message}`
  );
}
