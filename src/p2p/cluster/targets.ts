// Builds peer IDs, and resolves targets such as `3`, `peer-3` and `tracker`.

import { InvalidOptionError } from "../../actors/mod.ts";
import type { ClusterSettings, Target } from "./api.ts";
import type { ClusterView } from "./events/view.ts";
import { currentTracker } from "./events/view.ts";

export const DEFAULT_PEERS = 5;
/** The maximum number of peers in one process. */
export const MAX_PEERS = 100;

/** Returns the ID of a machine's peer, such as `laptop-2`. Peers are numbered from 1. */
export function peerId(number: number, machine: string = "peer"): string {
  return `${machine}-${number}`;
}

/** Returns the machine name in a peer ID, or an empty string if `peer` is not a valid peer ID. */
export function machineNameOf(peer: string): string {
  return /^(.+)-\d+$/.exec(peer)?.[1] ?? "";
}

/** The ids of all peers of a cluster, in order. */
export function peerIds(
  { peers = DEFAULT_PEERS, machine }: Pick<ClusterSettings, "peers" | "machine">,
): string[] {
  return Array.from({ length: peers }, (_, i) => peerId(i + 1, machine));
}

/**
 * Returns the ID of the peer that `target` refers to. A target is an ID (`peer-3`), a number (`3`)
 * or `tracker`.
 *
 * @throws InvalidOptionError if there is no such peer, or no tracker now
 */
export function resolveTarget(target: Target, view: ClusterView): string {
  const text = String(target).trim();
  if (text === "tracker") {
    const present = currentTracker(view.values());
    if (present !== undefined) return present.tracker;
    throw new InvalidOptionError("peer", text, "a peer ID, because there is currently no tracker", {
      hint: "Wait for the election to finish. In code, await cluster.tracker().",
    });
  }
  const id = /^\d+$/.test(text) ? localPeerByNumber(Number(text), view) : text;
  if (view.has(id)) return id;
  throw new InvalidOptionError("peer", text, `one of ${[...view.keys()].join(", ")}, or tracker`);
}

/** Returns whether `target` is `tracker`, a number or the ID of a known peer. */
export function addressesPeer(target: Target, view: ClusterView): boolean {
  const text = String(target).trim();
  return /^(tracker|\d+)$/.test(text) || view.has(text);
}

/** Returns the ID of the local peer with this number, or `peer-<number>` if there is none. */
function localPeerByNumber(number: number, view: ClusterView): string {
  const own = [...view.values()].find(({ id, machine }) =>
    machine === undefined && id.endsWith(`-${number}`)
  );
  return own?.id ?? peerId(number);
}
