// Computes the statistics of one run of the built-in cluster.

import { groupBy } from "../../../actors/util/group_by.ts";
import type { Traffic } from "../../../p2p/peer/traffic.ts";
import type { SeenDownload } from "../../results/observations.ts";
import {
  inOrder,
  type LoadStats,
  type PeerStats,
  type RunStats,
  type TraceLine,
} from "../../results/run_result.ts";
import type { ClusterPlan } from "../../scenario/schedule.ts";
import type { MessageCounter } from "../message_counter.ts";
import { countSpurious, outageSamples, totalMs } from "../outage_samples.ts";
import {
  durationsOf,
  endsInTime,
  type NamedSamples,
  type PeerInterval,
  peersOf,
  type RunEnd,
} from "../samples.ts";
import { clusterOutages } from "./cluster_outages.ts";
import { measurePhases } from "./failovers.ts";
import { planPeerIds } from "./stage.ts";

/** The names that a cluster run measures, which the user's own samples cannot have. */
export const CLUSTER_MEASUREMENTS: readonly string[] = [
  "failover",
  "unavailable",
  "spurious",
  "split",
  "epochs",
  "messages",
  "downloads",
  "download.time",
  "search.time",
  "bytes",
  "lag",
];

/** The data from which the statistics are computed. */
interface ClusterRun {
  readonly plan: ClusterPlan;
  readonly journal: readonly TraceLine[];
  readonly messages: MessageCounter;
  readonly downloads: readonly SeenDownload[];
  /** The number of peers that were due to arrive after the end of the run. */
  readonly missedArrivals?: number;
  readonly searches: readonly PeerInterval[];
  readonly targets: PeerStats["targets"];
  readonly traffic: Traffic;
  readonly load: LoadStats;
  readonly userSamples: NamedSamples;
  readonly end: RunEnd;
}

export function computeRunStats(run: ClusterRun): RunStats {
  const { plan, messages, missedArrivals, searches, end } = run;
  const lines = inOrder(run.journal);
  const outages = clusterOutages(lines, plan);
  const phases = measurePhases(lines, outages, end);
  const downloads = run.downloads.filter(({ already }) => !already);
  const totals = totalsByPeer(downloads, lines, end);
  const total = (field: "done" | "failed" | "bytes"): number =>
    totals.reduce((sum, peer) => sum + peer[field], 0);
  let epochs = 0;
  let lag: number | undefined;
  for (const { kind, t, epoch = 0, data = {} } of lines) {
    // Count only real candidacies, because a pre-vote does not start an epoch.
    if (kind === "election.candidate" && epoch > epochs) epochs = epoch;
    if (kind === "election.lag" && t >= 0) lag = Math.max(lag ?? 0, Number(data["delay"]));
  }
  return {
    failovers: phases.failovers,
    spurious: countSpurious(outages, end),
    epochs,
    messages: messages.byKind,
    unavailable: totalMs(outages, end),
    downloads: {
      done: total("done"),
      failed: total("failed"),
      bytes: total("bytes"),
      ...(missedArrivals && { missedArrivals }),
    },
    ...(totals.length + searches.length > 0 && {
      peers: {
        samples: {
          "download.time": peersOf(downloadIntervals(downloads), end),
          "search.time": peersOf(searches, end),
        },
        downloads: totals,
        targets: run.targets,
      },
    }),
    traffic: listTraffic(run.traffic, planPeerIds(plan)),
    load: run.load,
    searches: countSearches(searches, end),
    ...(lag !== undefined && { lag }),
    samples: {
      ...outageSamples(outages, end, messages),
      ...phases.samples,
      ...messages.samples,
      ...downloadSamples(downloads, end),
      ...(searches.length > 0 && { "search.time": durationsOf(searches, end) }),
      ...run.userSamples,
    },
  };
}

