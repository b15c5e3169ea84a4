// Detects that all failovers began at the same point between two heartbeats.

import { timersOf } from "../../distributed/election/mod.ts";
import type { RunResult } from "../results/run_result.ts";
import type { Schedule } from "../scenario/schedule.ts";

/** Fewer runs get no confidence interval, whose narrowness is what misleads. */
const MIN_RUNS = 10;
/** A fraction of the heartbeat interval. Faults at random times spread over the whole interval. */
const MIN_SPREAD = 0.2;

/** Returns a note if the time until a peer detected the loss of the tracker hardly varied. */
export function collectPhaseNotes(
  results: readonly RunResult[],
  { cluster = {}, notes: captions = [] }: Partial<Schedule>,
): string[] {
  // Captions narrate one exact course of events, which needs fixed times.
  if (captions.length > 0) return [];
  const runs = results.map(({ stats }) => stats.failovers).filter(({ length }) => length > 0);
  if (runs.length < MIN_RUNS) return [];
  const times = runs.flat().map(({ detect }) => detect).sort((a, b) => a - b);
  const { heartbeat } = timersOf(cluster);
  // After a resignation or a notice of the exit, no peer waits for a heartbeat.
  if (times[0]! < heartbeat || times.at(-1)! - times[0]! > MIN_SPREAD * heartbeat) return [];
  return [
    "Every failover began at the same point between two heartbeats, so the times describe only " +
    `that point. Spread the fault over a range of at least ${heartbeat} ms, such as with ` +
    'at: 1s..2s or c.sleep("1s..2s").',
  ];
}
