// Prepares the vote records of a machine's peers before the peers start in a network.

import type { Disk } from "../../../actors/mod.ts";
import { FNV_BASIS, hash } from "../../../actors/random.ts";
import {
  type DurableRecord,
  firstRecord,
  majority,
  newestConfig,
} from "../../../distributed/election/mod.ts";
import { VoteStore } from "../../../distributed/voter/mod.ts";
import { peerOf, voterOf } from "../../../distributed/voter/voter_id.ts";
import { machineNameOf } from "../targets.ts";

/** The length of the time at the start of a generation's name. */
export const TIME_DIGITS = 15;

/**
 * Returns the name of a generation: a series of elections that begins when a network is created or
 * its voter set is replaced by force. Names sort by `time`, so the most recent generation wins if
 * two generations meet.
 *
 * @param time milliseconds since 1970
 * @param creator a string that no other machine or process uses for the same time
 * @param previous a generation that the new generation must follow, even if the clock is behind
 */
export function nameGeneration(time: number, creator: string, previous: string = ""): string {
  const earliest = (Number(previous.slice(0, TIME_DIGITS)) || 0) + 1;
  const digits = String(Math.max(Math.floor(time), earliest)).padStart(TIME_DIGITS, "0");
  return `${digits}-${hash(creator, FNV_BASIS).toString(36)}`;
}

/**
 * Returns the time that names the first generation of new machines that met only each other. Their
 * real network may merely be unreachable, so the name sorts before the names of other generations,
 * and before earlier names of this kind.
 */
export function yieldingTime(time: number): number {
  return 10 ** 10 - time / 1_000;
}

interface PeerDisk {
  readonly id: string;
  readonly disk: Disk;
  /** The folder of the peer's vote record. */
  readonly state: string;
}

export interface NetworkEntry {
  /**
   * What happens to the stored votes of the machine's peers at startup:
   *
   * - `create`: The peers become the voters of a new generation (a separate series of elections).
   * - `join`: The peers start as non-voters. Their stored votes belong to another network and are
   *   discarded.
   * - `resume`: The peers keep their stored votes.
   * - `resume-alone`: Like `resume`, but the member list names no other machine. The machine starts
   *   a new generation if all voters are its own and its peers cannot form a quorum.
   */
  readonly kind: "create" | "join" | "resume" | "resume-alone";
  /** The peers that become the voters if this machine starts a new voter set. */
  readonly voters: readonly string[];
  /** A string that is unique to this start of this machine. */
  readonly start: string;
  /** The current time, in milliseconds since 1970. */
  readonly time: number;
}

interface OwnedRecord {
  readonly voter: string;
  readonly record: DurableRecord;
}

/**
 * Ensures that every peer has a vote record (the file that stores its votes). A peer without a
 * usable record gets a voter ID that has never been used. It therefore starts as a non-voter and
 * cannot repeat an earlier vote (election rule R9).
 */
export async function prepareVoteRecords(
  peers: readonly PeerDisk[],
  entry: NetworkEntry,
): Promise<void> {
  const stores = peers.map(({ disk, state }) => new VoteStore(disk, state));
  const found = await Promise.all(peers.map(async ({ id }, i) => {
    const { voter, disk } = await stores[i]!.read(id);
    return disk.kind === "ok" ? { voter, record: disk.record } : undefined;
  }));
  const planned = planRecords(peers.map(({ id }) => id), found, entry);
  const results = await Promise.allSettled(
    planned.map((each, i) => each === found[i] || stores[i]!.create(each.record, each.voter)),
  );
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

/**
 * Returns the vote record with which each peer should start. When a new voter set is created, all
 * peers get new records. Otherwise a peer keeps its record from `stored`, or starts as a non-voter
 * if that record is missing or belongs to another network.
 */
function planRecords(
  peers: readonly string[],
  stored: readonly (OwnedRecord | undefined)[],
  { kind, voters, start, time }: NetworkEntry,
): OwnedRecord[] {
  const kept = stored.map((each) => kind === "join" ? undefined : each);
  const records = kept.flatMap((each) => each?.record ?? []);
  const known = newestConfig(records.map(({ config }) => config));
  const present = known?.voters.filter((id) => kept.some((each) => each?.voter === id)) ?? [];
  const hasQuorum = present.length >= majority(known?.voters.length ?? 0);
  // Find out whether the stored voter set includes a peer of another machine. The saved member list
  // cannot answer that, because it is written later than the votes and may be out of date.
  const machines = peers.map(machineNameOf);
  const hasRemoteVoter = known?.voters.some((id) => !machines.includes(machineNameOf(peerOf(id))));
  const first = firstRecord(voters);
  if (kind === "create" || (kind === "resume-alone" && !hasQuorum && !hasRemoteVoter)) {
    const config = {
      ...first.config,
      // Give each voter a new ID. A peer may have cast votes under its old ID and lost the record
      // of them. If the old voter set ever came back, the peer could then vote twice.
      voters: voters.map((peer) => voterOf(peer, start)),
      generation: nameGeneration(time, start, known?.generation),
    };
    const epoch = Math.max(0, ...records.map(({ epoch }) => epoch));
    return peers.map((peer) => ({
      voter: voterOf(peer, start),
      record: { ...first, epoch, config },
    }));
  }
  // If no voter set is stored, use the initial voter set as a placeholder. The placeholder lacks
  // the `generation` field by which voter sets are ordered. It therefore counts as older than any
  // other machine's voter set, and is replaced by that set.
  const record = { ...first, config: known ?? first.config };
  return peers.map((peer, i) => kept[i] ?? { voter: voterOf(peer, start), record });
}
