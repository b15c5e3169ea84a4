// The last phase of a cluster run: waits for the cluster to recover, then captures its state.

import type { Cluster } from "../../p2p/cluster/mod.ts";
import { followedByAll } from "../../p2p/cluster/events/view.ts";
import type { SharedFile } from "../../p2p/peer/reports.ts";
import { NEVER_ANSWERED_METHODS } from "../../p2p/peer/tracker/tracker_watch.ts";
import type { NodeInfo } from "../../actors/runtime/mod.ts";
import { indexMatchesShared, type IndexSnapshot, type Recovery } from "./checks/observations.ts";
import type { Writable } from "../core/faults/fired_faults.ts";

const RECOVERY_POLL_MS = 50;

/** Times are in milliseconds since the start of the run. */
interface RecoveryOptions {
  readonly cluster: Cluster;
  /** Maximum time to wait for recovery, in milliseconds. */
  readonly within: number;
  /** Whether the run shares files, so that the file index must be verified too. */
  readonly files: boolean;
  /** Whether a check measures the time until the file index is correct. */
  readonly isIndexTimed: boolean;
  readonly signal: AbortSignal;
  /**
   * Returns the IDs of the peers that crashed permanently or left, which need not agree on a
   * tracker.
   */
  gone(): ReadonlySet<string>;
  /** Returns the time at which the last peer left, or 0 if none did. */
  lastDeparture(): number;
  /**
   * The longest time, in milliseconds, that a tracker takes to step down after losing its quorum.
   * If any peer is gone, recovery waits at least this long. Otherwise, the peers could
   * appear to agree on a tracker that is about to step down.
   */
  readonly stepDownMs: number;
  /** Returns whether a workload action is still in progress. */
  busy(): boolean;
  now(): number;
  pause(ms: number): Promise<void>;
}

/** Maximum interval between reads of the file index while workload actions may change it. */
const BUSY_INDEX_POLL_MS = 1_000;
/** Time limit for the final read of the file index. */
const FINAL_INDEX_READ_TIMEOUT_MS = 1_000;

/**
 * Waits for a cluster to recover after all faults were undone, and returns its final state. Returns
 * as soon as the peers agree on a tracker, the workload is idle and the file index is correct, or
 * after `within` milliseconds.
 */
export async function recover(options: RecoveryOptions): Promise<Recovery> {
  const { cluster, within, files, signal, gone, lastDeparture, stepDownMs, now, pause, busy } =
    options;
  const healedAt = now();
  const seen: Writable<Pick<Recovery, "agreedAt" | "catalogueAt" | "network" | "shared">> = {
    network: undefined,
    shared: {},
  };
  let agreedOn = "";
  let pendingRead: Promise<void> | undefined;
  let lastReadAt = healedAt;
  /**
   * Whether the latest snapshot of the file index is final: it was correct, and no workload action
   * that could change the index was in progress.
   */
  let isFinal = false;
  const snapshot = async (): Promise<void> => {
    const isCalm = !busy();
    Object.assign(seen, await readIndexSnapshot(cluster, options));
    // The index correctly lists a file of which only running downloads have parts.
    if (!isCalm) seen.network = seen.network?.filter(({ holders }) => holders.length > 0);
    const isCorrect = indexMatchesShared(seen.network, seen.shared);
    if (isCorrect) seen.catalogueAt ??= now();
    else delete seen.catalogueAt;
    [isFinal, lastReadAt, pendingRead] = [isCorrect && isCalm, now(), undefined];
  };
  for (;;) {
    signal.throwIfAborted();
    const dead = gone();
    const followed = followedByAll(cluster.view().filter(({ id }) => !dead.has(id)));
    const on = followed && `${followed.tracker} ${followed.epoch}`;
    if (on === undefined) delete seen.agreedAt;
    else if (on !== agreedOn || seen.agreedAt === undefined) seen.agreedAt = now();
    agreedOn = on ?? "";
    const isDue = !busy() ||
      now() - lastReadAt >= Math.min(lastReadAt - healedAt, BUSY_INDEX_POLL_MS);
    if (files && on !== undefined && !isFinal && isDue) {
      pendingRead ??= snapshot();
      // Limit the wait, because a peer may never reply.
      await Promise.race([pendingRead, pause(RECOVERY_POLL_MS)]);
    }
    const hasStepDownPassed = dead.size === 0 ||
      now() - Math.max(healedAt, lastDeparture()) >= stepDownMs;
    const hasRecovered = seen.agreedAt !== undefined && hasStepDownPassed && !busy() &&
      (!files || isFinal);
    if (hasRecovered || now() - healedAt >= within) break;
    await pause(RECOVERY_POLL_MS);
  }
  // If the workload never became idle, the last snapshot of the index may be stale, so read the
  // index once more.
  if (
    files && agreedOn !== "" && pendingRead === undefined && (busy() || seen.network === undefined)
  ) {
    await Promise.race([snapshot(), pause(FINAL_INDEX_READ_TIMEOUT_MS)]);
  }
  const view = cluster.view();
  const info = await cluster.inspect();
  return { healedAt, ...seen, view, pending: countPendingAsks(info) };
}

