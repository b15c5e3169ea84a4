// The notes that count the faults and arrivals of all runs that did not happen as planned.

import { pluralize } from "../../actors/util/text.ts";
import type { FiredFault, RunResult } from "../core/results/run_result.ts";
import { writeDuration } from "../core/schedule/quantities.ts";
import { sum } from "../core/statistics/descriptive.ts";
import { inRuns } from "../core/notes/run_notes.ts";

export function collectTotalNotes(results: readonly RunResult[]): string[] {
  const missed = results.map(({ fired }) => fired.filter(({ failed }) => failed !== undefined));
  const absent = results.map(({ stats }) => stats.downloads.missedArrivals ?? 0);
  return [
    ...noteFaults(missed, ({ failed }) => `could not be injected: ${failed}`),
    ...noteFaults(results.map(findTruncatedFaults), describeTruncation),
    ...noteTotal(absent, "peer", 'did not arrive before the run ended. Set a later "until".'),
  ];
}

/** Counts the faults of all runs, and describes the first fault. */
function noteFaults(
  faultsByRun: readonly (readonly FiredFault[])[],
  describe: (fault: FiredFault) => string,
): string[] {
  const [first] = faultsByRun.flat();
  if (first === undefined) return [];
  return noteTotal(faultsByRun.map(({ length }) => length), "fault", describe(first));
}

function noteTotal(countsByRun: readonly number[], noun: string, text: string): string[] {
  const affectedRuns = countsByRun.filter((count) => count > 0).length;
  if (affectedRuns === 0) return [];
  const note = `${pluralize(sum(countsByRun), noun)} ${text}`;
  const runs = countsByRun.length;
  return [runs === 1 ? note : `${inRuns(affectedRuns, runs)}, a total of ${note}`];
}

function describeTruncation({ id, verb, at, undoneAt = at, for: planned }: FiredFault): string {
  return `ended early because the run ended: ${id} (${verb}) lasted ` +
    `${writeDuration(Math.round(undoneAt - at))} of ${writeDuration(Math.round(planned!))}.`;
}

/** Returns the faults that the end of the run undid before their planned duration was over. */
function findTruncatedFaults({ fired, undone }: RunResult): FiredFault[] {
  return fired.filter(({ id, at, undoneAt = at, for: planned = 0, failed }) =>
    failed === undefined && undone.includes(id) && undoneAt - at < planned
  );
}
