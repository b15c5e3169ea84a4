// Warns of a scenario that needs more memory than this machine has.

import { machineLimits } from "../../actors/runtime/threads/machine_limits.ts";
import { formatBytes } from "../../actors/util/units.ts";
import type { Mode } from "../../lab/core/results/run_result.ts";
import type { Problem } from "../../lab/core/schedule/problem.ts";
import type { Schedule } from "../../lab/core/schedule/schedule.ts";

/**
 * The estimate is rough, and the machine may swap, so the scenario is not rejected.
 *
 * @param parallel the number of runs at the same time
 */
export async function warnOfMemory(
  file: string,
  schedule: Schedule,
  mode: Mode = "sim",
  parallel: number = 1,
): Promise<Problem[]> {
  const { estimateMemory } = await import("../../lab/cluster/memory_estimate.ts");
  const [needed, available] = [estimateMemory(schedule, mode), machineLimits().memoryBytes];
  if (needed * parallel <= available) return [];
  const remedy = needed <= available
    ? `Pass --jobs ${Math.floor(available / needed)} or less`
    : "Download fewer or smaller files, or use fewer peers";
  const message = `each run needs about ${formatBytes(needed)} of memory with its downloads, but ` +
    `this machine has ${formatBytes(available)}. ${remedy}.`;
  return [{ file, line: 0, column: 0, message, text: "", length: 0 }];
}
