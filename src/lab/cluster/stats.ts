// Computes the statistics of one run of the built-in cluster.

import type { Traffic } from "../../p2p/peer/traffic.ts";
import type { SeenDownload } from "./checks/observations.ts";
import {
  inOrder,
  type LoadStats,
  type PeerStats,
  type RunStats,
  type TraceLine,
} from "../core/results/run_result.ts";
import type { ClusterPlan } from "../core/schedule/schedule.ts";
import type { MessageCounter } from "../core/message_counter.ts";
import { countSpurious, measureTotal, outageSamples, totalMs } from "../core/outage_samples.ts";
import {
  durationsOf,
  endsInTime,
  type NamedSamples,
  type PeerInterval,
  peersOf,
  type RunEnd,
} from "../core/samples.ts";
import { clusterOutages, listUnavailablePeriods } from "./cluster_outages.ts";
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
  /** The entries of `downloads` that were still running at the end of the run. */
  readonly running: ReadonlySet<SeenDownload>;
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
  const unavailable = listUnavailablePeriods(lines, outages, plan);
  const phases = measurePhases(lines, outages, end);
  const downloads = run.downloads.filter(({ already }) => !already);
  const totals = totalsByPeer(downloads, run.running, lines, end);
  const total = (field: "done" | "failed" | "running" | "bytes"): number =>
    totals.reduce((sum, peer) => sum + (peer[field] ?? 0), 0);
  const running = total("running");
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
    unavailable: totalMs(unavailable, end),
    downloads: {
      done: total("done"),
      failed: total("failed"),
      ...(running > 0 && { running }),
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
    load: { ...run.load, restarts: countRestarts(lines, planPeerIds(plan)) },
    searches: countSearches(searches, end),
    ...(lag !== undefined && { lag }),
    samples: {
      ...outageSamples(outages, end, messages),
      unavailable: measureTotal(unavailable, end),
      ...phases.samples,
      ...messages.samples,
      ...downloadSamples(downloads, total("failed"), end),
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

/** Counts the starts of each peer from time 0 that follow an exit. */
function countRestarts(
  lines: readonly TraceLine[],
  peers: readonly string[],
): Record<string, number> {
  const restarts = new Map(peers.map((peer) => [peer, 0]));
  const exited = new Set<string>();
  for (const { kind, t, peer = "" } of lines) {
    if (kind === "peer.down") exited.add(peer);
    if (kind !== "peer.up" || !exited.delete(peer) || t < 0) continue;
    restarts.set(peer, restarts.get(peer)! + 1);
  }
  return Object.fromEntries(restarts);
}

function countSearches(
  searches: readonly PeerInterval[],
  end: RunEnd,
): NonNullable<RunStats["searches"]> {
  return [...Map.groupBy(searches, ({ peer }) => peer)].map(([peer, own]) => {
    const failures = own.filter(({ failedAt }) => failedAt !== undefined);
    const done = own.filter((search) => endsInTime(search, end)).length;
    return {
      peer,
      started: own.length,
      failed: failures.length,
      unfinished: own.length - done - failures.length,
    };
  });
}

function totalsByPeer(
  downloads: readonly SeenDownload[],
  running: ReadonlySet<SeenDownload>,
  lines: readonly TraceLine[],
  end: RunEnd,
): PeerStats["downloads"] {
  const requests = Map.groupBy(downloads, ({ peer }) => peer);
  const events = Map.groupBy(
    lines.filter(({ kind }) => kind === "download.done"),
    ({ peer }) => peer!,
  );
  return [...new Set([...requests.keys(), ...events.keys()])].map((peer) => {
    const own = requests.get(peer) ?? [];
    const completed = own.filter(({ done }) => done !== undefined);
    const unfinished = own.filter((one) => one.done === undefined && running.has(one)).length;
    return {
      peer,
      ...(own[0] && { arrivedAt: own[0].asked }),
      done: completed.length,
      late: downloadIntervals(completed).filter((one) => !endsInTime(one, end)).length,
      failed: own.length - completed.length - unfinished,
      ...(unfinished > 0 && { running: unfinished }),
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
function downloadSamples(
  downloads: readonly SeenDownload[],
  failed: number,
  end: RunEnd,
): NamedSamples {
  const intervals = downloadIntervals(downloads);
  if (intervals.length === 0) return {};
  const time = durationsOf(intervals, end);
  const isRescued = intervals.some((one) => one.to !== undefined && !endsInTime(one, end));
  if (!isRescued) return { "download.time": time };
  return {
    "download.time": time,
    downloads: { unit: "count", values: [], unfinished: [time.values.length] },
    "downloads.failed": { unit: "count", values: [], unfinished: [failed] },
  };
}
