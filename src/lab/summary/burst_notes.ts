// Detects that the burst of a rate limit, and not its rate, determined the download times.

import { formatBytes } from "../../actors/util/units.ts";
import { chunkSizeFor } from "../../p2p/sharing/manifest/manifest.ts";
import { BURST_MS } from "../../p2p/sharing/throttles.ts";
import type { RunResult } from "../core/results/run_result.ts";
import type { ClusterPlan } from "../core/schedule/schedule.ts";

/** The fraction of the downloaded bytes from which a burst deserves a note. */
const MIN_BURST_FRACTION = 0.25;

/** Returns a note for the summary if bursts carried a large part of the bytes, or else nothing. */
export function collectBurstNotes(
  results: readonly RunResult[],
  { limits = {}, files }: ClusterPlan = {},
): string[] {
  const { upBytesPerSecond: up = Infinity, downBytesPerSecond: down = Infinity } = limits;
  const holders = files?.holders ?? 1;
  const [limit, limiters] = up * holders < down ? [up * holders, holders] : [down, 1];
  let [bytes, count, ms] = [0, 0, 0];
  for (const { stats: { downloads, samples } } of results) {
    const times = samples?.["download.time"]?.values ?? [];
    // The bytes cannot be compared with the times unless both cover the same downloads.
    if (times.length !== downloads.done) continue;
    bytes += downloads.bytes;
    count += times.length;
    for (const time of times) ms += time;
  }
  if (limit === Infinity || bytes === 0) return [];
  const size = bytes / count;
  const burst = limit * BURST_MS / 1_000 + limiters * chunkSizeFor(size);
  // Downloads also exceed the limit if more peers hold the file by now, so both tests are needed.
  const excess = bytes - limit * ms / 1_000;
  if (Math.min(excess / bytes, burst / size) < MIN_BURST_FRACTION) return [];
  return [
    `Downloads were faster than the limit of ${formatBytes(limit)}/s suggests, because a limit ` +
    `allows a burst of up to ${formatBytes(burst)}. Use larger files to measure the limited rate.`,
  ];
}
