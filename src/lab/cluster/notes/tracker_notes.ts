// Detects that the cluster had no tracker for most of a run, although it could have elected one.

import { pluralize } from "../../../actors/util/text.ts";
import { type FiredFault, measuredMs, type RunResult } from "../../core/results/run_result.ts";
import type { Period } from "../../core/outage_samples.ts";
import type { NoteDraft } from "../../core/notes/run_notes.ts";

/** With less loss, a cluster has a tracker for most of the time. */
const DISABLING_LOSS = 0.25;

/**
 * An outage that lasts as long as its fault, such as a partition, is what the scenario states. No
 * timeout shortens an outage in which too few voters run.
 */
export function* findMissingTracker(
  result: RunResult,
  withoutQuorum: readonly Period[],
): Iterable<NoteDraft> {
  const { fired, stats: { unavailable, spurious } } = result;
  const ms = measuredMs(result);
  const faults = fired.filter(canDisableTracker)
    .map(({ at, undoneAt = at }) => ({ at, until: undoneAt }));
  const isRepeating = spurious > 1;
  const explained = isRepeating ? withoutQuorum : [...withoutQuorum, ...faults];
  if (unavailable - measureUnion(explained, ms) <= ms / 2) return;
  const elections = isRepeating ? `, and held ${pluralize(spurious, "spurious election")}` : "";
  const text = `the cluster had no tracker for ${Math.round(100 * unavailable / ms)}% of the run` +
    `${elections}. If its peers are slow or distant, use a profile with longer timeouts.`;
  yield { kind: "no-tracker", text };
}

/** A fault that only delays a peer or its messages leaves the election possible. */
function canDisableTracker({ verb, with: { blocked, held, loss } }: FiredFault): boolean {
  if (verb === "link") return Boolean(blocked || held) || Number(loss) >= DISABLING_LOSS;
  return verb !== "slow" && verb !== "bandwidth";
}

/** Returns the milliseconds from time 0 to `end` that at least one of `periods` covers. */
export function measureUnion(periods: readonly Period[], end: number): number {
  let ms = 0;
  let coveredUntil = 0;
  for (const { at, until = end } of periods.toSorted((a, b) => a.at - b.at)) {
    const to = Math.min(until, end);
    ms += Math.max(0, to - Math.max(at, coveredUntil));
    coveredUntil = Math.max(coveredUntil, to);
  }
  return ms;
}
