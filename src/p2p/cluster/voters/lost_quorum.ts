// Detects that the voters have lost their quorum, and replaces the voter set by force.

import { type NameRef, Refusal, reviveError } from "../../../actors/mod.ts";
import { FNV_BASIS, hash } from "../../../actors/random.ts";
import { type Config, newestConfig, quorumOf } from "../../../distributed/election/mod.ts";
import type { PeerProtocol, VoterReport } from "../../peer/mod.ts";
import { peerOf } from "../../peer/args.ts";
import type { ClusterContext } from "../context.ts";
import type { ClusterNetwork } from "../network.ts";
import { MAX_VOTERS } from "../network/voter_plan.ts";
import { machineNameOf } from "../targets.ts";
import {
  describeRejections,
  findRejections,
  REPAIR_COMMAND,
  summarizeMissing,
} from "./voter_outlook.ts";

/** The time limit for a peer to report its voter state. */
const SURVEY_TIMEOUT_MS = 2_000;
/**
 * How far the epoch (election term) jumps when an operator replaces the voter set by force. The
 * jump is needed because peers that lost their stored votes may have voted in epochs that no other
 * peer knows of.
 */
const FORCED_EPOCH_GAP = 1_000;
/**
 * When the voter set is replaced by force, a pseudo-random offset below this limit is added to the
 * new epoch (election term). Two independent replacements are then unlikely to use the same epochs.
 */
const FORCED_EPOCH_SPREAD = 1_000_000;

/** `report` is undefined if the voter did not respond. */
interface SurveyedVoter {
  readonly voter: string;
  readonly peer: string;
  readonly report: VoterReport | undefined;
}

/** `intact` lists the voters with intact records, and `silent` those that do not respond. */
interface Survey {
  readonly needed: number;
  readonly members: readonly SurveyedVoter[];
  readonly intact: readonly SurveyedVoter[];
  readonly silent: readonly SurveyedVoter[];
  /** The newest voter set that a peer has reported. */
  readonly newest: Config | undefined;
  /** The reports of all peers that responded. */
  readonly reports: ReadonlyMap<string, VoterReport>;
}

/**
 * Recovers a cluster that cannot form a quorum because too many voters lost their stored votes. The
 * voters that respond become the new voter set, and local voters that lost their votes get new IDs.
 * Returns the new set once it has elected a tracker (leader).
 *
 * This is safe only if the old voter set can no longer elect a tracker of its own. The old voters
 * adopt the new set as soon as they receive a message, because it has a higher epoch (election
 * term).
 *
 * @throws QuorumLeftError if a quorum of the old voters may still have their stored votes
 * @throws ElsewhereError if no voter on this machine responds
 */
export async function forceElectorate(cluster: ClusterContext): Promise<readonly string[]> {
  const { needed, members, intact, silent } = await surveyVoters(cluster);
  if (intact.length + silent.length >= needed) {
    const knownPeers = cluster.view().map(({ id }) => id);
    throw new QuorumLeftError({
      intact: intact.map(({ peer }) => peer),
      silent: silent.map(({ peer }) => peer),
      // Count the unresponsive voters that are unknown to this cluster, which means that it has no
      // peer with their ID. They are left over from an earlier run that had more peers.
      unknown: silent.filter(({ peer }) => !knownPeers.includes(peer)).length,
    });
  }
  const own = members.filter((member) =>
    !silent.includes(member) && cluster.peers.includes(member.peer)
  );
  if (own.length === 0) throw new ElsewhereError(members.map(({ peer }) => peer));
  const renewed = await Promise.all(
    own.map(({ peer, report }) => report!.lost ? cluster.peer(peer).ask.renew() : report!.voter),
  );
  const others = intact.filter((member) => !own.includes(member)).map(({ voter }) => voter);
  const voters = [...renewed, ...others];
  const epoch = forcedEpoch(
    cluster,
    members.map(({ report }) => report),
    [...voters].sort().join(),
  );
  await Promise.all(own.map(({ peer }) => cluster.peer(peer).ask.force(epoch, voters)));
  await cluster.tracker({ above: epoch });
  return voters;
}

/**
 * Returns the epoch (election term) for a voter set that is replaced by force. It is far above all
 * known epochs, and different values of `salt` almost always produce different epochs.
 */
