// Finds the faults of a finished run that the cluster's settings or checks made misleading.

import type { Failover, FiredFault, RunResult } from "../../core/results/run_result.ts";
import type { NoteDraft } from "../../core/notes/run_notes.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";

interface Outcome {
  readonly schedule: Schedule;
  readonly result: RunResult;
}

/** A fault that begins this early describes the conditions of the whole run. */
const SETUP_MS = 100;

/** The measurement that shows whether a time limit of `eventually` would have been exceeded. */
const LIMITED_MEASUREMENTS: ReadonlyMap<string, string> = new Map([
  ["agreed", "failover"],
  ["downloads", "download.time"],
]);

export function* findFaultNotes(fault: FiredFault, outcome: Outcome): Iterable<NoteDraft> {
  if (fault.verb === "link") yield* findIdleReordering(fault, outcome);
  if (fault.verb === "bandwidth") yield* findRemovedLine(fault, outcome);
  if (fault.verb === "campaign") yield* findCountedHandover(fault, outcome);
  yield* findSuspendedLimits(fault, outcome);
}

/** A reordered message is late by one latency, which is tiny by default. */
function* findIdleReordering(
  fault: FiredFault,
  { schedule, result }: Outcome,
): Iterable<NoteDraft> {
  if (!fault.with["reordering"] || schedule.cluster.latency !== undefined) return;
  if (result.fired.some(({ with: { delay, jitter } }) => delay || jitter)) return;
  const text = "could reorder only messages that were sent at almost the same time. " +
    'Add a "delay" that is longer than the time between two messages.';
  yield { kind: "idle-reordering", text };
}

/** A handover is much shorter than other failovers. If there are no others, it is the experiment. */
function* findCountedHandover(fault: FiredFault, { result }: Outcome): Iterable<NoteDraft> {
  const { fired, stats: { failovers, samples } } = result;
  const findHandover = ({ verb, at, with: { win } }: FiredFault): Failover | undefined =>
    verb === "campaign" && win === true ? failovers.find((one) => one.at === at) : undefined;
  const handover = findHandover(fault);
  const count = failovers.length + (samples?.["failover"]?.unfinished.length ?? 0);
  if (handover === undefined || fired.filter(findHandover).length >= count) return;
  const text = `counts as a failover of ${Math.round(handover.all)} ms, beside the failovers of ` +
    "other faults. To choose the tracker before time 0, set cluster.tracker instead.";
  yield { kind: "counted-handover", text };
}

/** Finds a `bandwidth` fault that was probably meant as a permanent line. */
function* findRemovedLine(fault: FiredFault, { schedule, result }: Outcome): Iterable<NoteDraft> {
  if (fault.for !== undefined) return;
  const remedy = "Use cluster.lines for a line that lasts.";
  if (result.undone.includes(fault.id)) {
    const unfinished = result.stats.samples?.["download.time"]?.unfinished ?? [];
    if (unfinished.length === 0 || !hasPassed("downloads", result)) return;
    const text = `ended at "until", and the check "downloads" passed only afterwards. ${remedy}`;
    return yield { kind: "removed-line", text };
  }
  const undoesAll = schedule.faults.some((other) =>
    other.verb === "undo" && !other.with?.["faults"]
  );
  const endedWithAnother = result.fired.some(({ verb, undoneAt = Infinity }) =>
    verb !== "bandwidth" && Math.abs(undoneAt - fault.undoneAt!) < 1
  );
  if (fault.at >= SETUP_MS || !undoesAll || !endedWithAnother) return;
  yield { kind: "removed-line", text: `was also ended by an "undo" of all faults. ${remedy}` };
}

/** Finds a time limit that did not start before `until`, and that an earlier duration exceeded. */
function* findSuspendedLimits(
  fault: FiredFault,
  { schedule, result }: Outcome,
): Iterable<NoteDraft> {
  if (!result.undone.includes(fault.id) || (fault.for !== undefined && fault.at >= SETUP_MS)) {
    return;
  }
  for (const { check, within = Infinity } of schedule.checks) {
    const measurement = LIMITED_MEASUREMENTS.get(check);
    if (measurement === undefined || !hasPassed(check, result)) continue;
    const ms = result.stats.samples?.[measurement]?.values.find((value) => value > within);
    if (ms === undefined) continue;
    const remedy = fault.verb === "bandwidth" ? "Use cluster.lines, or limit" : "Limit";
    const text = `lasted to "until", so the limit of ${within} ms for "${check}" started only ` +
      `then. The limit did not apply to a ${measurement} of ${Math.round(ms)} ms. ` +
      `${remedy} ${measurement}.max in expect.stats.`;
    yield { kind: `suspended-${check}`, text };
  }
}

function hasPassed(name: string, { checks }: RunResult): boolean {
  return checks.some(({ check, verdict }) => check === name && verdict === "pass");
}
