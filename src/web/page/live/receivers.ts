// Decides which peers of a running cluster can serve or receive a download from the web UI.

import { leadersAt, partitionAt } from "../history/frame.ts";
import type { RunHistory } from "../history/history.ts";

/**
 * A user who has added a slow line wants to see its effect. The tracker follows the other peers,
 * because the next fault targets it.
 */
const RANK = { slowLine: 0, follower: 1, tracker: 2, unreachable: 3 } as const;

/** Returns the peers among `ids` that are not known to be down now. */
export function listRunning(history: RunHistory, ids: readonly string[]): string[] {
  return ids.filter((id) => history.at(history.peers.indexOf(id), Infinity)?.role !== "down");
}

/** Returns the running peers among `ids`, with the best receiver for a download first. */
export function rankReceivers(history: RunHistory, ids: readonly string[]): string[] {
  const { known: now, peers } = history;
  const faults = history.faults.at(now);
  const [tracker] = leadersAt(history, now);
  const { sides } = partitionAt(history, now);
  const trackerSide = sides.find((side) => side.peers.includes(tracker?.peer ?? -1));
  const rank = (id: string): number => {
    const peer = peers.indexOf(id);
    const has = (verb: string): boolean =>
      faults.some((fault) => fault.verb === verb && fault.peers.includes(peer));
    if (has("pause") || trackerSide?.peers.includes(peer) === false) return RANK.unreachable;
    if (has("bandwidth")) return RANK.slowLine;
    return peer === tracker?.peer ? RANK.tracker : RANK.follower;
  };
  return listRunning(history, ids).sort((a, b) => rank(a) - rank(b));
}
