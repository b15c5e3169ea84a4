// Names the peers that a fault button of the web UI would affect.

import { highestIn } from "../../p2p/cluster/events/view.ts";
import { listPeers } from "../../p2p/cluster/voters/voter_outlook.ts";
import type { LiveStatus } from "../live/protocol.ts";
import { isPausedAt } from "./history/frame.ts";
import type { RunHistory } from "./history/history.ts";

/** A peer that a fault can target. */
export interface TargetPeer {
  readonly id: string;
  readonly role: string;
  readonly epoch: number;
  readonly isPaused: boolean;
}

export function listTargetsAt(history: RunHistory, t: number): TargetPeer[] {
  return history.peers.map((id, peer) => {
    const { role = "down", epoch = 0 } = history.at(peer, t) ?? {};
    return { id, role, epoch, isPaused: isPausedAt(history, peer, t) };
  });
}

export function listPresentTargets({ peers, faults }: LiveStatus): TargetPeer[] {
  const paused = faults.flatMap(({ verb, peers }) => verb === "pause" ? peers : []);
  return peers.map(({ id, role, epoch }) => ({ id, role, epoch, isPaused: paused.includes(id) }));
}

/** Returns the peers that a keyword, such as `tracker`, selects as text, which is empty for none. */
export function nameTarget(who: string, peers: readonly TargetPeer[]): string {
  if (who === "tracker") return highestIn("tracker", peers)?.id ?? "";
  if (who === "crashed") {
    return listPeers(peers.flatMap((one) => one.role === "down" ? one.id : []));
  }
  return { all: "all peers", follower: "any follower" }[who] ?? who;
}
