// The notes in the summary of a user's system, such as errors, dead letters and several leaders.

import { pluralize, printable } from "../../actors/util/text.ts";
import { formatDuration } from "../../actors/util/units.ts";
import type { FiredFault, RunResult } from "../core/results/run_result.ts";
import { ErrorTally } from "./error_notes.ts";
import { inRuns } from "../core/notes/run_notes.ts";

/** Returns no notes for runs of the built-in cluster. */
export function collectSystemNotes(results: readonly RunResult[]): string[] {
  const errors = new ErrorTally();
  for (const result of results) errors.add(result);
  const notes = errors.listNotes();
  const letters = results.flatMap(({ stats }) => stats.system?.deadLetters ?? []);
  if (letters.length > 0) {
    const messages = pluralize(letters.reduce((sum, { count }) => sum + count, 0), "message");
    const where = inRuns(letters.length, results.length);
    notes.push(`${where}, ${messages} reached no actor, such as ${letters[0]!.example}.`);
  }
  for (
    const [metric, verb] of [["several-leaders", "claimed to lead"], ["split-brain", "served"]]
  ) {
    const times = results.flatMap(({ stats: { system, samples } }) => {
      const { values = [], unfinished = [] } = (system && samples?.[metric!]) ?? {};
      return [...values, ...unfinished].filter((ms) => ms > 0);
    });
    if (times.length === 0) continue;
    const mean = formatDuration(times.reduce((sum, ms) => sum + ms) / times.length);
    const where = inRuns(times.length, results.length);
    notes.push(
      `${where}, several members ${verb} at once, for ${mean} on average (${metric}).`,
    );
  }
  return [...notes, ...noteUnmatchedMethods(results)];
}

/** A method that matched in any run needs no note. The check `faults-fired` names an unknown one. */
function noteUnmatchedMethods(results: readonly RunResult[]): string[] {
  const unmatched = results.flatMap(({ stats: { system, messages } }) =>
    (system?.unmatchedMethods ?? []).filter(({ method }) =>
      Object.hasOwn(messages, method) || system?.uncalledMethods?.includes(method)
    )
  );
  const distinct = new Map(unmatched.map((it) => [`${it.fault} ${it.method}`, it]));
  return [...distinct.values()].flatMap(({ fault, method }) => {
    const selects = ({ planned, failed, with: { only } }: FiredFault): boolean =>
      planned === fault && failed === undefined && [only].flat().includes(method);
    const misses = unmatched.filter((it) => it.fault === fault && it.method === method);
    if (misses.length < results.filter(({ fired }) => fired.some(selects)).length) return [];
    return printable(
      `${fault} (link) matched no call of "${method}". Check that ` +
        `the actors in "who" call this method on the actors in "to" during the fault.`,
    );
  });
}
