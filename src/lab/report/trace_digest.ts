// Reduces the trace of a cluster run to the data that a report shows, in one pass.

import type { RunResult, TraceLine } from "../core/results/run_result.ts";
import type { Series } from "./charts.ts";
import { PeerActivities, type PeerActivity } from "./peer_activity.ts";

/** A run whose event trace is included in the report. */
export interface TracedRun {
  /** Why the run was selected, as a noun phrase such as `the worst run` or `the median run`. */
  readonly why: string;
  readonly result: Pick<RunResult, "ms" | "fired" | "checks"> & Partial<RunResult>;
  /** The trace, which can be iterated several times. It may not fit in memory. */
  readonly lines: Iterable<TraceLine>;
}

export interface DigestedRun extends Omit<TracedRun, "lines"> {
  /** The trace lines on elections, exits, the file index and the outcomes of downloads. */
  readonly events: readonly TraceLine[];
  /** The messages sent per second over time, with one series per message kind. */
  readonly messageRates: readonly Series[];
  readonly peers: ReadonlyMap<string, PeerActivity>;
}

const CHARTED_KINDS =
  /^(election\.(grant|candidate|win|stepdown|persist_failed)|peer\.down|catalogue\..*|download\.(done|failed))$/;

/** The greatest number of time buckets in the chart of message rates. */
const MAX_TIME_BUCKETS = 60;

/**
 * @param heartbeatMs the heartbeat interval. Each time bucket spans whole intervals, because a
 * steady rate would otherwise appear to oscillate.
 */
export function digestRun({ why, result, lines }: TracedRun, heartbeatMs: number = 1): DigestedRun {
  const end = Math.max(result.ms, 1);
  const bucketMs = heartbeatMs * Math.ceil(end / MAX_TIME_BUCKETS / heartbeatMs);
  const last = Math.ceil(end / bucketMs) - 1;
  const messages = new Map<string, number[]>();
  const events: TraceLine[] = [];
  const activities = new PeerActivities();
  for (const line of lines) {
    const { kind, t, data } = line;
    activities.add(line);
    if (CHARTED_KINDS.test(kind)) events.push(line);
    if (kind !== "message.sent") continue;
    const name = String(data?.["message"]);
    const counts = messages.get(name) ?? new Array<number>(last + 1).fill(0);
    if (t >= 0 && t < last * bucketMs) counts[Math.floor(t / bucketMs)]! += 1;
    // The last bucket overlaps the previous bucket, so that it has the full length too.
    if (t >= Math.max(0, end - bucketMs)) counts[last]! += 1;
    messages.set(name, counts);
  }
  const messageRates = [...messages].map(([name, counts]) => ({
    name,
    points: counts.map((count, i) => [i * bucketMs, count / (bucketMs / 1000)] as const),
  }));
  return { why, result, events, messageRates, peers: activities.peers };
}
