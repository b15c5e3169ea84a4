// Finds what overloaded a run of the cluster.

import { formatDuration, formatShare } from "../../../actors/util/units.ts";
import type { LoadStats, RunResult, TraceLine } from "../../core/results/run_result.ts";
import type { NoteDraft } from "../../core/notes/run_notes.ts";

/** A peer is saturated if it was busy for this share of the run. */
const SATURATED_BUSY_SHARE = 0.9;
/** A wait of this length reveals a shorter overload, such as of a tracker that was replaced. */
const SATURATED_WAIT_MS = 500;
/** A process is starved if its main thread could not run for this share of the run. */
const STARVED_SHARE = 0.2;
/** The number of saturated peers that a note names after the worst one. */
const MAX_OTHER_PEERS = 3;

export function isSaturated(peer: string, load: LoadStats | undefined): boolean {
  return (load?.busy?.[peer] ?? 0) >= SATURATED_BUSY_SHARE ||
    (load?.wait[peer] ?? 0) >= SATURATED_WAIT_MS;
}

/** @param stalledMs the time for which the main thread of a live run could not run */
export function* findOverloadNotes(
  result: RunResult,
  journal: readonly TraceLine[],
  stalledMs: number,
): Iterable<NoteDraft> {
  const { load } = result.stats;
  const saturated = Object.keys(load?.wait ?? {}).filter((peer) => isSaturated(peer, load));
  // In a starved process, messages wait for the machine and not for their peer.
  if (stalledMs > STARVED_SHARE * result.ms) yield describeStarvation(stalledMs / result.ms);
  else if (saturated.length > 0) yield describeSaturation(saturated, load!, journal);
}

function describeStarvation(share: number): NoteDraft {
  const text = `the process was starved: its main thread could not run for ${formatShare(share)} ` +
    "of the time. This machine may be overloaded, which distorts the times and can fail checks.";
  return { kind: "starved", text };
}

function describeSaturation(
  saturated: readonly string[],
  { busy, wait }: LoadStats,
  journal: readonly TraceLine[],
): NoteDraft {
  const [worst = "", ...others] = [...saturated].sort((a, b) => wait[b]! - wait[a]!);
  const subject = listTrackers(journal).includes(worst) ? `${worst} (tracker)` : worst;
  const work = busy === undefined
    ? ""
    : `it was busy for ${formatShare(busy[worst]!)} of the run, and `;
  const unnamed = others.length - MAX_OTHER_PEERS;
  const more = others.length === 0
    ? ""
    : ` Also saturated: ${others.slice(0, MAX_OTHER_PEERS).join(", ")}${
      unnamed > 0 ? ` and ${unnamed} more` : ""
    }.`;
  const text = `${subject} was saturated: ${work}messages waited up to ` +
    `${formatDuration(wait[worst]!)} in its mailbox.${more} The report shows the load of ` +
    "each peer.";
  return { kind: "saturated", text };
}

/** Lists the tracker at time 0 and its successors. */
function listTrackers(journal: readonly TraceLine[]): (string | undefined)[] {
  const wins = journal.filter(({ kind }) => kind === "election.win");
  return wins.filter((_, i) => (wins[i + 1]?.t ?? Infinity) > 0).map(({ peer }) => peer);
}
