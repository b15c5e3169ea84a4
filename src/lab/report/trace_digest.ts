// Reduces the trace of a cluster run to the data that a report shows, in one pass.

import type { RunResult, TraceLine } from "../results/run_result.ts";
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

/** Number of time buckets in the chart of message rates. */
const TIME_BUCKETS = 60;

export function digestRun({ why, result, lines }: TracedRun): DigestedRun {
  const bucketMs = Math.max(result.ms, 1) / TIME_BUCKETS;
  const messages = new Map<string, number[]>();
  const events: TraceLine[] = [];
  const activities = new PeerActivities();
  for (const line of lines) {
    const { kind, t, data } = line;
    activities.add(line);
    if (CHARTED_KINDS.test(kind)) events.push(line);
    if (kind !== "message.sent") continue;
    const name = String(data?.["message"]);
    const counts = messages.get(name) ?? new Array<number>(TIME_BUCKETS).fill(0);
    if (t >= 0) counts[Math.min(TIME_BUCKETS - 1, Math.floor(t / bucketMs))]! += 1;
    messages.set(name, counts);
  }
  const messageRates = [...messages].map(([name, counts]) => ({
    name,
    points: counts.map((count, i) => [i * bucketMs, count / (bucketMs / 1000)] as const),
  }));
  return { why, result, events, messageRates, peers: activities.peers };
}
