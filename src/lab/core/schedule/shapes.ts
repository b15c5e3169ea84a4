// Computes which links each partition shape blocks.

import type { Random } from "../../../actors/mod.ts";
import type { FAULTS } from "../../../p2p/cluster/faults/fault_table.ts";
import { partitionedPairs } from "../../../actors/runtime/core/faults/links.ts";
import { shuffled } from "../randomness.ts";

/** The layout of a network partition, such as `ring` or `bridge`. */
export type PartitionShape = Exclude<
  typeof FAULTS.partition.targeting.shape.values[number],
  "cuts"
>;

/** The blocked directed links of a partition: each sender with the receivers it cannot reach. */
export type Cuts = readonly (readonly [from: string, to: readonly string[]])[];

interface PartitionLayout {
  readonly shape: Exclude<PartitionShape, "groups">;
  readonly peers: readonly string[];
  /**
   * The peers that have a special role in the partition. `isolate` cuts them off, `bridge` connects
   * them to both halves, `halves` puts them in the smaller half, and `one-way` drops their outgoing
   * messages.
   */
  readonly who: readonly string[];
}

/** Returns the links to block. Peers that are not in `who` get random positions. */
export function cutsForShape({ shape, peers, who }: PartitionLayout, random: Random): Cuts {
  const rest = shuffled(peers.filter((peer) => !who.includes(peer)), random);
  const all = [...who, ...rest];
  const reach = (canReach: (from: string, to: string) => boolean): Cuts => {
    const cuts: [string, string[]][] = peers.map((from) => [
      from,
      peers.filter((to) => to !== from && !canReach(from, to)),
    ]);
    return cuts.filter(([, to]) => to.length > 0);
  };
  switch (shape) {
    case "isolate":
      return reach((from, to) => who.includes(from) === who.includes(to));
    case "one-way":
      return reach((from) => !who.includes(from));
    case "halves": {
      const small = all.slice(0, Math.max(who.length, Math.floor((peers.length - 1) / 2)));
      return reach((from, to) => small.includes(from) === small.includes(to));
    }
    case "bridge": {
      const centre = who.length > 0 ? who : rest.slice(0, 1);
      const sides = all.filter((peer) => !centre.includes(peer));
      const left = sides.slice(0, Math.floor(sides.length / 2));
      return reach((from, to) =>
        centre.includes(from) || centre.includes(to) || left.includes(from) === left.includes(to)
      );
    }
    case "ring":
      return reach((from, to) => areAdjacent(all, from, to, true));
    case "chain":
      return reach((from, to) => areAdjacent(all, from, to, false));
  }
}

/** Returns the links that `cluster.faults.partition` would block for `groups`. */
export function cutsBetween(
  groups: readonly (readonly string[])[],
  peers: readonly string[],
  oneWay: boolean,
): Cuts {
  const blockedPairs = partitionedPairs(peers, groups, oneWay);
  return peers.map((from): [string, string[]] => [
    from,
    blockedPairs.filter(([start]) => start === from).map(([, to]) => to),
  ]).filter(([, to]) => to.length > 0);
}

/** @param isRing whether the first and last items of `order` are neighbors too */
function areAdjacent(order: readonly string[], a: string, b: string, isRing: boolean): boolean {
  const distance = Math.abs(order.indexOf(a) - order.indexOf(b));
  return distance === 1 || (isRing && distance === order.length - 1);
}
