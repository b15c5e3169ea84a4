// Adapts a peer's queries to the longer failovers of the profile `scaled` and of long timers.

import { type ElectionChoices, PROFILES, timersOf } from "../../../distributed/election/mod.ts";

/** The largest allowance for the profile `scaled`, unless its timers need a longer one. */
const MAX_ALLOWANCE_MS = 3_000;

/** The ordinary wait for a tracker outlasts a failover with this minimum timeout. */
const COVERED_TIMEOUT_MS = 3_000;

/** Returns the milliseconds by which the timers lengthen the wait for a tracker. */
export function failoverAllowanceOf(choices: ElectionChoices = {}): number {
  const { timeoutMin } = timersOf(choices);
  // The factor leaves time for an election without the designated successor.
  const uncoveredMs = Math.max(2 * (timeoutMin - COVERED_TIMEOUT_MS), 0);
  if (choices.profile !== "scaled") return uncoveredMs;
  const addedMs = timeoutMin - PROFILES.default.timeoutMin;
  return Math.max(Math.min(addedMs, MAX_ALLOWANCE_MS), uncoveredMs);
}
