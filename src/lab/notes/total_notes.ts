// The notes that count the faults and arrivals of all runs that did not happen as planned.

import { pluralize } from "../../actors/util/text.ts";
import type { FiredFault, RunResult } from "../results/run_result.ts";
import { writeDuration } from "../scenario/quantities.ts";
import { sum } from "../statistics/descriptive.ts";
import { inRuns } from "./run_notes.ts";

export function collectTotalNotes(results: readonly RunResult[]): string[] {
  const missed = results.map(({ fired }) => fired.filter(({ failed }) => failed !== undefined));
  const ineffective = results.map(({ fired }) => fired.filter(changesNoLink));
  const absent = results.map(({ stats }) => stats.downloads.missedArrivals ?? 0);
  return [
    ...noteFaults(missed, ({ failed }) => `could not be injected: ${failed}`),
    ...noteFaults(ineffective, ({ id, verb }) => `did not affect any link: ${id} (${verb}).`),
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

/** True for a ring of three peers, for example, or for a link from a peer to itself. */
function changesNoLink({ verb, peers, with: { cuts, to }, failed }: FiredFault): boolean {
  if (failed !== undefined) return false;
  if (verb === "partition") return Array.isArray(cuts) && cuts.length === 0;
  return verb === "link" && [...peers, ...[to].flat()].every((peer) => peer === peers[0]);
}

/** Returns the faults that the end of the run undid before their planned duration was over. */
function findTruncatedFaults({ fired, undone }: RunResult): FiredFault[] {
  return fired.filter(({ id, at, undoneAt = at, for: planned = 0, failed }) =>
    failed === undefined && undone.includes(id) && undoneAt - at < planned
  );
}
