// A lower bound on the time at which the downloads of a swarm can finish.
//
// For one file of F bytes and N downloaders, no schedule beats
// max(F / owner's upload, F / slowest download, N * F / sum of uploads) (Kumar and Ross, 2006).
// This module extends that to arrivals, several owners, several sets of files and bursts. Every term
// is a cut: the bytes that a group needs after some time cannot exceed what its possible senders may
// send by the end.
// Departures and latency only remove capacity, so they leave the bound valid, but looser.

import { BURST_MS } from "../../../src/p2p/sharing/throttles.ts";
import { MIB } from "../crowd.ts";
import type { Swarm, SwarmPeer } from "./generate.ts";

/** Times are milliseconds since the first arrival. */
export interface Bound {
  /** The earliest time of the last finish. */
  readonly lastMs: number;
  /** The earliest finish of each downloader, by peer ID. */
  readonly eachMs: ReadonlyMap<string, number>;
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

/** Returns the bytes that may pass at once: a limit's burst and one chunk or bundle. */
export function burstOf({ traits }: Swarm, peer: SwarmPeer, direction: "up" | "down"): number {
  if (peer.hasLine) return 0;
  return peer[direction] * BURST_MS / 1_000 + (traits.content === "small" ? MIB : MIB / 4);
}

export function boundOf(swarm: Swarm): Bound {
  const downloaders = swarm.peers.filter(({ wants }) => wants !== undefined);
  const eachMs = new Map(downloaders.map((peer) => {
    const bytes = sum(swarm.sets[peer.wants!]!) - burstOf(swarm, peer, "down");
    const receivingMs = peer.down === Infinity ? 0 : bytes / peer.down * 1_000;
    return [peer.id, Math.max(boundOfGroup(swarm, [peer]), peer.arrivesMs + receivingMs)];
  }));
  let lastMs = Math.max(...eachMs.values());
  // Each bit of the mask selects the downloaders of one set.
  for (let mask = 1; mask < 2 ** swarm.sets.length; mask++) {
    const group = downloaders.filter(({ wants }) => mask >> wants! & 1);
    for (const i of group.keys()) lastMs = Math.max(lastMs, boundOfGroup(swarm, group.slice(i)));
  }
  return { lastMs, eachMs };
}

/** The owners must send one copy of each set, and all senders together one copy for each peer. */
function boundOfGroup(swarm: Swarm, group: readonly SwarmPeer[]): number {
  const sizeOf = (set: number | undefined): number => sum(swarm.sets[set!]!);
  const firstOf = (peers: readonly SwarmPeer[]): number =>
    Math.min(...peers.map(({ arrivesMs }) => arrivesMs));
  const wanted = group.map(({ wants }) => wants);
  const owners = swarm.peers.filter(({ wants }) => wants === undefined);
  const fellows = swarm.peers.filter(({ wants }) => wanted.includes(wants));
  const senders = fellows.filter((peer) => group.length > 1 || peer !== group[0]);
  return Math.max(
    timeToSend(swarm, owners, firstOf(fellows), sum([...new Set(wanted)].map(sizeOf))),
    timeToSend(swarm, [...owners, ...senders], firstOf(group), sum(wanted.map(sizeOf))),
  );
}

/** Returns the earliest time at which `senders` can have sent `bytes` since `fromMs`. */
function timeToSend(
  swarm: Swarm,
  senders: readonly SwarmPeer[],
  fromMs: number,
  bytes: number,
): number {
  const sentBy = (endMs: number): number =>
    sum(senders.map((peer) => {
      const ms = endMs - Math.max(fromMs, peer.arrivesMs);
      return ms <= 0 ? 0 : peer.up * ms / 1_000 + burstOf(swarm, peer, "up");
    }));
  let [low, high] = [fromMs, fromMs + 1e9];
  while (high - low > 0.1) {
    const middle = (low + high) / 2;
    if (sentBy(middle) >= bytes) high = middle;
    else low = middle;
  }
  return low;
}
