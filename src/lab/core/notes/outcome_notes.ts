// Finds the faults of a finished run whose effect or duration differed from the scenario's text.

import type { FiredFault, RunResult } from "../results/run_result.ts";
import type { NoteDraft } from "./run_notes.ts";

/** A finished run. */
interface Outcome {
  readonly result: RunResult;
  /** The times at which each peer or actor started, in milliseconds since the start of the run. */
  readonly starts: ReadonlyMap<string, readonly number[]>;
}

/** A restart is late if it prolongs the outage by this much, and by half of its duration. */
const MIN_LATE_RESTART_MS = 100;

export function* findOutcomeNotes(fault: FiredFault, outcome: Outcome): Iterable<NoteDraft> {
  if (fault.verb === "crash") yield* findLateRestart(fault, outcome);
  if (fault.verb === "clock") yield* findClockReset(fault, outcome);
}

/** Lists the first start of each affected target after the fault began. */
function listRestarts(
  { at, peers, skipped = [] }: FiredFault,
  { starts }: Outcome,
): (readonly [peer: string, time: number])[] {
  return peers.filter((peer) => !skipped.includes(peer)).flatMap((peer) => {
    const time = starts.get(peer)?.find((start) => start > at);
    return time === undefined ? [] : [[peer, time] as const];
  });
}

function* findLateRestart(fault: FiredFault, outcome: Outcome): Iterable<NoteDraft> {
  const { id, at, undoneAt } = fault;
  if (undoneAt === undefined || outcome.result.undone.includes(id)) return;
  for (const [peer, time] of listRestarts(fault, outcome)) {
    if (time - undoneAt <= Math.max(MIN_LATE_RESTART_MS, (undoneAt - at) / 2)) continue;
    const text = `kept ${peer} down for ${Math.round(time - at)} ms instead of ` +
      `${Math.round(undoneAt - at)} ms. A restart can wait for a backoff, a disk, the registry ` +
      'or other restarts. Remove that delay, or use "pause" for an exact duration.';
    yield { kind: "late-restart", text };
  }
}

function* findClockReset(fault: FiredFault, outcome: Outcome): Iterable<NoteDraft> {
  const { undoneAt = Infinity, with: { rate = 1, jump = 0 } } = fault;
  if (rate === 1 && jump === 0) return;
  for (const [peer, time] of listRestarts(fault, outcome)) {
    if (time >= undoneAt) continue;
    const text = `lost the offset from "jump" or "rate" when ${peer} restarted with a new clock. ` +
      'Use "skew" for an offset that outlasts a restart.';
    yield { kind: "clock-reset", text };
  }
}
