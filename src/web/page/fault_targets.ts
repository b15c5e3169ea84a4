// Names the peers that a fault button of the web UI would affect.

import { highestIn } from "../../p2p/cluster/events/view.ts";
import type { RunHistory } from "./history/history.ts";

/** The targets that do not depend on the state of the cluster, or that are chosen at random. */
const FIXED_NAMES: Readonly<Record<string, string>> = {
  all: "all peers",
  follower: "any follower",
};

/**
 * Returns the peers that the keyword `who`, such as `tracker`, selects at time `t`, as text. Returns
 * undefined if the keyword selects no peer.
 */
export function nameTarget(who: string, history: RunHistory, t: number): string | undefined {
  const peers = history.peers.map((id, peer) => {
    const { role = "down", epoch = 0 } = history.at(peer, t) ?? {};
    return { id, role, epoch };
  });
  if (who === "tracker") return highestIn("tracker", peers)?.id;
  if (who !== "crashed") return FIXED_NAMES[who] ?? who;
  return listPeers(peers.filter(({ role }) => role === "down").map(({ id }) => id));
}

/** The number of peers above which a list shows only their count. */
const MAX_LISTED_PEERS = 3;

/** Returns the IDs or their count as text, or undefined if there are no IDs. */
export function listPeers(ids: readonly string[]): string | undefined {
  if (ids.length === 0) return undefined;
  return ids.length > MAX_LISTED_PEERS ? `${ids.length} peers` : ids.join(", ");
}
