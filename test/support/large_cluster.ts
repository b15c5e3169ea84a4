// An ordinary experiment with many peers, for the benchmark and the tests of large clusters.

import assert from "node:assert/strict";
import { timersOf } from "../../src/distributed/election/mod.ts";
import type { Cluster } from "../../src/mod.ts";

const FILE = "common.txt";
const TEXT = "common";
/** How long a partition continues after the tracker's timeout. */
const NO_TRACKER_MS = 2_000;

/** The `files` option for {@linkcode downloadEverywhere}. */
export const COMMON_FILES: Record<string, Record<string, string>> = { "peer-1": { [FILE]: TEXT } };

/** Crashes the tracker, and returns the milliseconds until all running peers follow another. */
export async function failOver(cluster: Cluster): Promise<number> {
  const { epoch } = await cluster.tracker();
  const crashedAt = cluster.time.now();
  await cluster.crash("tracker");
  await cluster.tracker({ above: epoch });
  return cluster.time.now() - crashedAt;
}

/** Returns the milliseconds in which all other peers download the first peer's file at once. */
export async function downloadEverywhere(cluster: Cluster): Promise<number> {
  const startedAt = cluster.time.now();
  const downloads = cluster.peers.slice(1).map((id) => cluster.peer(id).download(FILE));
  for (const { size } of await Promise.all(downloads)) assert.equal(size, TEXT.length);
  return cluster.time.now() - startedAt;
}

/**
 * Splits an even number of peers into halves, so that neither has a quorum. Returns the milliseconds
 * from the end of the partition until all peers follow a new tracker.
 */
export async function recoverFromPartition(cluster: Cluster): Promise<number> {
  const { peers, time } = cluster;
  const { epoch } = await cluster.tracker();
  const half = peers.length / 2;
  const fault = cluster.faults.partition([peers.slice(0, half), peers.slice(half)]);
  await time.sleep(timersOf({ profile: "scaled", peers: peers.length }).timeoutMin + NO_TRACKER_MS);
  const healedAt = time.now();
  await fault.undo();
  await cluster.tracker({ above: epoch });
  return time.now() - healedAt;
}
