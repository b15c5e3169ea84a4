// Decides on which lanes the timeline and the sequence diagram mark a fault.

import type { FiredFault } from "../core/results/run_result.ts";
import type { Cuts } from "../core/schedule/shapes.ts";
import { ALL_CLIENTS, isClientName } from "../system/client_names.ts";

/**
 * Groups the actors and clients that a fault affects by those that they cannot reach, smallest group
 * first.
 *
 * @param names the actors and clients of the run, among which `clients` is resolved
 */
export function listSides(
  { peers, with: details }: Pick<FiredFault, "peers" | "with">,
  names: readonly string[],
): string[][] {
  const cuts = details["cuts"] as Cuts | undefined ?? [];
  const unreachable = new Map(cuts);
  const resolve = (name: string): string[] =>
    name === ALL_CLIENTS && !names.includes(name) ? names.filter(isClientName) : [name];
  const sides = Map.groupBy(
    new Set([...peers, ...cuts.flat(2)]),
    (actor) => JSON.stringify(unreachable.get(actor)?.toSorted() ?? []),
  );
  return [...sides.values()].sort((a, b) => a.length - b.length)
    .map((side) => side.flatMap(resolve));
}
