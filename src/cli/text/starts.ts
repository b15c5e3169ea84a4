// Formats how often a peer has started, for both the console and the command line.

import type { PeerStatus } from "../../p2p/cluster/api.ts";

/** The count is part of the vote record, so it is lost with that record. */
export function formatStarts({ incarnation }: Pick<PeerStatus, "incarnation">): string {
  return incarnation === 0 ? "unknown" : String(incarnation);
}
