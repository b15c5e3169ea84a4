// Applies the `--measure` option of `troupe run`, and finds misspelled names of statistics.

import type { Schedule } from "../../lab/scenario/mod.ts";
import { describeUnknownStat, lookUpStat } from "../../lab/core/statistics/stat.ts";
import type { RecordedUnits } from "../../lab/core/statistics/metrics.ts";
import { describeUnknownGroup } from "../../lab/cluster/peer_groups.ts";
import { UsageError } from "../errors.ts";

/** The statistics that a scenario selected, and the measurements that its runs recorded. */
export interface Recording {
  readonly file: string;
  readonly measure: readonly string[];
  readonly recorded: RecordedUnits;
  readonly isSystem: boolean;
  /** Whether an error may have stopped a run before it recorded its samples. */
  readonly isIncomplete: boolean;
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
  for (const name of canRecord ? [] : measure) {
    const problem = describeUnknownGroup(name, [...schedule.work, ...schedule.faults]);
    if (problem !== undefined) throw new UsageError(`--measure: ${problem}`);
  }
  return { ...schedule, measure };
}

/**
 * Returns a message for each selected statistic that no run could have measured. It is enough that
 * one setting of a matrix recorded the statistic.
 */
export function findUnknownStats(recordings: readonly Recording[]): string[] {
  return [...new Set(recordings.map(({ file }) => file))].flatMap((file) => {
    const ofFile = recordings.filter((recording) => recording.file === file);
    if (ofFile.some(({ isIncomplete }) => isIncomplete)) return [];
    const recorded = new Map(ofFile.flatMap((recording) => [...recording.recorded]));
    const isSystem = ofFile.every((recording) => recording.isSystem);
    return [...new Set(ofFile.flatMap(({ measure }) => measure))].flatMap((name) => {
      const metric = lookUpStat(name, recorded)?.metric.name;
      if (metric === undefined) return [describeUnknownStat(name, recorded)];
      return isSystem && !hasSystemMetric(metric, recorded)
        ? [describeClusterMetric(metric, recorded)]
        : [];
    }).map((message) => `${file}: measure: ${message}`);
  });
}

/** `messages`, `failover.all` and `failover.messages` can be valid without a recorded sample. */
function hasSystemMetric(name: string, recorded: RecordedUnits): boolean {
  const isOfFailovers = name === "failover.all" || name === "failover.messages";
  return name === "messages" || recorded.has(isOfFailovers ? "failover" : name);
}

function describeClusterMetric(name: string, recorded: RecordedUnits): string {
  return `"${name}" is a metric of the built-in cluster, and no run of this system recorded it. ` +
    `Use one of ${[...new Set(["messages", ...recorded.keys()])].join(", ")}.`;
}