function forcedEpoch(
  cluster: ClusterContext,
  reports: readonly (VoterReport | undefined)[],
  salt: string,
): number {
  const epochs = [...cluster.view(), ...reports].map((each) => each?.epoch ?? 0);
  return Math.max(...epochs) + FORCED_EPOCH_GAP + hash(salt, FNV_BASIS) % FORCED_EPOCH_SPREAD;
}

/**
 * Repairs a network that has lost its quorum, by making this machine's peers the only voters.
 * Returns the new voters once they have elected a tracker (leader).
 *
 * The new voters start a new generation, which is a separate series of elections with its own term
 * numbers. The repair is therefore allowed even if the old voters are still running (election rule
 * R11).
 *
 * @throws QuorumLeftError if a quorum of the voters responds.
 * @throws ElsewhereError if no peer of this machine responds.
 */
export async function startGeneration(
  cluster: ClusterContext,
  network: ClusterNetwork,
): Promise<readonly string[]> {
  const { needed, intact, newest, reports } = await surveyVoters(cluster);
  if (intact.length >= needed) {
    throw new QuorumLeftError({ intact: intact.map(({ peer }) => peer), silent: [], unknown: 0 });
  }
  const own = cluster.peers.filter((peer) => reports.has(peer)).slice(0, MAX_VOTERS);
  if (own.length === 0) throw new ElsewhereError(cluster.peers);
  const voters = await Promise.all(own.map((peer) => {
    const { lost, voter } = reports.get(peer)!;
    return lost ? cluster.peer(peer).ask.renew() : voter;
  }));
  const generation = network.nextGeneration(newest?.generation);
  const epoch = forcedEpoch(cluster, [...reports.values()], generation);
  // Only one peer needs the request, because it sends the new voter set to all other peers.
  await cluster.peer(own[0]!).ask.force(epoch, voters, generation);
  await cluster.tracker({ above: epoch });
  return voters;
}

/**
 * Returns an error that explains why no tracker can be elected without an operator, or undefined if
 * a quorum may exist.
 */
export async function lackOfQuorum(cluster: ClusterContext): Promise<Refusal | undefined> {
  const { needed, members, intact, silent, newest } = await surveyVoters(cluster);
  const inNetwork = cluster.network !== undefined;
  if (inNetwork && newest !== undefined && newest.generation === undefined) {
    return new VotersUnknownError(await listVoterRejections(cluster, []));
  }
  // On a single machine, assume that unresponsive voters will come back, and count them toward the
  // quorum. In a network, do not count them, because their machines may never return.
  if (intact.length + (inNetwork ? 0 : silent.length) >= needed) return undefined;
  const missing = members.filter((member) => !intact.includes(member)).map((member) => ({
    peer: member.peer,
    why: silent.includes(member) ? "silent" as const : "lost" as const,
  }));
  const rejections = await listVoterRejections(cluster, missing.map(({ peer }) => peer));
  return new NoQuorumError(needed, members.length, summarizeMissing(missing), rejections);
}

/**
 * If the quorum is lost, returns the voters that are unavailable. Returns undefined if enough
 * voters can vote, and an empty list if no voter set is known.
 */
export async function votersMissingForQuorum(
  cluster: ClusterContext,
): Promise<string[] | undefined> {
  const { needed, members, intact, newest } = await surveyVoters(cluster);
  if (intact.length >= needed) return undefined;
  if (newest !== undefined && newest.generation === undefined) return [];
  return members.filter((member) => !intact.includes(member)).map(({ peer }) => peer);
}

/**
 * Describes the machines of the `missing` voters that are running but reject the connection. If
 * `missing` is empty, the voter set is unknown, and any member may have a voter.
 */
export async function listVoterRejections(
  cluster: ClusterContext,
  missing: readonly string[],
): Promise<string[]> {
  // The gateway may be restarting. It then knows of no rejection.
  const absent = await cluster.network?.absent().catch(() => undefined) ?? [];
  const machines = missing.map(machineNameOf);
  const needed = absent.filter(({ name }) => missing.length === 0 || machines.includes(name));
  return describeRejections(findRejections(needed));
}

