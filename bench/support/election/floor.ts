import type { Timers } from "../../../src/distributed/election/mod.ts";
import type { PlatformCosts } from "./platform.ts";

/**
 * Returns the theoretical minimum of the mean failover time with random timeouts, in milliseconds.
 * It is the sum of:
 *
 * - the earliest of `survivors` timeouts, minus half a heartbeat interval that has already passed
 * - one round trip for the pre-vote, and one for the vote
 * - one durable write before a vote is granted
 */
export function computeFailoverFloor(
  { heartbeat, timeoutMin, timeoutMax }: Timers,
  survivors: number,
  { oneWay, write }: PlatformCosts,
): number {
  const detect = timeoutMin + (timeoutMax - timeoutMin) / (survivors + 1) - heartbeat / 2;
  return detect + 4 * oneWay + write;
}
