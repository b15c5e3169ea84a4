// Chooses when each peer of a workload action arrives.

import type { Random } from "../../actors/mod.ts";
import type { Arrivals } from "./work_keys.ts";
import { sampleSpan, shuffled } from "../core/randomness.ts";

/**
 * Returns the delay of each peer in milliseconds. With intervals, the peers arrive in random order,
 * and the first one arrives at once.
 */
export function planArrivals(
  peers: readonly string[],
  { within, interval = 0, distribution }: Arrivals,
  random: Random,
): Map<string, number> {
  if (within !== undefined) {
    return new Map(peers.map((peer) => [peer, within * random.stream(peer).next()]));
  }
  const intervals = random.stream("intervals");
  const delays = new Map<string, number>();
  let delay = 0;
  for (const peer of shuffled(peers, random.stream("order"))) {
    delays.set(peer, delay);
    const factor = distribution === "exponential" ? -Math.log(1 - intervals.next()) : 1;
    delay += factor * sampleSpan(interval, intervals);
  }
  return delays;
}
