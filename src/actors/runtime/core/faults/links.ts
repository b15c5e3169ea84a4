// Computes which links a fault affects, and the combined rule of each link.

import type { LinkRule } from "./fault_rules.ts";
import type { LinkFault } from "./api.ts";
import { sumOf } from "./parameters.ts";

/** An ongoing link fault and the one-way links that it affects. */
export interface LinkChange {
  readonly pairs: readonly (readonly [from: string, to: string])[];
  readonly fault: LinkFault;
}

interface PairRule {
  readonly from: string;
  readonly to: string;
  readonly rule: LinkRule;
}

export function combineLinkFaults(faults: Iterable<LinkFault>): LinkRule {
  const all = [...faults];
  const rule = sumOf("link", all.filter(({ only }) => only === undefined));
  const selective = all.filter(({ only }) => only !== undefined);
  return selective.length === 0 ? rule : { ...rule, selective };
}

export function computeLinkRules(
  activeFaults: readonly LinkChange[],
  linksToCompute: readonly (readonly [from: string, to: string])[],
): PairRule[] {
  const faults = new Map<string, LinkFault[]>(
    linksToCompute.map(([from, to]) => [keyOf(from, to), []]),
  );
  for (const { pairs, fault } of activeFaults) {
    for (const [from, to] of pairs) faults.get(keyOf(from, to))?.push(fault);
  }
  return linksToCompute.map(([from, to]) => ({
    from,
    to,
    rule: combineLinkFaults(faults.get(keyOf(from, to)) ?? []),
  }));
}

function keyOf(from: string, to: string): string {
  return `${from}>${to}`;
}

/** Returns all distinct `[from, to]` pairs, except links from a peer to itself. */
export function pairsBetween(
  from: readonly string[],
  to: readonly string[],
): (readonly [string, string])[] {
  const [starts, ends] = [[...new Set(from)], [...new Set(to)]];
  return starts.flatMap((a) => ends.filter((b) => b !== a).map((b) => [a, b] as const));
}

/**
 * Returns the one-way links that are blocked when `peers` are partitioned into `groups`. A peer in
 * no group is isolated, and a peer in several groups can reach all of them. With `oneWay`, a group
 * can still send to the groups listed after it.
 *
 * @param senders restricts the result to links that start at these peers
 */
export function partitionedPairs(
  peers: readonly string[],
  groups: readonly (readonly string[])[],
  oneWay: boolean,
  senders: readonly string[] = peers,
): (readonly [string, string])[] {
  const passes = (from: string, to: string): boolean =>
    groups.some((group, i) =>
      group.includes(from) &&
      (group.includes(to) || oneWay && groups.slice(i + 1).some((later) => later.includes(to)))
    );
  return pairsBetween(peers.filter((peer) => senders.includes(peer)), peers).filter(([from, to]) =>
    !passes(from, to)
  );
}