function listTraffic(traffic: Traffic, peers: readonly string[]): NonNullable<RunStats["traffic"]> {
  return peers.map((peer) => {
    // Peers on threads may still be sending. In this order, the waste is never negative.
    const delivered = traffic.read(peer, "delivered");
    const sent = traffic.read(peer, "sent");
    return { peer, sent, wasted: sent - delivered, received: traffic.read(peer, "received") };
  }).filter(({ sent, received }) => sent + received > 0);
}

function countSearches(
  searches: readonly PeerInterval[],
  end: RunEnd,
): NonNullable<RunStats["searches"]> {
  return [...groupBy(searches, ({ peer }) => peer)].map(([peer, own]) => {
    const failed = own.filter(({ failedAt }) => failedAt !== undefined).length;
    const done = own.filter((search) => endsInTime(search, end)).length;
    return { peer, started: own.length, failed, unfinished: own.length - done - failed };
  });
}

function totalsByPeer(
  downloads: readonly SeenDownload[],
  lines: readonly TraceLine[],
  end: RunEnd,
): PeerStats["downloads"] {
  const requests = groupBy(downloads, ({ peer }) => peer);
  const events = groupBy(lines.filter(({ kind }) => kind === "download.done"), ({ peer }) => peer!);
  return [...new Set([...requests.keys(), ...events.keys()])].map((peer) => {
    const own = requests.get(peer) ?? [];
    const completed = own.filter(({ done }) => done !== undefined);
    return {
      peer,
      ...(own[0] && { arrivedAt: own[0].asked }),
      done: completed.length,
      late: downloadIntervals(completed).filter((one) => !endsInTime(one, end)).length,
      failed: own.length - completed.length,
      bytes: countBytes(own, events.get(peer) ?? []),
    };
  });
}

/** Returns the bytes that one peer fetched, given its requests and its `download.done` events. */
function countBytes(downloads: readonly SeenDownload[], events: readonly TraceLine[]): number {
  // Small files of a folder have no event, so a folder's bytes are taken from its result.
  const folders = downloads.filter(({ folder }) => folder);
  let bytes = folders.reduce((sum, folder) => sum + folder.bytes!, 0);
  for (const { t, data = {} } of events) {
    const isInFolder = folders.some((folder) =>
      folder.asked <= t && t <= folder.done! && isInside(String(data["name"]), folder.name)
    );
    if (!isInFolder) bytes += fetchedBytes(data);
  }
  return bytes;
}

function downloadIntervals(downloads: readonly SeenDownload[]): PeerInterval[] {
  return downloads.filter(({ removed }) => !removed)
    .map(({ peer, asked, done }) => ({ peer, from: asked, to: done }));
}

/** The folder `""` contains every file. */
function isInside(file: string, folder: string): boolean {
  const parts = file.split("/");
  return folder.split("/").filter(Boolean).every((part, i) => part === parts[i]);
}

/** Returns the bytes of a `download.done` event that other peers sent, in any attempt. */
function fetchedBytes({ from = {}, resumed = 0 }: Readonly<Record<string, unknown>>): number {
  return Object.values(from as Record<string, number>)
    .reduce((sum, bytes) => sum + bytes, Number(resumed));
}

/**
 * Returns `download.time`. If a download completed only after the run had undone a fault, its
 * outcome under that fault is unknown, so both counts are returned as lower bounds.
 */
function downloadSamples(downloads: readonly SeenDownload[], end: RunEnd): NamedSamples {
  const intervals = downloadIntervals(downloads);
  if (intervals.length === 0) return {};
  const time = durationsOf(intervals, end);
  const isRescued = intervals.some((one) => one.to !== undefined && !endsInTime(one, end));
  if (!isRescued) return { "download.time": time };
  const failed = downloads.filter(({ done }) => done === undefined).length;
  return {
    "download.time": time,
    downloads: { unit: "count", values: [], unfinished: [time.values.length] },
    "downloads.failed": { unit: "count", values: [], unfinished: [failed] },
  };
}
