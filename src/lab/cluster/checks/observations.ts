// The data collected during a cluster run, which the checks evaluate.

import type { PeerView } from "../../../p2p/cluster/mod.ts";
import type { FoundFile, SharedFile } from "../../../p2p/peer/reports.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import type { FiredFault, Mode, RunStats, TraceLine } from "../../core/results/run_result.ts";

/** A violation of an election invariant, with the trace lines that show it. */
export interface SeenViolation {
  /** ID of the invariant, from `I1` to `I10`. */
  readonly invariant: string;
  /** Description of the violation. */
  readonly message: string;
  /** The `seq` numbers of the trace lines that show the violation. */
  readonly evidence: readonly number[];
  /** IDs of the peers involved. */
  readonly peers: readonly string[];
}

/** A requested download and its outcome. Times are milliseconds since the start of the run. */
export interface SeenDownload {
  /** ID of the downloading peer. */
  readonly peer: string;
  /** Name of the file. */
  readonly name: string;
  /** Time at which the download was requested. */
  readonly asked: number;
  /** Time at which the download finished, if it did. */
  readonly done?: number;
  /** Set if the peer already had the file or was downloading it, so the request fetched nothing. */
  readonly already?: true;
  /** Set for a finished download of the folder `name`. `bytes` is then the amount that it fetched. */
  readonly folder?: true;
  /** Where the peer stored the file. Set only for a finished download of one file. */
  readonly path?: string;
  /** Size of the downloaded file, in bytes. */
  readonly bytes?: number;
  /** Whether the downloaded content matches the shared file. Set only for finished downloads. */
  readonly intact?: boolean;
  /** The reason why the download failed. */
  readonly failed?: string;
  /** Set if the last holder removed the file before the download finished. */
  readonly removed?: true;
  /** Number of attempts, at least 1. A download is retried after its peer crashes. */
  readonly attempts: number;
  /** Number of bytes reused from an earlier, interrupted attempt. */
  readonly resumed?: number;
}

/**
 * The state of the cluster after all faults were undone and the recovery period ended. Times are
 * milliseconds since the start of the run.
 */
export interface Recovery {
  /** Time at which all faults had been undone. */
  readonly healedAt: number;
  /** IDs of the faults that were still active at the end of the run. */
  readonly undone?: readonly string[];
  /** The time at which each peer left after its download, by peer ID. Absent if none left. */
  readonly departures?: Readonly<Record<string, number>>;
  /**
   * Time since which the cluster has been calm: the end of the last fault or workload action. If
   * any was still active when the run began to undo its faults, this is the time of that moment.
   */
  readonly calmSince?: number;
  /**
   * A snapshot of the file index, taken when the time limit of the `catalogue-truth` check expired.
   * That check uses the snapshot to verify that the index became correct in time. Absent if the run
   * ended before the limit expired.
   */
  readonly inTime?: IndexSnapshot;
  /** Time from which all running peers agreed on one tracker. Absent if they never agreed. */
  readonly agreedAt?: number;
  /** Time at which the file index matched the shared files. Absent if it never matched. */
  readonly catalogueAt?: number;
  /** The final state of every peer. */
  readonly view: readonly PeerView[];
  /** The files in the network's index, or `undefined` if no peer could list them. */
  readonly network: readonly FoundFile[] | undefined;
  /** The files that each running peer shares, by peer ID. */
  readonly shared: Readonly<Record<string, readonly SharedFile[]>>;
  /**
   * Number of requests (asks) that were still waiting for a reply at the end of the run, by thread.
   * Requests with a timeout are not counted. A follower's request that waits for its tracker to
   * exit is not counted either, because it is meant to stay open.
   */
  readonly pending: Readonly<Record<string, number>>;
}

/** The input to a run's checks: the schedule, the recorded events and the cluster's final state. */
export interface Observations {
  readonly schedule: Schedule;
  readonly seed: string;
  readonly mode: Mode;
  /** The injected faults, in order. */
  readonly fired: readonly FiredFault[];
  /** The violations of election invariants that were detected. */
  readonly violations: readonly SeenViolation[];
  /** The event trace, without the most frequent event kinds. */
  readonly journal: readonly TraceLine[];
  /** The requested downloads and their outcomes. */
  readonly downloads: readonly SeenDownload[];
  readonly recovery: Recovery;
  readonly stats: RunStats;
}

/** A snapshot of the network's file index and of the files that the running peers share. */
export interface IndexSnapshot {
  /** The files in the index, or `undefined` if no peer could list them. */
  readonly network: readonly FoundFile[] | undefined;
  /** The files that each running peer shares, by peer ID. */
  readonly shared: Readonly<Record<string, readonly SharedFile[]>>;
}

/**
 * Returns the expected contents of the file index, given each peer's shared files. Maps `"<name>
 * <fileId>"` to the sorted IDs of the file's holders.
 */
export function expectedIndex(
  shared: Readonly<Record<string, readonly SharedFile[]>>,
): ReadonlyMap<string, readonly string[]> {
  const union = new Map<string, string[]>();
  for (const [peer, files] of Object.entries(shared)) {
    for (const { name, fileId } of files) {
      const key = `${name} ${fileId}`;
      union.set(key, [...union.get(key) ?? [], peer].sort());
    }
  }
  return union;
}

/** Returns whether `network` lists exactly the files in `shared`, with the correct holders. */
export function indexMatchesShared(
  network: readonly FoundFile[] | undefined,
  shared: Readonly<Record<string, readonly SharedFile[]>>,
): boolean {
  if (network === undefined) return false;
  const union = expectedIndex(shared);
  return union.size === network.length && network.every(({ name, fileId, holders }) => {
    const expected = union.get(`${name} ${fileId}`);
    return expected !== undefined && expected.join() === [...holders].sort().join();
  });
}
