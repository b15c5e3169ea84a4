// The tracker's registry names, and the peer IDs within voter IDs.

/** The registry name of the most recently elected tracker. */
export const CURRENT_NAME = "p2p.tracker.current";

/** Returns the registry name of the tracker of `epoch`, such as `p2p.tracker.epoch.5`. */
export function epochName(epoch: number): string {
  return `p2p.tracker.epoch.${epoch}`;
}

export const SUFFIX_SEPARATOR = "#";

/**
 * Returns the peer that a voter ID belongs to. A voter ID has a suffix, as in `peer-3#mh2k1x4a`, if
 * the peer joined other machines or lost its vote record. A peer without its record needs a new
 * voter ID because its earlier votes are unknown.
 */
export function peerOf(voter: string): string {
  const end = voter.lastIndexOf(SUFFIX_SEPARATOR);
  return end === -1 ? voter : voter.slice(0, end);
}
