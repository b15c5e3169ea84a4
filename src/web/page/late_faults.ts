// Decides whether a fault can be added after the end of a scenario.

import { parseRunSpec, simulateOpening } from "./opening.ts";
import type { RunSpec } from "./source.ts";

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
  if (await listDownloads(spec, at) === await listDownloads({ ...spec, text: edited }, at)) return;
  throw new Error(
    "The scenario has ended, and extending it would change the downloads that you have seen. " +
      'Inject the fault earlier, or first raise "until" in the scenario.',
  );
}

async function listDownloads(spec: RunSpec, beforeMs: number): Promise<string> {
  const { lines } = await simulateOpening(spec, { lines: Infinity, ms: beforeMs });
  return lines
    .filter(({ t, kind }) => t < beforeMs && /^download\.|^lab\.arrival$/.test(kind))
    .map(({ t, kind }) => `${t} ${kind}`)
    .join("\n");
}
