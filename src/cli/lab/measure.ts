// Applies the `--measure` option of `troupe run`, and finds misspelled names of statistics.

import type { Schedule } from "../../lab/scenario/mod.ts";
import { describeUnknownStat, lookUpStat, type RecordedUnits } from "../../lab/statistics/mod.ts";
import { UsageError } from "../errors.ts";

/** The statistics that a scenario selected, and the measurements that its runs recorded. */
export interface Recording {
  readonly file: string;
  readonly measure: readonly string[];
  readonly recorded: RecordedUnits;
}

/**
 * Replaces the schedule's `measure` with the values of `--measure`, each of which may be a
 * comma-separated list.
 *
 * @throws UsageError if a name is unknown, unless the scenario runs code that could record it
 */
export function applyMeasureOption(
  schedule: Schedule,
  values: readonly string[] | undefined,
  isProgram: boolean,
): Schedule {
  if (values === undefined) return schedule;
  const measure = values.flatMap((value) => value.split(",")).map((name) => name.trim());
  const canRecord = isProgram || schedule.system !== undefined;
  const unknown = measure.find((name) => name === "" || (!canRecord && !lookUpStat(name)));
  if (unknown !== undefined) throw new UsageError(`--measure: ${describeUnknownStat(unknown)}`);
  return { ...schedule, measure };
}

/**
 * Returns a message for each selected statistic that is neither built in nor recorded by any run.
 * It is enough that one setting of a matrix recorded the statistic.
 */
export function findUnknownStats(recordings: readonly Recording[]): string[] {
  return [...new Set(recordings.map(({ file }) => file))].flatMap((file) => {
    const ofFile = recordings.filter((recording) => recording.file === file);
    const recorded = new Map(ofFile.flatMap((recording) => [...recording.recorded]));
    return [...new Set(ofFile.flatMap(({ measure }) => measure))]
      .filter((name) => lookUpStat(name, recorded) === undefined)
      .map((name) => `${file}: measure: ${describeUnknownStat(name, recorded)}`);
  });
}
