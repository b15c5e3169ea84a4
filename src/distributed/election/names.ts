// The tracker's registry names.

/** The registry name of the most recently elected tracker. */
export const CURRENT_NAME = "p2p.tracker.current";

/** Returns the registry name of the tracker of `epoch`, such as `p2p.tracker.epoch.5`. */
export function epochName(epoch: number): string {
  return `p2p.tracker.epoch.${epoch}`;
}
