// Decides whether a fault can be added after the end of a scenario.

import type { TraceLine } from "../../lab/core/results/run_result.ts";
import { parseRunSpec, simulateOpening } from "./opening.ts";
import type { RunSpec } from "./source.ts";

/** A longer run draws other latencies. They shift its events by too little to be seen. */
const MAX_SHIFT_MS = 5;

/**
 * Returns whether a fault at `at` milliseconds can change earlier downloads. A fault after `until`
 * extends the run, and so postpones the recovery period. That period cancels arrivals and reads the
 * file index, which a scenario cannot state.
 */
export async function isLateFault(spec: RunSpec, at: number): Promise<boolean> {
  const { until, work } = (await parseRunSpec(spec)).schedule;
  return at > until && work.length > 0;
}

/**
 * Simulates the run with and without a late fault, and compares their downloads.
 *
 * @param edited the text of `spec` with a fault at `at` milliseconds
 * @throws Error if the downloads before the fault would change
 */
export async function checkLateFault(spec: RunSpec, edited: string, at: number): Promise<void> {
  const shown = await listDownloads(spec, at);
  const extended = await listDownloads({ ...spec, text: edited }, at);
  const isKept = ({ t, kind }: TraceLine, i: number): boolean =>
    kind === extended[i]!.kind && Math.abs(t - extended[i]!.t) <= MAX_SHIFT_MS;
  if (shown.length === extended.length && shown.every(isKept)) return;
  throw new Error(
    "The scenario has ended, and extending it would change the downloads that you have seen. " +
      'Inject the fault earlier, or first raise "until" in the scenario.',
  );
}

/** Sorts the events by kind and then by time, because a small shift can swap two of them. */
async function listDownloads(spec: RunSpec, beforeMs: number): Promise<TraceLine[]> {
  const { lines } = await simulateOpening(spec, { lines: Infinity, ms: beforeMs });
  return lines
    .filter(({ t, kind }) => t < beforeMs && /^download\.|^lab\.arrival$/.test(kind))
    .sort((a, b) => a.kind.localeCompare(b.kind));
}
