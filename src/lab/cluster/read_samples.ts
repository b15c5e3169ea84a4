// Turns the fixed fields of a cluster's `RunStats` into samples, also for runs of earlier releases.

import type { Failover, RunStats } from "../core/results/run_result.ts";
import {
  FAILOVER_PHASES,
  finished,
  isFailoverTotal,
  type MeasuredRun,
  MESSAGES_PREFIX,
  NOT_MEASURED,
  PEER_METRICS,
  readRecorded,
  type SampleSet,
  splitGroup,
} from "../core/statistics/metrics.ts";
import { sum } from "../core/statistics/descriptive.ts";
import { addUpFailedSearches, addUpSent, restrictToGroup } from "./peer_groups.ts";

/** Returns the samples of the metric `name` in a run of the cluster, or `NOT_MEASURED`. */
export function readClusterSamples(run: MeasuredRun, name: string): SampleSet {
  const { base, group } = splitGroup(name);
  if (group !== undefined && PEER_METRICS.includes(base)) {
    return restrictToGroup(run, base, group, readClusterSamples(run, base));
  }
  const { failovers, peers } = run.stats;
  const recorded = readRecorded(run, name);
  if (isFailoverTotal(name)) {
    return { values: failovers.map(({ all }) => all), unfinished: recorded.unfinished };
  }
  if (recorded === NOT_MEASURED) return deriveSamples(run.stats, name);
  const owners = PEER_METRICS.includes(name) ? peers?.samples[name] : undefined;
  return owners ? { ...recorded, peers: owners } : recorded;
}

function deriveSamples(stats: RunStats, name: string): SampleSet {
  const { downloads, load, messages } = stats;
  switch (name) {
    case "split":
      return perFailover(stats, ({ split }) => split ? 1 : 0);
    case "unavailable":
    case "spurious":
    case "epochs":
    case "lag":
      // A run without noticeable delay emits no lag event, which counts as 0.
      return finished(stats[name] ?? 0);
    case "downloads":
      return finished(downloads.done);
    case "downloads.failed":
      // A running download could still fail.
      return downloads.running
        ? { values: [], unfinished: [downloads.failed] }
        : finished(downloads.failed);
    case "bytes":
      return finished(downloads.bytes);
    case "bytes.sent":
      return addUpSent(stats);
    case "searches:failed":
      return addUpFailedSearches(stats);
    case "peer:busy":
      return perPeer(load?.busy);
    case "peer:wait":
      return perPeer(load?.wait);
    case "peer:restarts":
      return perPeer(load?.restarts);
  }
  const part = ([...FAILOVER_PHASES, "win", "epochs"] as const)
    .find((field) => name === `failover.${field}`);
  if (part !== undefined) return perFailover(stats, (failover) => failover[part]);
  if (Object.keys(messages).length === 0) return NOT_MEASURED;
  if (name === "messages") return finished(sum(Object.values(messages)));
  if (!name.startsWith(MESSAGES_PREFIX)) return NOT_MEASURED;
  const kind = name.slice(MESSAGES_PREFIX.length);
  return finished(Object.hasOwn(messages, kind) ? messages[kind]! : 0);
}

/** Returns one sample for each failover. An unfinished failover has at least 0. */
function perFailover(stats: RunStats, valueOf: (failover: Failover) => number): SampleSet {
  const { unfinished } = readRecorded({ stats }, "failover");
  return { values: stats.failovers.map(valueOf), unfinished: unfinished.map(() => 0) };
}

function perPeer(byPeer: Readonly<Record<string, number>> | undefined): SampleSet {
  if (byPeer === undefined) return NOT_MEASURED;
  return { values: Object.values(byPeer), unfinished: [], peers: Object.keys(byPeer) };
}
