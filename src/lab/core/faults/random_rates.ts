// Gives each target of a fault its own random rate from a range.

import { keyedRandom } from "../../../actors/mod.ts";
import { detailsOfType } from "../../../p2p/cluster/faults/fault_table.ts";
import type { Span } from "../schedule/schedule.ts";
import { sampleSpan } from "../randomness.ts";
import type { ResolvedFault } from "./resolve_fault.ts";

const RATE_DETAILS = detailsOfType("rate");

/**
 * Returns `fault` with `rates` if it has a range of rates. No rate depends on another fault, target
 * or direction.
 *
 * @param id the ID of the injection, such as `f3.2`, which a replay of the injected faults keeps
 */
export function addRandomRates(fault: ResolvedFault, seed: string, id: string): ResolvedFault {
  const ranges = Object.entries(fault.with)
    .filter(([name, value]) => RATE_DETAILS.has(name) && typeof value === "object");
  if (ranges.length === 0) return fault;
  const random = keyedRandom(seed).stream(`rates of ${id}`);
  const ratesOf = (peer: string): Record<string, number> =>
    Object.fromEntries(ranges.map(([name, range]) => {
      const rate = sampleSpan(range as Span, random.stream(`${name} ${peer}`));
      return [name, Math.ceil(rate)];
    }));
  return { ...fault, rates: Object.fromEntries(fault.peers.map((peer) => [peer, ratesOf(peer)])) };
}
