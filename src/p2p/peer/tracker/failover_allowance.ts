// Adapts a peer's queries to the longer failovers of the profile `scaled`.

import { type ElectionChoices, PROFILES, timersOf } from "../../../distributed/election/mod.ts";

/** Keeps the wait for a tracker below the time limit of a request to a peer. */
const MAX_ALLOWANCE_MS = 3_000;

/** Returns the milliseconds that `scaled` adds to the minimum timeout, or 0 for other profiles. */
export function failoverAllowanceOf(choices: ElectionChoices = {}): number {
  if (choices.profile !== "scaled") return 0;
  const addedMs = timersOf(choices).timeoutMin - PROFILES.default.timeoutMin;
  return Math.min(Math.max(addedMs, 0), MAX_ALLOWANCE_MS);
}
