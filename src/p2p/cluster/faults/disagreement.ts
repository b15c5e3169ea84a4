// Explains why the peers have not agreed on a tracker.

import type { PeerView } from "../api.ts";
import { currentTracker } from "../events/view.ts";
import { listPeers, summarizeMissing } from "../voters/voter_outlook.ts";

/** Names the peers that are down, and the running peers that do not follow the newest tracker. */
export function describeDisagreement(peers: readonly PeerView[]): string {
  const down = peers.filter(({ up }) => !up).map(({ id }) => ({ peer: id, why: "down" as const }));
  return [
    down.length === 0 ? "all peers are up" : summarizeMissing(down),
    ...describeDissenters(peers),
    "Check that a quorum of voters is up and connected",
  ].join(". ");
}

function describeDissenters(peers: readonly PeerView[]): readonly string[] {
  const newest = currentTracker(peers);
  if (newest === undefined) return [];
  const dissenters = peers.filter(({ up, tracker, epoch }) =>
    up && (tracker !== newest.tracker || epoch !== newest.epoch)
  );
  if (dissenters.length === 0) return [];
  const names = listPeers(dissenters.map(({ id }) => id));
  const text = `The tracker ${newest.tracker} of epoch ${newest.epoch} is not followed by ${names}`;
  return dissenters.some(({ machine }) => machine !== undefined)
    ? [text, "This machine does not know of pauses and hangs that other machines inject"]
    : [text];
}
