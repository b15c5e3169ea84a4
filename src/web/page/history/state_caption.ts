// Writes the default caption, which describes the state of the cluster when no note or fault has a
// caption.

import { listPeers } from "../../../p2p/cluster/voters/voter_outlook.ts";
import {
  countAvailableVotes,
  electorateAt,
  type IndexedRun,
  leadersAt,
  partitionAt,
} from "./frame.ts";
import type { CaptionText } from "./steps.ts";

/** @param guess the index of the peer that the reader predicted as the next tracker */
export function describeState(run: IndexedRun, t: number, guess?: number): CaptionText {
  const { history, run: { rules } } = run;
  const [leader, rival] = leadersAt(history, t);
  if (leader === undefined) {
    return { headline: "There is no tracker.", below: describeQuorum(run, t) };
  }
  const name = history.peers[leader.peer]!;
  if (rival !== undefined) {
    return { headline: `${name} and ${history.peers[rival.peer]} both have the tracker role.` };
  }
  const fault = history.faults.all.findLast(({ from }) => from <= t);
  if (fault === undefined) {
    return {
      headline: `${name} leads.\nWhat if it crashes?`,
      ...(rules && history.peers.length > 1 && {
        below: "These peers share files. Their leader, called the tracker, keeps the file index. " +
          "Each of its heartbeats resets the followers’ election timeouts, shown as rings.",
      }),
    };
  }
  const isNew = history.at(leader.peer, t)!.from >= fault.from;
  const headline = isNew
    ? `${name} leads now.\nThis is epoch ${leader.epoch}.`
    : `${name} still leads.`;
  if (partitionAt(history, t).sides.length > 0) return { headline, below: describeQuorum(run, t) };
  if (guess === undefined || !isNew) {
    const epochs = isNew ? "Each election starts a new epoch (term), shown in a new color. " : "";
    return { headline, below: `${epochs}What else can go wrong?` };
  }
  const isSuccessor = ((fault.peers[0] ?? NaN) + 1) % history.peers.length === leader.peer;
  let below = "In this cluster, random timeouts decide which peer starts the election.";
  if (rules?.hasSuccessor === true) {
    below = isSuccessor
      ? "The voters prefer the peer with the next number, which avoids split votes. Does that peer always win?"
      : "The voters prefer the peer with the next number. Why did another peer win this time?";
  }
  return { headline: guess === leader.peer ? `Yes, ${name}!` : `${name} won.`, below };
}

/** States how many votes an election needs at `t`, and whether that many are available. */
export function describeQuorum(run: IndexedRun, t: number): string {
  const { voters, quorum } = electorateAt(run, t);
  const available = countAvailableVotes(run.history, t);
  const needs = `A candidate needs ${quorum} of ${voters} votes`;
  if (available >= quorum) return `${needs}.`;
  const failing = run.history.peers.filter((_, peer) => run.history.cannotWriteVotes(peer, t));
  const cause = failing.length > 0 ? ` ${listPeers(failing)} cannot write a vote to disk.` : "";
  return `${needs}, but can get at most ${available}.${cause}`;
}
