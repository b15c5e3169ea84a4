// Decides whether a scenario's notes describe a run, and fills their placeholders from the trace.

import type { PlannedNote, Schedule } from "../../../lab/scenario/mod.ts";
import type { RunHistory, TimedNote } from "./history.ts";

/**
 * Returns whether any caption names a specific peer. Such captions are correct for only one run,
 * because other peers take those roles with another seed or on real threads.
 */
export function isRunSpecific(notes: readonly Pick<PlannedNote, "say">[]): boolean {
  return notes.some((note) => /\bpeer-\d/i.test(note?.say));
}

/** Returns `schedule` without its captions (`notes`) if they are correct for only one run. */
export function dropRunSpecificNotes(schedule: Schedule): Schedule {
  const { notes = [], ...rest } = schedule;
  return isRunSpecific(notes) ? rest : schedule;
}

/**
 * Returns the text of a note with its placeholders filled in. `{tracker}` is the winner of the most
 * recent election, and `{previous}` is the winner before that. Any other name is a field of the
 * event that triggered the note, such as `{peer}` or `{epoch}`. An unknown name stays as it is.
 */
export function fillNote({ majorEvents }: RunHistory, { t, say, trigger }: TimedNote): string {
  const wins = majorEvents.filter((line) => line.kind === "election.win" && line.t <= t);
  const values = new Map<string, unknown>([
    ...Object.entries(trigger?.data ?? {}),
    ["peer", trigger?.peer],
    ["epoch", trigger?.epoch],
    ["tracker", wins.at(-1)?.peer],
    ["previous", wins.at(-2)?.peer],
  ]);
  return say.replace(/\{(\w+)\}/g, (placeholder, name: string) => {
    const value = values.get(name);
    return typeof value === "string" || typeof value === "number" ? String(value) : placeholder;
  });
}