/** Asks all reachable peers for their voter state. */
async function surveyVoters(cluster: ClusterContext): Promise<Survey> {
  const peers = new Map<string, VoterReport>();
  await Promise.all(
    cluster.view().map(async ({ id: peer, up, machine }) => {
      const isDown = machine === undefined ? cluster.lifecycle.staysDown(peer) : !up;
      if (isDown) return;
      const report = await requestVoterReport(cluster.peer(peer));
      if (report !== undefined) peers.set(peer, report);
    }),
  );
  const newest = newestConfig([...peers.values()].map(({ config }) => config));
  // If no peer responds, assume that every local peer is a voter with an intact record.
  const voters = newest?.voters ?? cluster.peers;
  const members = voters.map((voter): SurveyedVoter => {
    const peer = peerOf(voter);
    return { voter, peer, report: peers.get(peer) };
  });
  const intact = members.filter(({ voter, report }) => report?.voter === voter && !report.lost);
  return {
    needed: quorumOf(cluster.options, { voters }),
    members,
    intact,
    newest,
    reports: peers,
    silent: members.filter(({ report }) => report === undefined),
  };
}

/** Resolves to undefined if the request fails or times out. */
function requestVoterReport(peer: NameRef<PeerProtocol>): Promise<VoterReport | undefined> {
  return peer.with({ timeout: SURVEY_TIMEOUT_MS }).ask.standing().catch(() => undefined);
}

/**
 * No tracker can be elected, because too many voters have lost their vote records or are on machines
 * that do not respond. If the message names a rejected connection, fix that cause. Otherwise,
 * recover with `cluster.forceVoters()` or `troupe voters force --unsafe`.
 */
class NoQuorumError extends Refusal {
  readonly code = "no_quorum";

  constructor(needed: number, voters: number, missing: string, rejections: readonly string[]) {
    const advice = rejections.length > 0
      ? rejections.join(". ")
      : `Use forceVoters or run "${REPAIR_COMMAND}" to make the remaining peers the only voters`;
    super(
      `No tracker can be elected: ${needed} of ${voters} voters are needed, but ${missing}. ${advice}`,
    );
  }
}

/**
 * A request to force a new voter set was rejected, because enough voters may still have their vote
 * records to elect a tracker. Start the peers that the error message lists, and let them elect a
 * tracker.
 */
class QuorumLeftError extends Refusal {
  readonly code = "quorum_left";

  /**
   * `intact` lists the peers that can vote, and `silent` lists the peers that do not respond.
   * `unknown` is the number of silent peers that this cluster does not run.
   */
  constructor({ intact, silent, unknown }: {
    readonly intact: readonly string[];
    readonly silent: readonly string[];
    readonly unknown: number;
  }) {
    const eligible = intact.length === 0 ? "" : `${intact.join(", ")} can vote`;
    const asleep = silent.length === 0
      ? "they will elect a tracker as soon as they can reach each other"
      : `${silent.join(", ")} may still have vote records: start them first` +
        (unknown === 0 ? "" : ` (${unknown} of them are not configured in this cluster)`);
    super(`No need to force the voter set: ${[eligible, asleep].filter(Boolean).join("; ")}`);
  }
}

/**
 * This machine has no vote records, and no connected machine knows the voter set. Start another
 * member of the network, or run `troupe voters force --unsafe` if no member will return.
 */
class VotersUnknownError extends Refusal {
  readonly code = "voters_unknown";

  constructor(rejections: readonly string[]) {
    const advice = rejections.length > 0
      ? rejections.join(". ")
      : `If no member will return, run "${REPAIR_COMMAND}"`;
    super(
      "This machine does not know the voter set and is waiting for another member of its " +
        `network. ${advice}`,
    );
  }
}

/**
 * A request to force a new voter set was rejected, because no voter on this machine responds. Run
 * the command on a machine that has a running voter.
 */
class ElsewhereError extends Refusal {
  readonly code = "voters_elsewhere";

  constructor(voters: readonly string[]) {
    super(
      "No voter on this machine responds. Force the voter set on a machine that runs one " +
        `of ${voters.join(", ")}`,
    );
  }
}

reviveError({ NoQuorumError, QuorumLeftError, VotersUnknownError, ElsewhereError });
