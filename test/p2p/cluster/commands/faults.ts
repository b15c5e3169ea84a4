import type { Cluster, Random } from "../../../../src/mod.ts";

type Fault = (cluster: Cluster, peer: string) => unknown;

export function pick<T>(random: Random, items: readonly T[]): T {
  return items[random.below(items.length)]!;
}

export function peersExcept(cluster: Cluster, ...ids: readonly string[]): string[] {
  return cluster.peers.filter((peer) => !ids.includes(peer));
}

export function isolate(cluster: Cluster, ...ids: readonly string[]) {
  return cluster.faults.partition([ids, peersExcept(cluster, ...ids)]);
}

/** The lasting faults of one peer. */
export const FAULTS: Readonly<Record<string, Fault>> = {
  crashed: (cluster, peer) => cluster.crash(peer, { hold: true }),
  paused: (cluster, peer) => cluster.faults.pause(peer),
  isolated: isolate,
};
