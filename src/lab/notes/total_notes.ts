// The notes that count the faults and arrivals of all runs that did not happen as planned.

import { pluralize } from "../../actors/util/text.ts";
import type { FiredFault, RunResult } from "../results/run_result.ts";
import { writeDuration } from "../scenario/quantities.ts";

export function collectTotalNotes(results: readonly RunResult[]): string[] {
  const notes: string[] = [];
  const missed = results.flatMap(({ fired }) => fired.filter(({ failed }) => failed !== undefined));
  if (missed.length > 0) {
    const faults = pluralize(missed.length, "fault");
    notes.push(`${faults} could not be injected: ${missed[0]!.failed}`);
  }
  const ineffective = results.flatMap(({ fired }) => fired.filter(changesNoLink));
  if (ineffective.length > 0) {
    const { id, verb } = ineffective[0]!;
    notes.push(
      `${pluralize(ineffective.length, "fault")} did not affect any link: ${id} (${verb}).`,
    );
  }
  const cut = results.flatMap(findTruncatedFaults);
  const [first] = cut;
  if (first !== undefined) {
    const { id, verb, at, undoneAt = at, for: planned } = first;
    notes.push(
      `${pluralize(cut.length, "fault")} ended early because the run ended: ${id} (${verb}) ` +
        `lasted ${writeDuration(Math.round(undoneAt - at))} of ` +
        `${writeDuration(Math.round(planned!))}.`,
    );
  }
  const absent = results.reduce((sum, { stats }) => sum + (stats.downloads.missedArrivals ?? 0), 0);
  if (absent > 0) {
    notes.push(
      `${pluralize(absent, "peer")} did not arrive before the run ended. Set a later "until".`,
    );
  }
  return notes;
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
