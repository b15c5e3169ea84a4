// Estimates the peak memory of one run from its schedule.

import { keyedRandom } from "../../actors/mod.ts";
import { MAX_KEPT_BYTES, MIN_SHARED_BYTES } from "../../simulation/disk/shared_blocks.ts";
import type { Mode } from "../core/results/run_result.ts";
import type { PlannedWork, Schedule } from "../core/schedule/schedule.ts";
import { defaultTargetOf, type WorkDetails } from "./work_keys.ts";
import { resolveTargets } from "../core/faults/resolve_fault.ts";
import { planPeerIds } from "./stage.ts";
import { DEFAULT_FILE_BYTES } from "./workload.ts";
import { meanOf } from "../core/schedule/quantities.ts";

const MIB = 2 ** 20;

// These costs were fitted to the peak resident memory of runs on Node.js.
const PROCESS_BYTES = 128 * MIB;
const THREAD_BYTES = 14 * MIB;
/** The most that a peer needs for the buffers of its downloads and for its cache of chunks. */
const PEER_BUFFER_BYTES = 14 * MIB;
/** The index entries and events of one download. */
const DOWNLOAD_RECORD_BYTES = 64 * 1024;
/** The page table and the events of a simulated copy, as a fraction of the file's size. */
const COPY_OVERHEAD = 1 / 256;

/** Files that the same entry of a scenario creates. `size` is their mean size in bytes. */
interface FileGroup {
  readonly name?: string | undefined;
  readonly count: number;
  readonly size: number;
}

/**
 * Returns the bytes that a run needs if all of its downloads finish. An action that an event
 * triggers counts once.
 */
export function estimateMemory(schedule: Schedule, mode: Mode): number {
  if (schedule.system !== undefined) return PROCESS_BYTES;
  const peers = planPeerIds(schedule.cluster).length;
  const groups = listFileGroups(schedule, peers);
  let [downloaded, stored, records] = [0, 0, 0];
  for (const [{ count, size }, requests] of countRequests(schedule, groups)) {
    const copies = Math.min(requests, count * (peers - 1));
    downloaded += copies * size;
    // Simulated disks store equal blocks once, and do not store the files that a run generates.
    stored += (size < MIN_SHARED_BYTES ? copies : Math.min(copies, count)) * size;
    records += copies * DOWNLOAD_RECORD_BYTES;
  }
  const common = PROCESS_BYTES + records + Math.min(downloaded, peers * PEER_BUFFER_BYTES);
  if (mode === "live") return common + peers * THREAD_BYTES;
  return common + stored + downloaded * COPY_OVERHEAD + estimateKeptBytes(groups, stored);
}

/** Returns the most that a simulation keeps for its hashes, in addition to the `stored` bytes. */
function estimateKeptBytes(groups: readonly FileGroup[], stored: number): number {
  const hashed = groups.filter(({ size }) => size >= MIN_SHARED_BYTES)
    .reduce((sum, { count, size }) => sum + count * size, 0);
  return Math.min(MAX_KEPT_BYTES, Math.max(0, hashed - stored));
}

function listFileGroups(schedule: Schedule, peers: number): FileGroup[] {
  const { perPeer = 0, size = 0 } = schedule.cluster.files ?? {};
  const added = schedule.work.filter(({ work }) => work === "addFile").map((action) => {
    const { file, size = DEFAULT_FILE_BYTES }: WorkDetails = action.with ?? {};
    const count = file === undefined ? countActions(schedule, action) : 1;
    return { name: file, count, size: meanOf(size) };
  });
  return [{ count: peers * perPeer, size: meanOf(size) }, ...added].filter(({ count }) =>
    count > 0
  );
}

/** Returns the expected number of requests for each group. A file that is requested by name is a group. */
function countRequests(schedule: Schedule, groups: readonly FileGroup[]): Map<FileGroup, number> {
  const requests = new Map<FileGroup, number>();
  const add = (group: FileGroup, count: number): void =>
    void requests.set(group, (requests.get(group) ?? 0) + count);
  const named = new Map(groups.map((group) => [group.name, group]));
  const fileCount = groups.reduce((sum, { count }) => sum + count, 0);
  const initialSize = meanOf(schedule.cluster.files?.size ?? 0);
  for (const action of schedule.work.filter(({ work }) => work === "download")) {
    const { file, files = 1 }: WorkDetails = action.with ?? {};
    const actions = countActions(schedule, action);
    if (file === undefined) {
      for (const group of groups) add(group, actions * files * group.count / fileCount);
      continue;
    }
    if (!named.has(file)) named.set(file, { count: 1, size: initialSize });
    add(named.get(file)!, actions);
  }
  return requests;
}

/** Returns how often any peer performs `action`, if all peers are up. */
function countActions(schedule: Schedule, action: PlannedWork): number {
  const { when, with: details = {} } = action;
  const { count = Infinity }: WorkDetails = details;
  const peers = planPeerIds(schedule.cluster).map((id, i) => (
    { id, up: true, role: i === 0 ? "tracker" : "follower", epoch: 1 }
  ));
  const who = action.who ?? defaultTargetOf(details);
  const targets = Math.min(count, resolveTargets(who, { peers }, keyedRandom(1)).length || 1);
  if (!("every" in when)) return targets;
  const period = Math.min(when.until ?? Infinity, schedule.until) - (when.from ?? 0);
  return targets * Math.max(1, Math.floor(period / meanOf(when.every)));
}
