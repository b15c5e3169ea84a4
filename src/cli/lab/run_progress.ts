// Formats the progress bar of `troupe run`.

import { formatDuration } from "../../actors/util/units.ts";

const BAR_WIDTH = 16;

export interface RunProgress {
  readonly done: number;
  readonly failed: number;
  readonly total: number;
  readonly elapsedMs: number;
}

/** The label comes last, because a narrow terminal truncates the line. */
export function formatProgress(
  { done, failed, total, elapsedMs }: RunProgress,
  label: string,
): string {
  const filled = done >= total ? BAR_WIDTH : Math.round(done / total * BAR_WIDTH);
  const canEstimate = done > 0 && done < total;
  return [
    `  [${"#".repeat(filled)}${"-".repeat(BAR_WIDTH - filled)}]`,
    `${done}/${total}`,
    ...(failed > 0 ? [`${failed} failed`] : []),
    ...(canEstimate ? [`eta ${formatDuration(elapsedMs / done * (total - done))}`] : []),
    label,
  ].join("  ");
}