/**
 * Counts, for each thread, the requests (asks) that have no timeout and are still waiting for a
 * reply. Skips calls to methods that by design never reply.
 */
export function countPendingAsks(
  { nodes }: { readonly nodes: readonly Pick<NodeInfo, "node" | "untimedAsks">[] },
): Record<string, number> {
  const pending: Record<string, number> = {};
  for (const { node, untimedAsks } of nodes) {
    for (const [method, count] of Object.entries(untimedAsks)) {
      if (!NEVER_ANSWERED_METHODS.includes(method)) pending[node] = (pending[node] ?? 0) + count;
    }
  }
  return pending;
}

/** How often `readIndexAtDeadline` checks whether faults and workload actions have ended. */
const IDLE_POLL_MS = 50;

/**
 * Reads every running peer's shared files, and the file index through one of those peers. A timed
 * read asks all peers at once, so that the figure does not grow with their number. Other reads ask
 * the peers in turn, because the traces of saved seeds depend on that order.
 */
async function readIndexSnapshot(
  cluster: Cluster,
  { isIndexTimed }: Pick<RecoveryOptions, "isIndexTimed">,
): Promise<IndexSnapshot> {
  const shared: Record<string, readonly SharedFile[]> = {};
  const runningPeers = cluster.view().filter(({ up }) => up).map(({ id }) => id);
  const read = async (id: string): Promise<void> => {
    shared[id] = await cluster.peer(id).files();
  };
  try {
    if (isIndexTimed) await Promise.all(runningPeers.map(read));
    else for (const id of runningPeers) await read(id);
    const asker = runningPeers[runningPeers.length - 1];
    const network = asker === undefined ? undefined : await cluster.peer(asker).network();
    return { network, shared };
  } catch {
    // If a peer cannot reply, the caller retries later or reports the index as unavailable.
    return { network: undefined, shared };
  }
}

/** Times are in milliseconds since the start of the run. */
interface IndexDeadlineContext {
  readonly cluster: Cluster;
  /**
   * Returns the time at which the last fault or workload action ended, or `Infinity` while any is
   * active.
   */
  calmSince(): number;
  now(): number;
  pause(ms: number): Promise<void>;
}

/**
 * Takes a snapshot of the file index once no fault or workload action has been active for `within`
 * milliseconds. If more activity follows, waits and takes a new snapshot. The snapshot shows
 * whether the index was correct at that deadline, even if the run continues much longer.
 *
 * Returns the snapshot that follows the last activity, or undefined if the time `until` comes
 * first.
 */
export async function readIndexAtDeadline(
  { cluster, calmSince, now, pause }: IndexDeadlineContext,
  within: number,
  until: number,
): Promise<IndexSnapshot | undefined> {
  let seen: { readonly snapshot: IndexSnapshot; readonly since: number } | undefined;
  for (; now() < until; await pause(Math.min(IDLE_POLL_MS, until - now()))) {
    const since = calmSince();
    if (seen?.since === since || now() - since < within) continue;
    // Limit the wait, because a peer may never reply.
    const end = pause(until - now()).then(() => undefined);
    const snapshot = await Promise.race([readIndexSnapshot(cluster, { isIndexTimed: true }), end]);
    seen = snapshot && { snapshot, since };
  }
  return seen?.since === calmSince() ? seen.snapshot : undefined;
}
