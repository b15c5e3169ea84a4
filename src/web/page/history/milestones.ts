// Generates the captions for events that do not follow from a single fault: a lost quorum, a
// restart by the supervisor, and split brain.

import type { TraceLine } from "../../../lab/run/mod.ts";
import { TICK_MS } from "./by_time.ts";
import type { RunHistory } from "./history.ts";
import type { Span } from "./pace.ts";
import {
  type IndexedRun,
  isQuorumLost,
  leadersAt,
  listLeadershipPeriods,
  nameQuorum,
} from "./frame.ts";
import { describeQuorum } from "./state_caption.ts";
import type { Step } from "./steps.ts";

/** Returns the captions within `range`, in no particular order. */
export function findMilestones(run: IndexedRun, range: Span): Step[] {
  const isInRange = ({ t }: { readonly t: number }): boolean => t >= range.from && t < range.to;
  const outages = findQuorumOutages(run);
  // Find the first restart of a peer by its supervisor. Skip restarts during or just after a loss
  // of quorum, because the caption about the regained quorum already explains those restarts.
  const restart = run.history.majorEvents.find((line) =>
    isInRange(line) && run.history.isSupervisorRestart(line) &&
    !outages.some(({ from, to }) => from <= line.t && line.t <= to + noticeDelay(run))
  );
  return [
    ...outages.flatMap((outage) => describeOutage(run, outage)).filter(isInRange),
    ...restart === undefined ? [] : [describeRestart(restart)],
    ...findDoubleWins(run.history).filter(isInRange).slice(0, 1),
    ...findOverlaps(run).filter(isInRange).slice(0, 1),
  ];
}

function createStep(t: number, headline: string, below: string): Step {
  return { from: t, t, headline, below, waits: true };
}

/**
 * Returns how long the followers take to notice that heartbeats have stopped, in milliseconds:
 * slightly more than one election timeout.
 */
function noticeDelay({ run }: IndexedRun): number {
  return 1.1 * (run.rules?.electionTimeoutMs ?? 150);
}

/** Returns the periods without a quorum that last long enough for the followers to notice. */
function findQuorumOutages(run: IndexedRun): Span[] {
  const { history } = run;
  const outages: { from: number; to: number }[] = [];
  for (const { kind, t } of history.majorEvents) {
    if (t < 0 || !/^(peer\.|lab\.|election\.disk)/.test(kind)) continue;
    const isLost = isQuorumLost(run, t);
    const open = outages.at(-1)?.to === Infinity ? outages.at(-1) : undefined;
    if (isLost && open === undefined) outages.push({ from: t, to: Infinity });
    else if (!isLost && open !== undefined) open.to = t;
  }
  return outages.filter(({ from, to }) => to - from > noticeDelay(run) + TICK_MS);
}

/** Returns two captions: one reports the loss of the quorum, and one explains its return. */
function describeOutage(run: IndexedRun, { from, to }: Span): Step[] {
  const { history } = run;
  const noticed = from + noticeDelay(run);
  const quorum = nameQuorum(run);
  const lost = createStep(
    noticed,
    `No ${quorum}.\nNo election can succeed.`,
    describeQuorum(run, noticed),
  );
  const up = history.majorEvents.find(({ kind, t }) => kind === "peer.up" && t === to);
  let cause = "A fault has ended";
  if (up !== undefined) {
    cause = history.isSupervisorRestart(up)
      ? `The supervisor has restarted ${up.peer}`
      : `${up.peer} is running again`;
  }
  return [
    { ...lost, from },
    createStep(
      to,
      `A ${quorum} is available again.`,
      `${cause}, so the peers can hold an election.`,
    ),
  ];
}

function describeRestart({ t, peer }: TraceLine): Step {
  return createStep(
    t,
    `The supervisor restarts ${peer}.`,
    "Each peer is a supervised actor. After a crash, its supervisor starts it in a new thread.",
  );
}

/** Returns a caption for each epoch that more than one peer has won. */
function findDoubleWins(history: RunHistory): Step[] {
  return history.violations.map(({ epoch, winners }) =>
    createStep(
      history.line(winners.at(-1)!.seq)!.t,
      `Two winners in epoch ${epoch}!`,
      `${winners.map(({ peer }) => peer).join(" and ")} both won. This is a safety violation.`,
    )
  );
}

/** Finds trackers of different epochs that overlap for longer than one heartbeat interval. */
function findOverlaps({ run, history }: IndexedRun): Step[] {
  const heartbeat = run.rules?.heartbeat ?? 50;
  return listLeadershipPeriods(history)
    .filter(({ from, to, epochs }) => new Set(epochs).size > 1 && to - from > heartbeat)
    .map(({ from }) => {
      const trackers = leadersAt(history, from)
        .map(({ peer, epoch }) => `${history.peers[peer]} leads in epoch ${epoch}`);
      return createStep(from + heartbeat, "Two trackers at once!", `${trackers.join(", and ")}.`);
    });
}
