// Computes the statistics of one run: failovers, epochs, messages, downloads and time without a
// tracker.

import type { SeenDownload } from "../../results/observations.ts";
import { PeerClocks } from "../../invariants/mod.ts";
import type { ClusterPlan } from "../../scenario/schedule.ts";
import { failoversOf } from "./failovers.ts";
import { inOrder } from "../../results/run_result.ts";
import type { RunStats, TraceLine } from "../../results/run_result.ts";

/** Computes the statistics of a cluster run that lasted `ms` milliseconds. */
export function computeRunStats(
  journal: readonly TraceLine[],
  messages: Readonly<Record<string, number>>,
  downloads: readonly SeenDownload[],
  ms: number,
  cluster: ClusterPlan,
): RunStats {
  const { failovers, spurious } = failoversOf(journal, cluster);
  const done = downloads.filter((download) => download.done !== undefined);
  let epochs = 0;
  let lag: number | undefined;
  for (const { kind, epoch = 0, data = {} } of journal) {
    // Count only real candidacies, because a pre-vote does not start an epoch.
    if (kind === "election.candidate" && epoch > epochs) epochs = epoch;
    if (kind === "election.lag") lag = Math.max(lag ?? 0, Number(data["ms"]));
  }
  return {
    failovers,
    spurious,
    epochs,
    messages: { ...messages },
    unavailable: unavailableMs(journal, ms),
    downloads: {
      done: done.length,
      failed: downloads.length - done.length,
      bytes: done.reduce((sum, { bytes = 0 }) => sum + bytes, 0),
    },
    ...(lag !== undefined && { lag }),
  };
}

/**
 * Returns the total milliseconds between 0 and `end` in which no tracker was serving. A crashed,
 * hung or paused tracker does not count as serving, even if its lease is valid.
 */
export function unavailableMs(journal: readonly TraceLine[], end: number): number {
  let covered = 0;
  let upTo = 0;
  for (const [from, until] of findServingIntervals(journal, end)) {
    const begin = Math.max(from, upTo);
    const stop = Math.min(until, end);
    if (stop > begin) covered += stop - begin;
    upTo = Math.max(upTo, stop);
  }
  return Math.max(0, end - covered);
}

/** `time` is in milliseconds since the start of the run. */
export function isServed(journal: readonly TraceLine[], time: number): boolean {
  return findServingIntervals(journal, Infinity).some(([from, until]) =>
    from <= time && time < until
  );
}

/** Sorted by start time. An interval that is open at the end of the journal ends at `end`. */
function findServingIntervals(
  journal: readonly TraceLine[],
  end: number,
): [from: number, until: number][] {
  const serving = new Map<string, number>();
  /** Paused trackers, which count as serving again when they resume. */
  const paused = new Set<string>();
  const spans: [from: number, until: number][] = [];
  const clocks = new PeerClocks();
  const leave = (peer: string, until: number): void => {
    const from = serving.get(peer);
    if (from !== undefined) spans.push([from, until]);
    serving.delete(peer);
    paused.delete(peer);
  };
  for (const { kind, peer = "", t, data = {} } of inOrder(journal)) {
    clocks.observe(kind, t, data);
    if (kind === "election.lease_gained") serving.set(peer, serving.get(peer) ?? t);
    else if (kind === "peer.down") leave(peer, t);
    else if (kind === "election.lease_lost") leave(peer, t);
    else if (kind === "election.served") {
      leave(peer, clocks.toTrueTime(peer, t, Number(data["lapsed"])));
    } else if (kind === "fault.crash") {
      // A crashed tracker stops serving when the fault is injected. Do not wait for the `peer.down`
      // event, which arrives later on real threads (two seconds later if the thread hangs).
      leave(peer, t);
    } else if (kind === "fault.pause") {
      for (const one of (data["peers"] as readonly string[]).filter((one) => serving.has(one))) {
        leave(one, t);
        paused.add(one);
      }
    } else if (kind === "fault.undone" && data["verb"] === "pause") {
      for (const one of data["peers"] as readonly string[]) {
        if (paused.delete(one)) serving.set(one, t);
      }
    }
  }
  for (const peer of [...serving.keys()]) leave(peer, end);
  return spans.sort(([a], [b]) => a - b);
}
