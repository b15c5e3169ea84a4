import type { Cluster, Strategy } from "../../../../src/mod.ts";

export const STRATEGIES = ["one_for_one", "one_for_all", "rest_for_one"] as const;

/** Returns the peers that restart if `victim` crashes, including `victim`. */
export function groupOf({ peers }: Cluster, strategy: Strategy, victim: string): string[] {
  if (strategy === "one_for_one") return [victim];
  return peers.slice(strategy === "one_for_all" ? 0 : peers.indexOf(victim));
}

export function listDown(cluster: Cluster): string[] {
  return cluster.view().filter(({ up }) => !up).map(({ id }) => id);
}

/** Returns a list that collects the peers that start from now on. */
export function recordStarts(cluster: Cluster): string[] {
  const starts: string[] = [];
  cluster.on("peer.up", ({ data }) => void starts.push(String(data["peer"])));
  return starts;
}
