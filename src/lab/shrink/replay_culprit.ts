// Finds the assertion at which a saved failure occurs in the module's present code.

import { concretise, runIsolated } from "../run/mod.ts";
import type { ShrinkOptions } from "./shrink.ts";
import { type Culprit, culpritOf } from "./trial.ts";

const PLACE = /:\d+:\d+$/;

/**
 * Returns `culprit` with the place at which its check fails in a replay. A saved run can lack that
 * place, and an edit of the module can have moved it. Returns `culprit` if the check passes.
 */
export async function replayCulprit(
  { schedule, fired, seed, culprit, signal }: ShrinkOptions,
): Promise<Culprit> {
  const canHavePlace = culprit.id === culprit.check || PLACE.test(culprit.id);
  if (schedule.system === undefined || !canHavePlace) return culprit;
  let moved: Culprit | undefined;
  for (const way of fired === undefined ? [schedule] : [concretise(schedule, fired), schedule]) {
    const result = await runIsolated(way, { seed, mode: "sim", ...(signal && { signal }) });
    const checks = result.checks.filter(({ check }) => check === culprit.check);
    const found = culpritOf({ ...result, checks });
    if (found?.id === culprit.id) return culprit;
    if (found !== undefined && PLACE.test(found.id)) moved ??= found;
  }
  return moved ?? culprit;
}
